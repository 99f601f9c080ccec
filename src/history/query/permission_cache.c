#include "history/query/permission_cache.h"

#include "base/mem.h"

enum { ANSWERS_MAX = 100000 };

struct known_right {
    bool may;
    char key[];
};

static void forget_answers(struct permission_cache *k)
{
    struct known_right *a;
    for (size_t i = 0; (a = map_next(&k->answers, &i));) mem_free(a);
    map_free(&k->answers);
    k->answers = (struct map){0};
}

static bool ask_once(struct permission_cache *k, enum past_right right, const struct kind *kind,
                     struct str ns, struct str name)
{
    buf_clear(&k->key);
    buf_putc(&k->key, (char)right);
    buf_append(&k->key, &kind, sizeof(const struct kind *));
    buf_append(&k->key, ns.p, ns.n);
    buf_putc(&k->key, '/');
    buf_append(&k->key, name.p, name.n);
    struct known_right *a = map_get(&k->answers, k->key.data, k->key.len);
    if (a) return a->may;
    if (k->answers.count >= ANSWERS_MAX) forget_answers(k);
    a = mem_alloc(sizeof *a + k->key.len);
    a->may = k->reader->may(k->reader, right, kind, ns, name);
    memcpy(a->key, k->key.data, k->key.len);
    map_put(&k->answers, a->key, k->key.len, a);
    return a->may;
}

bool permission_cache_may(struct permission_cache *k, enum past_right right,
                          const struct kind *kind, struct str ns, struct str name)
{
    return ask_once(k, right, kind, ns, (struct str){0}) ||
           (name.n && ask_once(k, right, kind, ns, name));
}

void permission_cache_free(struct permission_cache *k)
{
    forget_answers(k);
    buf_free(&k->key);
}
