#include "actors/admission/admission_cache.h"

#include "base/mem.h"

enum { CACHE_MAX = 4096 };

struct cached_admission {
    struct doc *given, *body, *status;
};

struct cached_namespace {
    istr ns;
    /* Maps the digest of a submitted body to its struct cached_admission. */
    struct map by_given;
};

static struct cached_namespace *cached_namespace_of(const struct admission_cache *c, istr ns)
{
    return map_get(&c->namespaces, &ns, sizeof ns);
}

bool admission_cache_find(const struct admission_cache *c, istr ns, const struct doc *given,
                          struct doc **body, struct doc **status)
{
    struct cached_namespace *cn = cached_namespace_of(c, ns);
    struct cached_admission *found =
        cn ? map_get(&cn->by_given, doc_digest(given), sizeof(struct digest)) : NULL;
    if (!found) return false;
    *body = doc_ref(found->body);
    *status = doc_ref(found->status);
    return true;
}

void admission_cache_keep(struct admission_cache *c, istr ns, struct doc *given, struct doc *body,
                          struct doc *status)
{
    if (c->count >= CACHE_MAX) admission_cache_clear(c);
    struct cached_namespace *cn = cached_namespace_of(c, ns);
    if (!cn) {
        cn = mem_new(struct cached_namespace);
        cn->ns = ns;
        map_put(&c->namespaces, &cn->ns, sizeof cn->ns, cn);
    }
    struct cached_admission *kept = mem_new(struct cached_admission);
    *kept = (struct cached_admission){doc_ref(given), doc_ref(body), doc_ref(status)};
    map_put(&cn->by_given, doc_digest(given), sizeof(struct digest), kept);
    c->count++;
}

void admission_cache_drop_namespace(struct admission_cache *c, istr ns)
{
    struct cached_namespace *cn = map_del(&c->namespaces, &ns, sizeof ns);
    if (!cn) return;
    struct cached_admission *kept;
    for (size_t i = 0; (kept = map_next(&cn->by_given, &i)); c->count--) {
        doc_unref(kept->given);
        doc_unref(kept->body);
        doc_unref(kept->status);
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
