#include "actors/world/survey.h"

#include "actors/fold/fold.h"
#include "actors/world/world_internal.h"
#include "base/mem.h"
#include "proto/log/outline.h"

/* Events and entries are numbered from the survey's beginning on. Revisions will not do: they can have huge gaps. */
struct place {
    uint64_t event, entry;
};

/* The revisions that a restored cluster leaves out. */
struct gap {
    uint64_t end, length;
};

enum { OPEN_MAX = 6 };

/* An object, and those of its events that are needed unless later ones say otherwise. */
struct trail {
    const struct kind *kind;
    istr ns;
    uint64_t hash;
    bool exists;
    bool is_old; /* the world had one of this name at the beginning */
    bool folded; /* the world has it, or will have it for a while: so its removal is needed */
    uint8_t count;
    uint8_t parts[OPEN_MAX]; /* what is left of the work of each event: enum fold_part */
    uint32_t name_len;
    struct place open[OPEN_MAX];
    char name[];
};

struct survey {
    struct world *world;
    struct hash_set trails;
    struct buf events, entries; /* bits: it is needed */
    uint64_t first_index;
    struct buf gaps;          /* struct gap, in order */
    size_t gap;               /* the next one, in the second reading */
    uint64_t zero;            /* an event's revision less its number */
    struct str ns;            /* of the last event; interned */
    uint64_t index, revision; /* of the last entry that was seen */
    uint64_t start;           /* the world's revision at the beginning */
};

static void bit_set(struct buf *bits, uint64_t n)
{
    if (n / 8 >= bits->len) {
        size_t more = n / 8 + 1 - bits->len;
        memset(buf_reserve(bits, more), 0, more);
        bits->len += more;
    }
    ((unsigned char *)bits->data)[n / 8] |= (unsigned char)(1u << n % 8);
}

static bool bit_get(const struct buf *bits, uint64_t n)
{
    return n / 8 < bits->len && (unsigned char)bits->data[n / 8] >> n % 8 & 1;
}

static void survey_need(struct survey *s, struct place p)
{
    bit_set(&s->events, p.event);
    bit_set(&s->entries, p.entry);
}

struct trail_key {
    const struct kind *kind;
    struct actor_key actor;
};

static uint64_t trail_hash(const void *item)
{
    return ((const struct trail *)item)->hash;
}

static bool trail_has_key(const void *item, const void *key)
{
    const struct trail *t = item;
    const struct trail_key *k = key;
    return t->kind == k->kind && t->ns == k->actor.ns &&
           str_eq((struct str){t->name, t->name_len}, k->actor.name);
}

static struct trail *trail_of(struct survey *s, const struct event *e)
{
    if (e->ns.p && (!s->ns.p || !str_eq(e->ns, s->ns))) s->ns = istr_str(istr_get(e->ns));
    const struct trail_key key = {e->kind, {e->ns.p ? s->ns.p : NULL, e->name}};
    uint64_t hash = actor_key_hash(&key.actor);
    struct trail *t = hash_set_find(&s->trails, hash, trail_has_key, &key);
    if (t) return t;
    const struct actor *a = actor_find(s->world, e->kind, &key.actor, hash);
    t = mem_alloc(sizeof *t + e->name.n);
    t->kind = e->kind;
    t->ns = key.actor.ns;
    t->hash = hash;
    t->exists = t->is_old = t->folded = a && a->object;
    t->count = 0;
    t->name_len = (uint32_t)e->name.n;
    memcpy(t->name, e->name.p, e->name.n);
    hash_set_add(&s->trails, hash, t);
    return t;
}

/* Forgets the events of which nothing is left without these parts. */
static void trail_replace(struct trail *t, unsigned parts)
{
    uint8_t kept = 0;
    for (unsigned i = 0; i < t->count; i++) {
        t->parts[kept] = (uint8_t)(t->parts[i] & ~parts);
        t->open[kept] = t->open[i];
        kept += t->parts[kept] != 0;
    }
    t->count = kept;
}

/* To fold an event too many does no harm. The oldest goes first, so the object's creation is among them. */
static void trail_add(struct survey *s, struct trail *t, struct place p, unsigned parts)
{
    if (t->count == OPEN_MAX) {
        survey_need(s, t->open[0]);
        t->folded = true;
        t->parts[0] = 0;
        trail_replace(t, 0);
    }
    t->open[t->count] = p;
    t->parts[t->count++] = (uint8_t)parts;
}

