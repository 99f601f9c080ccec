#include "api/write/known_specs.h"

#include "base/mem.h"

/* The limit is enough for about a thousand specs as Helm charts write them. */
enum { CACHE_BYTES_MAX = 8 << 20 };

struct cached_spec {
    struct digest key;
    struct known_spec result;
};

struct known_specs {
    struct map by_key; /* Maps a key to its struct cached_spec. */
    /* Different specs often have the same fields, which this table stores only once. */
    struct docs fields;
    size_t bytes;
    uint64_t hits;
};

void known_spec_release(struct known_spec *s)
{
    doc_unref(s->complete);
    doc_unref(s->fields);
    *s = (struct known_spec){0};
}

struct digest known_spec_key(struct mp spec, unsigned strictness, bool is_legacy)
{
    const unsigned char settings[] = {(unsigned char)strictness, is_legacy};
    const struct digest_part parts[] = {{settings, sizeof settings}, {spec.raw.p, spec.raw.n}};
    return digest_of_parts(parts, COUNT_OF(parts));
}

struct known_specs *known_specs_new(void)
{
    return mem_new(struct known_specs);
}

void known_specs_forget(struct known_specs *k)
{
    struct cached_spec *cached;
    for (size_t i = 0; (cached = map_next(&k->by_key, &i));) {
        known_spec_release(&cached->result);
        mem_free(cached);
    }
    map_free(&k->by_key);
    docs_free(&k->fields);
    *k = (struct known_specs){.hits = k->hits};
}

void known_specs_free(struct known_specs *k)
{
    if (k) known_specs_forget(k);
    mem_free(k);
}

struct known_spec known_specs_find(struct known_specs *k, const struct digest *key)
{
    const struct cached_spec *cached = map_get(&k->by_key, key, sizeof *key);
    if (!cached) return (struct known_spec){0};
    k->hits++;
    return (struct known_spec){doc_ref(cached->result.complete), doc_ref(cached->result.fields)};
}

uint64_t known_specs_hits(const struct known_specs *k)
{
    return k->hits;
}

void known_specs_keep(struct known_specs *k, const struct digest *key, struct mp pod)
{
    struct mp creator = mp_at(mp_path(pod, "metadata.managedFields"), 0);
    struct mp spec = mp_get(pod, "spec"), fields = mp_path(creator, "fieldsV1.f:spec");
    size_t bytes = sizeof(struct cached_spec) + 2 * sizeof(struct doc) + spec.raw.n + fields.raw.n;
    if (fields.type != MP_MAP || map_get(&k->by_key, key, sizeof *key)) return;
    if (k->bytes + bytes > CACHE_BYTES_MAX) known_specs_forget(k);
    struct cached_spec *cached = mem_new(struct cached_spec);
    *cached = (struct cached_spec){
        *key, {doc_new(spec.raw.p, spec.raw.n), docs_intern_bytes(&k->fields, fields.raw)}};
    map_put(&k->by_key, &cached->key, sizeof cached->key, cached);
    k->bytes += bytes;
}
