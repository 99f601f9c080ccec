#include "actors/admission/admission_cache.h"

#include "base/mem.h"

enum { CACHE_MAX = 4096, CACHE_BYTES_MAX = 32 << 20 };

struct cached_admission {
    struct digest key;
    struct admitted_pod result;
};

struct cached_namespace {
    istr ns;
    /* Maps the key of a reduced body to its struct cached_admission. */
    struct map by_given;
};

static struct cached_namespace *cached_namespace_of(const struct admission_cache *c, istr ns)
{
    return map_get(&c->namespaces, &ns, sizeof ns);
}

static struct admitted_pod admitted_ref(struct admitted_pod p)
{
    return (struct admitted_pod){doc_ref(p.body), doc_ref(p.status)};
}

static void admitted_unref(struct admitted_pod p)
{
    doc_unref(p.body);
    doc_unref(p.status);
}

bool admission_cache_find(const struct admission_cache *c, istr ns, const struct digest *key,
                          struct admitted_pod *out)
{
    struct cached_namespace *cn = cached_namespace_of(c, ns);
    struct cached_admission *found = cn ? map_get(&cn->by_given, key, sizeof(struct digest)) : NULL;
    if (found) *out = admitted_ref(found->result);
    return found;
}

void admission_cache_keep(struct admission_cache *c, istr ns, const struct digest *key,
                          struct admitted_pod result)
{
    if (c->count >= CACHE_MAX || c->bytes >= CACHE_BYTES_MAX) admission_cache_clear(c);
    struct cached_namespace *cn = cached_namespace_of(c, ns);
    if (!cn) {
        cn = mem_new(struct cached_namespace);
        cn->ns = ns;
        map_put(&c->namespaces, &cn->ns, sizeof cn->ns, cn);
    }
    struct cached_admission *kept = mem_new(struct cached_admission);
    *kept = (struct cached_admission){*key, admitted_ref(result)};
    map_put(&cn->by_given, &kept->key, sizeof kept->key, kept);
    c->count++;
    c->bytes += result.body->len;
}

static size_t recent_slot(const struct doc *given)
{
    return ((uint64_t)(uintptr_t)given * UINT64_C(0x9e3779b97f4a7c15) >> 32) % ADMISSION_RECENT;
}

static void recent_clear(struct recent_admission *r)
{
    doc_unref(r->given);
    admitted_unref(r->result);
    *r = (struct recent_admission){0};
}

bool admission_cache_find_recent(const struct admission_cache *c, istr ns, const struct doc *given,
                                 struct admitted_pod *out)
{
    const struct recent_admission *r = &c->recent[recent_slot(given)];
    if (r->given != given || r->ns != ns) return false;
    *out = admitted_ref(r->result);
    return true;
}

void admission_cache_keep_recent(struct admission_cache *c, istr ns, struct doc *given,
                                 struct admitted_pod result)
{
    struct recent_admission *r = &c->recent[recent_slot(given)];
    recent_clear(r);
    *r = (struct recent_admission){ns, doc_ref(given), admitted_ref(result)};
}

/* A namespace that has recent results also has results for reduced bodies, from which they were made. */
void admission_cache_drop_namespace(struct admission_cache *c, istr ns)
{
    struct cached_namespace *cn = map_del(&c->namespaces, &ns, sizeof ns);
    if (!cn) return;
    for (size_t i = 0; i < ADMISSION_RECENT; i++)
        if (c->recent[i].ns == ns) recent_clear(&c->recent[i]);
    struct cached_admission *kept;
    for (size_t i = 0; (kept = map_next(&cn->by_given, &i)); c->count--) {
        c->bytes -= kept->result.body->len;
        admitted_unref(kept->result);
        mem_free(kept);
    }
    map_free(&cn->by_given);
    mem_free(cn);
}

void admission_cache_clear(struct admission_cache *c)
{
    struct cached_namespace *cn;
    for (size_t i = 0; (cn = map_next(&c->namespaces, &i));)
        admission_cache_drop_namespace(c, cn->ns);
}

void admission_cache_free(struct admission_cache *c)
{
    admission_cache_clear(c);
    map_free(&c->namespaces);
}
