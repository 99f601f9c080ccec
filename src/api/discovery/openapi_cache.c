#include "api/discovery/openapi_cache.h"

#include "base/map.h"
#include "base/mem.h"

#include <pthread.h>
#include <xxhash.h>

struct openapi_entry {
    char *key; /* Identifies the document's type, group and version. */
    /* The combined stamp of the custom resources and aggregated APIs in the document. */
    uint64_t stamp;
    struct openapi_text *text;
};

struct openapi_cache {
    struct map entries;
};

/* Documents without custom resources are the same for every instance. */
static struct openapi_cache cache_shared;
static pthread_mutex_t cache_shared_lock = PTHREAD_MUTEX_INITIALIZER;

struct openapi_text *openapi_text_new(const struct buf *bytes)
{
    struct openapi_text *t = mem_alloc(sizeof *t + bytes->len);
    struct digest digest = digest_of(bytes->data, bytes->len);
    atomic_init(&t->refs, 1);
    t->len = bytes->len;
    memcpy(t->bytes, bytes->data, bytes->len);
    digest_hex(&digest, t->hash);
    return t;
}

void openapi_text_unref(struct openapi_text *t)
{
    if (t && atomic_fetch_sub(&t->refs, 1) == 1) mem_free(t);
}

struct openapi_cache *openapi_cache_new(void)
{
    return mem_new(struct openapi_cache);
}

void openapi_cache_free(struct openapi_cache *c)
{
    if (!c) return;
    struct openapi_entry *e;
    for (size_t i = 0; (e = map_next(&c->entries, &i));) {
        openapi_text_unref(e->text);
        mem_free(e->key);
        mem_free(e);
    }
    map_free(&c->entries);
    mem_free(c);
}

static bool cache_is_about(enum openapi_document which, struct str group, struct str version,
                           const struct openapi_kind *k)
{
    return which != OPENAPI_V3 ||
           (str_is(group, k->version->group) && str_is(version, k->version->version));
}

/* Returns the combined stamp of the custom resources and aggregated APIs in the document, or 0 if there are none. */
static uint64_t cache_stamp(enum openapi_document which, struct str group, struct str version,
                            const struct openapi_crd_kinds *customs)
{
    uint64_t stamp = customs->others_stamp;
    for (size_t i = 0; i < customs->count; i++)
        if (cache_is_about(which, group, version, &customs->kinds[i]))
            stamp = XXH3_64bits_withSeed(&customs->stamps[i], sizeof customs->stamps[i], stamp) | 1;
    return stamp;
}

static struct openapi_entry *cache_entry(struct openapi_cache *c, enum openapi_document which,
                                         struct str group, struct str version, bool without_removed)
{
    mem_auto char *key =
        mem_printf("%d/%d/%.*s/%.*s", which, without_removed, STR_ARGS(group), STR_ARGS(version));
    struct openapi_entry *e = map_get(&c->entries, key, strlen(key));
    if (e) return e;
    e = mem_new(struct openapi_entry);
    e->key = mem_strdup(key);
    map_put(&c->entries, e->key, strlen(key), e);
    return e;
}

static struct openapi_text *cache_make(enum openapi_document which, struct str group,
                                       struct str version, const struct openapi_crd_kinds *customs)
{
    buf_auto struct buf out = BUF_INIT;
    if (which == OPENAPI_V3)
        openapi_v3_put(group, version, customs->kinds, customs->count, &out);
    else
        openapi_v2_put_merged(which == OPENAPI_V2_JSON ? OPENAPI_JSON : OPENAPI_PROTOBUF,
                              !customs->without_removed, customs->kinds, customs->count,
                              customs->others, customs->other_count, &out);
    return openapi_text_new(&out);
}

struct openapi_text *openapi_cache_get(struct openapi_cache *c, enum openapi_document which,
                                       struct str group, struct str version,
                                       const struct openapi_crd_kinds *customs)
{
    uint64_t stamp = cache_stamp(which, group, version, customs);
    if (which != OPENAPI_V3) group = version = STR("");
    bool shared = stamp == 0;
    if (shared) {
        pthread_mutex_lock(&cache_shared_lock);
        c = &cache_shared;
    }
    struct openapi_entry *e = cache_entry(c, which, group, version, customs->without_removed);
    if (!e->text || e->stamp != stamp) {
        openapi_text_unref(e->text);
        e->text = cache_make(which, group, version, customs);
        e->stamp = stamp;
    }
    struct openapi_text *text = e->text;
    atomic_fetch_add(&text->refs, 1);
    if (shared) pthread_mutex_unlock(&cache_shared_lock);
    return text;
}