static void trail_see(struct survey *s, struct trail *t, struct place p, const struct event *e)
{
    if (e->type == EVENT_REMOVED) {
        if (t->folded) survey_need(s, p);
        t->count = 0;
        t->exists = t->folded = false;
        return;
    }
    struct fold_effect effect = fold_effect_of(e);
    if (effect.replaces) trail_replace(t, effect.replaces);
    trail_add(s, t, p, effect.changes);
    t->exists = true;
}

static int see_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                     uint64_t revision, const struct event *e)
{
    struct survey *s = ctx;
    struct place p = {revision - s->zero, s->index - s->first_index};
    (void)head;
    requests_add(s->world->requests, &txn->request, revision);
    if (!event_changes_object(e->type)) {
        survey_need(s, p);
        return 0;
    }
    struct trail *t = trail_of(s, e);
    if (t->exists != (e->type == EVENT_CREATED)) trail_see(s, t, p, e); /* else it does not apply */
    if (t->exists || t->is_old) return 0;
    hash_set_remove(&s->trails, t->hash, t);
    mem_free(t);
    return 0;
}

struct survey *survey_begin(struct world *w)
{
    struct survey *s = mem_new(struct survey);
    *s = (struct survey){.world = w,
                         .trails.hash = trail_hash,
                         .first_index = w->index + 1,
                         .zero = w->revision + 1,
                         .index = w->index,
                         .revision = w->revision,
                         .start = w->revision};
    world_begin_bulk(w);
    return s;
}

int survey_see(struct survey *s, uint64_t index, struct opened_entry *e, struct error *err)
{
    struct entry_head head = *entry_head(e);
    s->index = index;
    int rc = entry_check_place(&head, index, s->revision, err);
    if (!rc && (rc = entry_outlines(e, see_event, s, err)))
        rc = error_wrap(err, rc, "entry %llu", (unsigned long long)index);
    head = *entry_head(e);
    entry_close(e);
    if (rc) return rc;
    const struct gap gap = {head.first_revision, head.first_revision - 1 - s->revision};
    if (gap.length) buf_append(&s->gaps, &gap, sizeof gap);
    s->zero += gap.length;
    s->revision = head.first_revision - 1 + head.event_count;
    s->world->time_ms = head.time_ms;
    if (head.format > s->world->format) s->world->format = head.format;
    return 0;
}

void survey_choose(struct survey *s)
{
    struct trail *t;
    for (size_t at = 0; (t = hash_set_next(&s->trails, &at));) {
        for (unsigned i = 0; i < t->count; i++) survey_need(s, t->open[i]);
        mem_free(t);
    }
    hash_set_free(&s->trails);
    s->zero = s->start + 1;
}

uint64_t survey_next_needed(const struct survey *s, uint64_t index)
{
    for (uint64_t n = index - s->first_index; n / 8 < s->entries.len; n++)
        if (bit_get(&s->entries, n)) return s->first_index + n;
    return 0;
}

static bool is_needed(void *ctx, uint64_t revision)
{
    const struct survey *s = ctx;
    return bit_get(&s->events, revision - s->zero);
}

int survey_fold(struct survey *s, uint64_t index, struct opened_entry *e, struct error *err)
{
    const struct gap *gaps = (const struct gap *)s->gaps.data;
    size_t count = s->gaps.len / sizeof *gaps;
    for (; s->gap < count && gaps[s->gap].end <= entry_head(e)->first_revision; s->gap++)
        s->zero += gaps[s->gap].length;
    int rc = world_fold_chosen(s->world, e, is_needed, s, err);
    entry_close(e);
    return rc ? error_wrap(err, rc, "entry %llu", (unsigned long long)index) : 0;
}

void survey_end(struct survey *s)
{
    struct world *w = s->world;
    survey_choose(s); /* frees what is left after an error */
    w->index = s->index;
    w->revision = s->revision;
    for (unsigned i = 0; i < w->kind_count; i++) w->kinds[i].changed = w->revision;
    world_end_bulk(w);
    buf_free(&s->events);
    buf_free(&s->entries);
    buf_free(&s->gaps);
    mem_free(s);
}
