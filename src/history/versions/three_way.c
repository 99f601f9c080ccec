#include "history/versions/three_way.h"

#include "base/mem.h"
#include "history/versions/members.h"
#include "history/versions/text_lines.h"
#include "proto/codec/base64.h"
#include "proto/record/record.h"

/* Comparisons of every element with every other one are limited to this many. */
enum { PAIRS_MAX = 64 * 1024 };

bool value_has_lines(struct mp value)
{
    return value.type == MP_STR && value.s.n && memchr(value.s.p, '\n', value.s.n);
}

unsigned values_likeness(struct mp a, struct mp b)
{
    uint64_t same = 0;
    if (a.type != MP_MAP || b.type != MP_MAP || !a.count || (uint64_t)a.count * b.count > PAIRS_MAX)
        return 0;
    mp_each(it, a) same += values_same(it.value, mp_get_str(b, it.key));
    return (unsigned)(100 * same / (a.count > b.count ? a.count : b.count));
}

/* Returns the text that says what an element is about: the name in a map, or the option in "--option=value". */
static struct str identity_of(struct mp element)
{
    static const char *const keys[] = {"name", "key", "id", "host", "path"};
    struct str rest = mp_str(element), option = {0};
    if (str_split(&rest, '=', &option)) return option;
    for (size_t i = 0; i < COUNT_OF(keys); i++)
        if (mp_get(element, keys[i]).type != MP_END) return mp_get(element, keys[i]).raw;
    return (struct str){0};
}

/* Returns a positive number if `b` looks like an edited `a`. It is higher the more similar they are. */
static unsigned kinship(struct mp a, struct mp b)
{
    struct str x = identity_of(a), y = identity_of(b);
    unsigned likeness = values_likeness(a, b);
    if (x.n && y.n) return str_eq(x, y) ? 100 + likeness : 0;
    return likeness >= 50 ? likeness : 0;
}

/* ---- sequences of lines or elements */

/* One edit: the base's items from `from` up to `to` became the side's items from `at` up to `end`. */
struct hunk {
    size_t from, to, at, end;
};

struct side {
    struct text_lines items; /* The lines of a text, or the encoded elements of a list. */
    struct hunk *hunks;
    size_t count, cap;
};

struct sequences {
    struct side base, ours, theirs;
    bool of_text;
    struct buf merged;
    uint32_t merged_count;
};

static struct mp element_at(const struct side *s, size_t i)
{
    return mp_whole(s->items.items[i].p, s->items.items[i].n);
}

static void add_item(struct side *s, struct str item)
{
    mem_grow(s->items.items, s->items.count, s->items.cap, 8);
    s->items.items[s->items.count++] = item;
}

/* Items are compared by their bytes, so an element whose keys were only reordered takes the bytes of the base's. */
static void read_elements(struct side *s, struct mp list, const struct side *base)
{
    size_t known = base && base->items.count * list.count <= PAIRS_MAX ? base->items.count : 0;
    mp_each(it, list) {
        size_t i = 0;
        while (i < known && !values_same(element_at(base, i), it.value)) i++;
        add_item(s, i < known ? base->items.items[i] : it.value.raw);
    }
}

/* Adds the hunk. If it replaces items one for one, each gets its own hunk, so that edits of its neighbors merge. */
static void add_hunk(struct side *s, struct hunk h)
{
    bool one_for_one = h.to - h.from == h.end - h.at;
    for (size_t i = 0; i < (one_for_one ? h.to - h.from : 1); i++) {
        mem_grow(s->hunks, s->count, s->cap, 8);
        s->hunks[s->count++] =
            one_for_one ? (struct hunk){h.from + i, h.from + i + 1, h.at + i, h.at + i + 1} : h;
    }
}

/* Adds the hunk, split at the elements that were edited rather than replaced. */
static void add_list_hunk(const struct side *base, struct side *s, struct hunk h)
{
    bool small = (h.to - h.from) * (h.end - h.at) <= PAIRS_MAX;
    for (size_t i = h.from; small && i < h.to; i++) {
        size_t best = h.end;
        unsigned most = 0;
        for (size_t k = h.at; k < h.end; k++) {
            unsigned score = kinship(element_at(base, i), element_at(s, k));
            if (score > most) most = score, best = k;
        }
        if (!most) continue;
        add_hunk(s, (struct hunk){h.from, i, h.at, best});
        add_hunk(s, (struct hunk){i, i + 1, best, best + 1});
        h.from = i + 1;
        h.at = best + 1;
    }
    add_hunk(s, h);
}

static void find_hunks(const struct sequences *q, struct side *s)
{
    mem_auto uint32_t *old = text_lines_match(&q->base.items, &s->items);
    size_t from = 0, at = 0;
    for (size_t k = 0; k <= s->items.count; k++) {
        size_t to = k == s->items.count ? q->base.items.count : old[k];
        /* The matches in very long texts can be out of order. */
        if (to == LINE_IS_NEW || to < from) continue;
        if (q->of_text)
            add_hunk(s, (struct hunk){from, to, at, k});
        else
            add_list_hunk(&q->base, s, (struct hunk){from, to, at, k});
        from = to + 1;
        at = k + 1;
    }
}

