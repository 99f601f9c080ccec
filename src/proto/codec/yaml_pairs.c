#include "proto/codec/yaml_pairs.h"

#include "base/mem.h"

struct pair *pairs_find(const struct pairs *p, struct str key)
{
    uintptr_t number = (uintptr_t)map_get(&p->index, key.p, key.n);
    return number ? &p->items[number - 1] : NULL;
}

struct pair *pairs_add(struct pairs *p, struct str key)
{
    mem_grow(p->items, p->count, p->cap, 8);
    struct pair *pair = &p->items[p->count++];
    *pair = (struct pair){.key = mem_strndup(key.p, key.n), .key_len = key.n};
    uintptr_t number = p->count;
    map_put(&p->index, pair->key, pair->key_len, (void *)number); // NOLINT(*-int-to-ptr)
    return pair;
}

/* A pair is replaced if its value begins before the offset `kept`. */
static void pairs_merge_map(struct pairs *p, struct mp from, size_t kept)
{
    mp_each(it, from) {
        struct pair *pair = pairs_find(p, it.key);
        if (pair && pair->at >= kept) continue;
        if (!pair) pair = pairs_add(p, it.key);
        pair->merged = true;
        pair->at = p->values.len;
        pair->len = it.value.raw.n;
        mp_put(&p->values, it.value);
    }
}

bool pairs_merge(struct pairs *p, struct mp from, bool overrides)
{
    size_t kept = overrides ? p->values.len : 0;
    if (from.type == MP_MAP) pairs_merge_map(p, from, kept);
    if (from.type == MP_MAP) return true;
    mp_each(it, from) {
        if (it.value.type != MP_MAP) return false;
        pairs_merge_map(p, it.value, kept);
    }
    return from.type == MP_ARRAY;
}

void pairs_write(const struct pairs *p, struct buf *out)
{
    mp_put_map(out, p->count);
    for (uint32_t i = 0; i < p->count; i++) {
        mp_put_str(out, (struct str){p->items[i].key, p->items[i].key_len});
        buf_append(out, p->values.data + p->items[i].at, p->items[i].len);
    }
}

void pairs_free(struct pairs *p)
{
    for (uint32_t i = 0; i < p->count; i++) mem_free(p->items[i].key);
    mem_free(p->items);
    map_free(&p->index);
    buf_free(&p->values);
}
