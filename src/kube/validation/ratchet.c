#include "kube/validation/ratchet.h"

#include "base/arena.h"
#include "base/hash.h"
#include "base/map.h"
#include "base/mem.h"

struct mistake {
    uint64_t identity;
    size_t count;
};

struct ratchet {
    struct arena *memory;
    struct map mistakes; /* The errors of the stored object, keyed by their identity hash. */
    /* The values of all fields called "name" in the stored and in the new document. */
    struct map stored_names, next_names;
    uint64_t place; /* A hash of the names of the enclosing list elements. */
    bool counts;
    struct buf text;
};

static void ratchet_collect_names(struct mp v, struct map *names)
{
    mp_each(it, v) {
        struct str name = mp_str(it.value);
        if (name.n && it.map && str_is(it.key, "name")) map_put(names, name.p, name.n, names);
        ratchet_collect_names(it.value, names);
    }
}

struct ratchet *ratchet_new(struct mp stored, struct mp next)
{
    struct ratchet *r = mem_new(struct ratchet);
    r->memory = arena_new();
    r->counts = true;
    ratchet_collect_names(stored, &r->stored_names);
    ratchet_collect_names(next, &r->next_names);
    return r;
}

void ratchet_free(struct ratchet *r)
{
    map_free(&r->mistakes);
    map_free(&r->stored_names);
    map_free(&r->next_names);
    arena_free(r->memory);
    buf_free(&r->text);
    mem_free(r);
}

void ratchet_begin_update(struct ratchet *r)
{
    r->counts = false;
}

uint64_t ratchet_enter(struct ratchet *r, struct mp element)
{
    if (!r) return 0;
    uint64_t mark = r->place;
    struct str name = mp_str(mp_get(element, "name"));
    if (name.n && map_get(r->counts ? &r->next_names : &r->stored_names, name.p, name.n)) {
        const uint64_t both[2] = {mark, hash_bytes(name.p, name.n)};
        r->place = hash_bytes(both, sizeof both);
    }
    return mark;
}

void ratchet_leave(struct ratchet *r, uint64_t mark)
{
    if (r) r->place = mark;
}

/* Appends the path without its list indices, so that "ports[2].name" becomes "ports[].name". */
static void ratchet_put_path(struct str path, struct buf *out)
{
    for (size_t i = 0; i < path.n; i++) {
        size_t end = i + 1;
        buf_putc(out, path.p[i]);
        if (path.p[i] != '[') continue;
        while (end < path.n && path.p[end] >= '0' && path.p[end] <= '9') end++;
        if (end < path.n && path.p[end] == ']') i = end - 1;
    }
}

/* Appends the message without any whole object or list that it shows, because unrelated parts of that value may change,
 * and clients send its fields in any order. */
static void ratchet_put_message(struct str message, struct str shown, struct buf *out)
{
    bool is_structure = str_starts(shown, "{") || str_starts(shown, "[");
    const char *at = is_structure ? memmem(message.p, message.n, shown.p, shown.n) : NULL;
    size_t before = at ? (size_t)(at - message.p) : message.n;
    buf_append(out, message.p, before);
    if (at) buf_append(out, at + shown.n, message.n - before - shown.n);
}

bool ratchet_excuses(struct ratchet *r, struct str path, struct str message, struct str shown)
{
    buf_clear(&r->text);
    buf_append(&r->text, &r->place, sizeof r->place);
    ratchet_put_path(path, &r->text);
    buf_putc(&r->text, '\n');
    ratchet_put_message(message, shown, &r->text);
    uint64_t identity = hash_bytes(r->text.data, r->text.len);
    struct mistake *m = map_get(&r->mistakes, &identity, sizeof identity);
    if (!r->counts) {
        if (!m || !m->count) return false;
        m->count--;
        return true;
    }
    if (!m) {
        m = arena_new_of(r->memory, struct mistake);
        *m = (struct mistake){.identity = identity};
        map_put(&r->mistakes, &m->identity, sizeof m->identity, m);
    }
    m->count++;
    return true;
}
