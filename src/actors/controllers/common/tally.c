#include "actors/controllers/common/tally.h"

#include "base/mem.h"

struct tally_entry {
    unsigned count;
    char key[];
};

void tally_add(struct tally *t, struct str key, int sign)
{
    struct tally_entry *e = map_get(&t->counts, key.p, key.n);
    if (!e) {
        e = mem_zalloc(sizeof *e + key.n);
        memcpy(e->key, key.p, key.n);
        map_put(&t->counts, e->key, key.n, e);
    }
    e->count += (unsigned)sign;
    if (!e->count) mem_free(map_del(&t->counts, key.p, key.n));
}

unsigned tally_get(const struct tally *t, struct str key)
{
    const struct tally_entry *e = map_get(&t->counts, key.p, key.n);
    return e ? e->count : 0;
}

void tally_clear(struct tally *t)
{
    struct tally_entry *e;
    for (size_t i = 0; (e = map_next(&t->counts, &i));) mem_free(e);
    map_free(&t->counts);
}
