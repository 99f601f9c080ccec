#include "history/versions/revert.h"

#include "base/arena.h"
#include "base/mem.h"
#include "history/versions/members.h"
#include "proto/record/record.h"

struct revert_run {
    /* The versions before and after the run. An empty one means that the object did not exist. */
    struct buf before, after;
    uint64_t revision; /* The revision of the run's last change. */
};

/* The last revisions at which other changes set a field as a whole, and set anything within it. */
struct later {
    uint64_t whole, within;
    bool told; /* Whether the field has already been reported as staying. */
};

static struct later *later_of(struct revert *r, struct str path)
{
    struct later *l = map_get(&r->later, path.p, path.n);
    if (l) return l;
    if (!r->memory) r->memory = arena_new();
    l = arena_new_of(r->memory, struct later);
    map_put(&r->later, arena_text(r->memory, path), path.n, l);
    r->bytes += sizeof *l + path.n;
    return l;
}

/* A position in the object's schema. */
struct place {
    struct typed_view view;
    bool element;
};

/* Returns whether each part of the value is meaningful without the rest. Labels are, but half of a container is not. */
static bool is_collection(struct place at, struct mp value)
{
    if (at.element) return false;
    for (struct mp_iter it = mp_items(value); at.view.kind == VIEW_STRUCT && mp_iter_next(&it);)
        if (it.value.type != MP_MAP && it.value.type != MP_ARRAY) return false;
    return true;
}

/* Returns how these versions of a value are split into members, or MEMBERS_NONE if they are not split. */
static enum members_shape common_shape(struct place at, const struct mp *versions, int count)
{
    enum members_shape shape = MEMBERS_NONE;
    bool missing = false, collections = true;
    for (int i = 0; i < count; i++) {
        missing |= versions[i].type <= MP_NIL;
        if (versions[i].type <= MP_NIL) continue;
        shape = members_shape(at.view, versions[i]);
        if (!shape) return MEMBERS_NONE;
        collections &= is_collection(at, versions[i]);
    }
    return missing && !collections ? MEMBERS_NONE : shape;
}

static struct place enter(struct place at, enum members_shape shape, struct str key,
                          struct buf *path)
{
    return (struct place){members_enter(at.view, shape, key, path), shape == MEMBERS_OF_LIST};
}

/* ---- recording the other changes */

struct noting {
    struct revert *revert;
    struct buf path;
    uint64_t revision;
    /* Whether the change is a reason not to delete the object. Finalizers and status are not, because operators set
     * them on everything that they watch. */
    bool matters;
};

static void note_value(struct noting *n, struct place at, struct mp before, struct mp after)
{
    if (values_same(before, after)) return;
    enum members_shape shape = common_shape(at, (struct mp[]){before, after}, 2);
    members_auto struct members old = members_of(at.view, before), new = members_of(at.view, after);
    struct str path = buf_str(&n->path);
    struct later *l = later_of(n->revert, path);
    l->within = n->revision;
    if (!shape) {
        l->whole = n->revision;
        n->matters |= !str_starts(path, "metadata.finalizers") && !str_starts(path, "status");
        return;
    }
    for (uint32_t i = 0; i < new.all.count; i++, n->path.len = path.n) {
        const struct lookup_member *m = &new.all.items[i];
        note_value(n, enter(at, shape, m->key, &n->path), lookup_value(&old.all, m->key), m->value);
    }
    for (uint32_t i = 0; i < old.all.count; i++, n->path.len = path.n) {
        const struct lookup_member *m = &old.all.items[i];
        if (lookup_find(&new.all, m->key) == LOOKUP_NONE)
            note_value(n, enter(at, shape, m->key, &n->path), m->value, (struct mp){0});
    }
}

static void keep_version(struct revert *r, struct buf *to, struct mp version)
{
    r->bytes -= to->len;
    buf_clear(to);
    if (version.type != MP_END) mp_put(to, version);
    r->bytes += to->len;
}

static void add_to_run(struct revert *r, struct mp before, struct mp after, uint64_t revision)
{
    if (!r->in_run) {
        mem_grow(r->runs, r->count, r->cap, 4);
        r->runs[r->count] = (struct revert_run){0};
        keep_version(r, &r->runs[r->count++].before, before);
    }
    keep_version(r, &r->runs[r->count - 1].after, after);
    r->runs[r->count - 1].revision = revision;
}

void revert_add(struct revert *r, struct mp before, struct mp after, uint64_t revision,
                enum revert_author author)
{
    struct noting n = {.revert = r, .revision = revision};
    if (values_same(before, after)) return;
    buf_puts(&n.path, "");
    if (author == REVERT_TAKEN_BACK)
        add_to_run(r, before, after, revision);
    else if (before.type == MP_END || after.type == MP_END)
        r->replaced = revision;
    else
        note_value(&n, (struct place){members_root(r->type), false}, before, after);
    if (n.matters && author == REVERT_OTHER_PERSON) r->by_people = revision;
    r->in_run = author == REVERT_TAKEN_BACK;
    buf_free(&n.path);
}

/* ---- reverting one run */

struct merging {
    struct revert *revert;
    struct buf path;
    uint64_t revision; /* The revision of the run being reverted. */
    revert_stays_fn *stays;
    void *ctx;
};

enum { BEFORE, AFTER, NOW, VERSIONS };

