#include "client/incidents/known_problems.h"

#include "base/mem.h"
#include "client/incidents/listed.h"

/* A problem of a monthly CronJob must still be known at its next run. */
enum { KNOWN_DAYS = 35, KNOWN_MAX = 5000 };

struct known_problem {
    int64_t listed_ms;
    size_t key_len;
    char key[];
};

bool known_problems_has(const struct known_problems *all, struct str key)
{
    return map_get(&all->by_key, key.p, key.n);
}

int64_t known_problems_time(const struct known_problems *all, struct str key)
{
    const struct known_problem *k = map_get(&all->by_key, key.p, key.n);
    return k ? k->listed_ms : 0;
}

void known_problems_note(struct known_problems *all, struct str key, int64_t now_ms)
{
    if (!key.n) return;
    struct known_problem *k = map_get(&all->by_key, key.p, key.n);
    if (!k) {
        k = mem_zalloc(sizeof *k + key.n);
        k->key_len = key.n;
        memcpy(k->key, key.p, key.n);
        map_put(&all->by_key, k->key, key.n, k);
        // NOLINTNEXTLINE(bugprone-sizeof-expression)
        mem_grow(all->items, all->count, all->cap, 16);
        all->items[all->count++] = k;
    }
    k->listed_ms = now_ms;
}

void known_problems_expire(struct known_problems *all, int64_t now_ms)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++) {
        struct known_problem *k = all->items[i];
        int64_t keep_ms = all->by_key.count > KNOWN_MAX ? 0 : KNOWN_DAYS * 86400000LL;
        if (now_ms - k->listed_ms <= keep_ms)
            all->items[kept++] = k;
        else
            mem_free(map_del(&all->by_key, k->key, k->key_len));
    }
    all->count = kept;
}

void known_problems_save(const struct known_problems *all, struct record_list *out)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct known_problem *k = all->items[i];
        const struct str key = {k->key, k->key_len};
        record_list_add(out,
                        RECORD(FIELD_TEXT("problem", key), FIELD_TIME_MS("listed", k->listed_ms)));
    }
}

void known_problems_load(struct known_problems *all, struct mp saved)
{
    mp_each(it, saved)
        known_problems_note(all, mp_str(mp_get(it.value, "problem")),
                            listed_time_ms(it.value, "listed"));
}

void known_problems_free(struct known_problems *all)
{
    for (size_t i = 0; i < all->count; i++) mem_free(all->items[i]);
    mem_free(all->items);
    map_free(&all->by_key);
}