static void put_items(struct sequences *q, const struct side *s, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++, q->merged_count++) {
        if (q->of_text && q->merged_count) buf_putc(&q->merged, '\n');
        if (s->items.items[i].n) buf_append(&q->merged, s->items.items[i].p, s->items.items[i].n);
    }
}

static bool are_same_edit(const struct sequences *q, const struct hunk *ours,
                          const struct hunk *theirs)
{
    bool same = ours->from == theirs->from && ours->to == theirs->to &&
                ours->end - ours->at == theirs->end - theirs->at;
    for (size_t i = 0; same && ours->at + i < ours->end; i++)
        same = str_eq(q->ours.items.items[ours->at + i], q->theirs.items.items[theirs->at + i]);
    return same;
}

/* Returns whether one of our edits brings in this item or, in a list, an element about the same thing. */
static bool is_added_by_us(const struct sequences *q, struct str item)
{
    struct str identity = q->of_text ? (struct str){0} : identity_of(mp_whole(item.p, item.n));
    for (size_t i = 0; i < q->ours.count; i++)
        // NOLINTNEXTLINE(clang-analyzer-core.NullDereference): `hunks` is NULL only if `count` is 0
        for (size_t k = q->ours.hunks[i].at; k < q->ours.hunks[i].end; k++)
            if (str_eq(q->ours.items.items[k], item) ||
                (identity.n && str_eq(identity, identity_of(element_at(&q->ours, k)))))
                return true;
    return false;
}

/* Returns whether any of these items is added by us. Too many to compare count as added. */
static bool has_added_by_us(const struct sequences *q, const struct side *s, size_t from, size_t to)
{
    if ((to - from) * q->ours.items.count > (size_t)PAIRS_MAX * 64) return true;
    for (size_t i = from; i < to; i++)
        if (is_added_by_us(q, s->items.items[i])) return true;
    return false;
}

/* Appends the result of two edits that overlap. Returns false if they conflict. */
static bool merge_hunks(struct sequences *q, const struct hunk *ours, const struct hunk *theirs)
{
    /* An item that we moved elsewhere looks deleted here, but their deletion of it would be lost. */
    if (ours->at == ours->end && theirs->at == theirs->end)
        return !has_added_by_us(q, &q->base, theirs->from, theirs->to);
    if (are_same_edit(q, ours, theirs)) {
        put_items(q, &q->ours, ours->at, ours->end);
        return true;
    }
    if (q->of_text || ours->from != theirs->from || ours->to != theirs->to) return false;
    if (ours->from == ours->to) {
        put_items(q, &q->theirs, theirs->at, theirs->end);
        put_items(q, &q->ours, ours->at, ours->end);
        return !has_added_by_us(q, &q->theirs, theirs->at, theirs->end);
    }
    if (ours->to - ours->from != 1 || ours->end - ours->at != 1 || theirs->end - theirs->at != 1)
        return false;
    struct three_way v = {element_at(&q->base, ours->from), element_at(&q->ours, ours->at),
                          element_at(&q->theirs, theirs->at)};
    q->merged_count++;
    return (v.base.type != MP_MAP || str_eq(identity_of(v.base), identity_of(v.ours))) &&
           three_way_merge(v, &q->merged);
}

static bool hunks_overlap(const struct hunk *a, const struct hunk *b)
{
    return (a->from < b->to && b->from < a->to) || (a->from == b->from && a->to == b->to);
}

/* Returns whether their edit adds to a list an element that we have added elsewhere in it. */
static bool adds_duplicate(const struct sequences *q, const struct hunk *theirs)
{
    return !q->of_text && theirs->from == theirs->to &&
           has_added_by_us(q, &q->theirs, theirs->at, theirs->end);
}

static bool merge_sequences(struct sequences *q)
{
    size_t done = 0; /* The number of the base's items that have been copied or replaced. */
    find_hunks(q, &q->ours);
    find_hunks(q, &q->theirs);
    for (size_t i = 0, k = 0;;) {
        const struct hunk *ours = i < q->ours.count ? &q->ours.hunks[i] : NULL,
                          *theirs = k < q->theirs.count ? &q->theirs.hunks[k] : NULL;
        if (!ours && !theirs) break;
        bool both = ours && theirs && hunks_overlap(ours, theirs);
        bool we_first = !theirs || (ours && (ours->from != theirs->from ? ours->from < theirs->from
                                                                        : ours->to < theirs->to));
        const struct hunk *first = we_first ? ours : theirs;
        put_items(q, &q->base, done, first->from);
        if (both ? !merge_hunks(q, ours, theirs) : !we_first && adds_duplicate(q, theirs))
            return false;
        if (!both) put_items(q, we_first ? &q->ours : &q->theirs, first->at, first->end);
        /* Of two overlapping deletions, the longer one may also overlap the other side's next edit. */
        i += both ? ours->to <= theirs->to : we_first;
        k += both ? theirs->to <= ours->to : !we_first;
        if (first->to > done) done = first->to;
    }
    put_items(q, &q->base, done, q->base.items.count);
    return true;
}