static struct mp merge_value(struct merging *m, struct place at, const struct mp v[VERSIONS],
                             struct buf *room);

static void merge_member(struct merging *m, struct place at, enum members_shape shape,
                         const struct members all[VERSIONS], struct str key,
                         struct record_list *out)
{
    buf_auto struct buf room = BUF_INIT;
    struct mp v[VERSIONS];
    size_t length = m->path.len;
    for (int i = 0; i < VERSIONS; i++) v[i] = lookup_value(&all[i].all, key);
    struct mp merged = merge_value(m, enter(at, shape, key, &m->path), v, &room);
    m->path.len = length;
    if (merged.type == MP_END) return;
    if (shape == MEMBERS_OF_MAP)
        record_list_add_pair(out, key, FIELD_VALUE(NULL, merged));
    else
        record_list_add(out, FIELD_VALUE(NULL, merged));
}

/* Restores the members that are missing now, each after the member that it used to follow. */
static void merge_missing(struct merging *m, struct place at, enum members_shape shape,
                          const struct members all[VERSIONS], uint32_t from,
                          struct record_list *out)
{
    const struct lookup *before = &all[BEFORE].all;
    for (uint32_t i = from;
         i < before->count && lookup_find(&all[NOW].all, before->items[i].key) == LOOKUP_NONE; i++)
        merge_member(m, at, shape, all, before->items[i].key, out);
}

static struct mp merge_members(struct merging *m, struct place at, enum members_shape shape,
                               const struct mp v[VERSIONS], struct buf *room)
{
    record_list_auto struct record_list out = {0};
    struct members all[VERSIONS];
    for (int i = 0; i < VERSIONS; i++) all[i] = members_of(at.view, v[i]);
    merge_missing(m, at, shape, all, 0, &out);
    for (uint32_t i = 0; i < all[NOW].all.count; i++) {
        struct str key = all[NOW].all.items[i].key;
        uint32_t was_at = lookup_find(&all[BEFORE].all, key);
        merge_member(m, at, shape, all, key, &out);
        if (was_at != LOOKUP_NONE) merge_missing(m, at, shape, all, was_at + 1, &out);
    }
    for (int i = 0; i < VERSIONS; i++) members_free(&all[i]);
    if (!out.count && v[BEFORE].type <= MP_NIL) return v[BEFORE];
    if (!out.count && v[NOW].type <= MP_NIL) return v[NOW];
    record_write(room,
                 shape == MEMBERS_OF_MAP ? RECORD(FIELD_PAIRS(&out)) : FIELD_LIST(NULL, &out));
    return mp_read_buf(room);
}

/* Returns the value with the run's change reverted, except for the parts that others have set since, which are reported
 * through m->stays. The result is either one of the versions in `v`, or is stored in `room`. */
static struct mp merge_value(struct merging *m, struct place at, const struct mp v[VERSIONS],
                             struct buf *room)
{
    if (values_same(v[BEFORE], v[AFTER]) || values_same(v[BEFORE], v[NOW])) return v[NOW];
    struct later *l = later_of(m->revert, buf_str(&m->path));
    bool touched = l->within > m->revision;
    if (!touched && values_same(v[AFTER], v[NOW])) return v[BEFORE];
    enum members_shape shape = common_shape(at, v, VERSIONS);
    if (shape && l->whole < m->revision) return merge_members(m, at, shape, v, room);
    if (!l->told) m->stays(m->ctx, buf_str(&m->path), touched ? l->within : 0);
    l->told = true;
    return v[NOW];
}

/* Returns the revision of another change that prevents reverting any of the object, or 0 if there is none. */
static uint64_t holds_object(const struct revert *r, const struct revert_run *run)
{
    if (r->replaced > run->revision) return r->replaced;
    return !run->before.len && r->by_people > run->revision ? r->by_people : 0;
}

void revert_finish(struct revert *r, struct mp now, struct buf *out, revert_stays_fn *stays,
                   void *ctx)
{
    struct merging m = {.revert = r, .stays = stays, .ctx = ctx};
    buf_puts(&m.path, "");
    if (now.type != MP_END) mp_put(out, now);
    for (size_t i = r->count; i--;) {
        const struct revert_run *run = &r->runs[i];
        const struct mp v[VERSIONS] = {mp_read_buf(&run->before), mp_read_buf(&run->after),
                                       mp_read_buf(out)};
        buf_auto struct buf room = BUF_INIT, older = BUF_INIT;
        if (values_same(v[BEFORE], v[AFTER])) continue;
        uint64_t held = holds_object(r, run);
        if (held && !values_same(mp_read_buf(&r->runs[0].before), v[NOW]))
            stays(ctx, STR(""), held);
        if (held) break;
        m.revision = run->revision;
        struct mp merged =
            run->before.len && run->after.len
                ? merge_value(&m, (struct place){members_root(r->type), false}, v, &room)
                : v[BEFORE];
        if (merged.type != MP_END) mp_put(&older, merged);
        buf_clear(out);
        if (older.len) buf_append(out, older.data, older.len);
    }
    buf_free(&m.path);
}

void revert_free(struct revert *r)
{
    for (size_t i = 0; i < r->count; i++) {
        buf_free(&r->runs[i].before);
        buf_free(&r->runs[i].after);
    }
    mem_free(r->runs);
    map_free(&r->later);
    arena_free(r->memory);
}
