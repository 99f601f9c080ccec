#include "api/write/known_specs.h"

#include "base/mem.h"
#include "proto/object/doc_split.h"
#include "proto/object/edit.h"

/* The limit is enough for about a thousand specs as Helm charts write them. */
enum { CACHE_BYTES_MAX = 12 << 20 };

struct cached_spec {
    struct digest key;
    struct known_spec result;
};

struct known_specs {
    struct map by_key; /* Maps a key to its struct cached_spec. */
    /* Different specs often have the same fields, which this table stores only once. */
    struct docs docs;
    size_t bytes;
    uint64_t hits;
};

void known_spec_release(struct known_spec *s)
{
    doc_unref(s->complete);
    doc_unref(s->fields);
    doc_unref(s->body);
    *s = (struct known_spec){0};
}

/* Takes over the reference to `body`. */
static struct doc *known_spec_share(const struct known_spec *s, struct doc *body)
{
    struct doc *split = doc_split_like(body, s->body);
    if (!split) return body;
    doc_unref(body);
    return split;
}

/* Removes the spec, which pipeline_create has appended as the last field, if it is stored as it is. That makes
 * managedFields the last value, whose end is known without parsing it. */
static bool known_spec_remove(const struct known_spec *s, struct buf *pod)
{
    enum { ONE_BYTE_COUNT_MAX = 15 };
    struct str key = STR("\xa4spec"), spec = doc_bytes(s->complete);
    if (doc_spec_part(s->body) != s->complete || pod->len <= key.n + spec.n ||
        mp_whole(pod->data, pod->len).count > ONE_BYTE_COUNT_MAX)
        return false;
    size_t at = pod->len - spec.n - key.n;
    if (!str_eq((struct str){pod->data + at, key.n}, key) ||
        !str_eq((struct str){pod->data + at + key.n, spec.n}, spec))
        return false;
    pod->data[0]--;
    pod->len = at;
    return true;
}

int known_spec_split(const struct known_spec *s, struct buf *pod, struct object_parts *out,
                     struct error *err)
{
    bool is_removed = known_spec_remove(s, pod);
    int rc = object_split(kind_pod, mp_whole(pod->data, pod->len), out, err);
    if (rc) return rc;
    if (is_removed) {
        doc_auto struct doc *rest = out->body;
        out->body = edit_doc(rest, "spec", doc_bytes(s->complete));
    }
    out->body = known_spec_share(s, out->body);
    return 0;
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
    docs_free(&k->docs);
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
    return (struct known_spec){doc_ref(cached->result.complete), doc_ref(cached->result.fields),
                               doc_ref(cached->result.body)};
}

uint64_t known_specs_hits(const struct known_specs *k)
{
    return k->hits;
}

void known_specs_keep(struct known_specs *k, const struct digest *key, struct mp pod,
                      struct doc **body)
{
    struct mp creator = mp_at(mp_path(pod, "metadata.managedFields"), 0);
    struct mp spec = mp_get(pod, "spec"), fields = mp_path(creator, "fieldsV1.f:spec");
    size_t bytes = sizeof(struct cached_spec) + 5 * sizeof(struct doc) + spec.raw.n + fields.raw.n +
                   (*body)->len;
    if (fields.type != MP_MAP || map_get(&k->by_key, key, sizeof *key)) return;
    if (!mp_valid(doc_bytes(*body).p, (*body)->len)) return;
    if (k->bytes + bytes > CACHE_BYTES_MAX) known_specs_forget(k);
    struct cached_spec *cached = mem_new(struct cached_spec);
    *cached = (struct cached_spec){
        *key,
        {docs_intern_bytes(&k->docs, spec.raw), docs_intern_bytes(&k->docs, fields.raw),
         docs_intern_pod(&k->docs, doc_new(doc_bytes(*body).p, (*body)->len))}};
    *body = known_spec_share(&cached->result, *body);
    map_put(&k->by_key, &cached->key, sizeof cached->key, cached);
    k->bytes += bytes;
}