static void sequences_free(struct sequences *q)
{
    struct side *sides[] = {&q->base, &q->ours, &q->theirs};
    for (size_t i = 0; i < COUNT_OF(sides); i++) {
        text_lines_free(&sides[i]->items);
        mem_free(sides[i]->hunks);
    }
    buf_free(&q->merged);
}

/* ---- values */

static bool merge_texts(struct three_way v, struct buf *out)
{
    struct sequences q = {.base.items = text_lines_of(v.base.s),
                          .ours.items = text_lines_of(v.ours.s),
                          .theirs.items = text_lines_of(v.theirs.s),
                          .of_text = true};
    bool ours_ends = str_ends(v.ours.s, "\n"), merged = merge_sequences(&q);
    bool ends = ours_ends == str_ends(v.base.s, "\n") ? str_ends(v.theirs.s, "\n") : ours_ends;
    buf_puts(&q.merged, ends && q.merged_count ? "\n" : "");
    if (merged) mp_put_str(out, buf_str(&q.merged));
    sequences_free(&q);
    return merged;
}

static bool merge_lists(struct three_way v, struct buf *out)
{
    struct sequences q = {0};
    read_elements(&q.base, v.base, NULL);
    read_elements(&q.ours, v.ours, &q.base);
    read_elements(&q.theirs, v.theirs, &q.base);
    bool merged = merge_sequences(&q);
    const struct record_list elements = {.items = q.merged, .count = q.merged_count};
    if (merged && (q.merged_count || (v.ours.type == MP_ARRAY && v.theirs.type == MP_ARRAY)))
        record_write(out, FIELD_LIST(NULL, &elements));
    sequences_free(&q);
    return merged;
}

static bool merge_maps(struct three_way v, struct buf *out)
{
    lookup_auto struct lookup base = lookup_map(v.base), ours = lookup_map(v.ours),
                              theirs = lookup_map(v.theirs);
    record_list_auto struct record_list pairs = {0};
    for (uint32_t i = 0; i < ours.count + theirs.count; i++) {
        buf_auto struct buf value = BUF_INIT;
        struct str key = i < ours.count ? ours.items[i].key : theirs.items[i - ours.count].key;
        if (i >= ours.count && lookup_find(&ours, key) != LOOKUP_NONE) continue;
        if (!three_way_merge((struct three_way){lookup_value(&base, key), lookup_value(&ours, key),
                                                lookup_value(&theirs, key)},
                             &value))
            return false;
        if (value.len) record_list_add_pair(&pairs, key, FIELD_VALUE(NULL, &value));
    }
    record_write(out, RECORD(FIELD_PAIRS(&pairs)));
    return true;
}

static bool are_all(struct three_way v, enum mp_type type)
{
    return v.base.type == type && v.ours.type == type && v.theirs.type == type;
}

/* The API omits empty lists, so a missing value counts as one. */
static bool is_list(struct mp value)
{
    return value.type == MP_ARRAY || value.type <= MP_NIL;
}

bool three_way_merge(struct three_way v, struct buf *out)
{
    bool only_theirs = values_same(v.base, v.ours);
    if (only_theirs || values_same(v.base, v.theirs) || values_same(v.ours, v.theirs)) {
        struct mp result = only_theirs ? v.theirs : v.ours;
        if (result.type != MP_END) mp_put(out, result);
        return true;
    }
    if (are_all(v, MP_MAP)) return merge_maps(v, out);
    if (are_all(v, MP_STR))
        return (value_has_lines(v.base) || value_has_lines(v.ours)) && merge_texts(v, out);
    return is_list(v.base) && is_list(v.ours) && is_list(v.theirs) && merge_lists(v, out);
}

static struct mp decoded(struct mp value, struct buf *room)
{
    buf_auto struct buf bytes = BUF_INIT;
    if (value.type == MP_STR && base64_decode(value.s, &bytes) && str_is_utf8(buf_str(&bytes)))
        mp_put_str(room, buf_str(&bytes));
    return mp_read_buf(room);
}

bool three_way_merge_base64(struct three_way v, struct buf *out)
{
    buf_auto struct buf base = BUF_INIT, ours = BUF_INIT, theirs = BUF_INIT, merged = BUF_INIT,
                        encoded = BUF_INIT;
    v = (struct three_way){decoded(v.base, &base), decoded(v.ours, &ours),
                           decoded(v.theirs, &theirs)};
    if (!are_all(v, MP_STR) || !three_way_merge(v, &merged)) return false;
    base64_encode(mp_read_buf(&merged).s, &encoded);
    mp_put_str(out, buf_str(&encoded));
    return true;
}
