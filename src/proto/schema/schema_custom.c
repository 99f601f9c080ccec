/* Keeps the identities of custom resources in an append-only table that is read without locks. */
#include "proto/schema/schema_custom.h"
#include "base/mem.h"
#include "proto/scalar/names.h"

#include <assert.h>
#include <pthread.h>
#include <stdatomic.h>
#include <xxhash.h>

/* The size of the hash table. It is a power of two, and the table is never more than a quarter full. */
enum { CUSTOM_SLOTS = 4 * CRD_KINDS_MAX };

/* This lock is held while an identity is created. */
static pthread_mutex_t custom_lock = PTHREAD_MUTEX_INITIALIZER;
static atomic_uint custom_count;
static _Atomic(const struct kind *) crd_kinds[CRD_KINDS_MAX];
/* The hash table that finds an identity by its key. */
static _Atomic(const struct kind *) custom_slots[CUSTOM_SLOTS];

unsigned schema_custom_count(void)
{
    return atomic_load_explicit(&custom_count, memory_order_acquire);
}

const struct kind *schema_custom_at(unsigned i)
{
    assert(i < CRD_KINDS_MAX);
    return atomic_load_explicit(&crd_kinds[i], memory_order_acquire);
}

/* Returns the kind with this key. If there is none, returns NULL and sets *slot to the free slot where it belongs. */
static const struct kind *custom_find(struct str key, size_t *slot)
{
    for (size_t i = XXH3_64bits(key.p, key.n) % CUSTOM_SLOTS;; i = (i + 1) % CUSTOM_SLOTS) {
        const struct kind *k = atomic_load_explicit(&custom_slots[i], memory_order_acquire);
        if (k && !str_is(key, k->key)) continue;
        *slot = i;
        return k;
    }
}

/* A key such as "crontabs.stable.example.com" is a DNS label followed by a domain of at least two labels. */
bool kind_key_is_custom(struct str key)
{
    const char *dot = key.n ? memchr(key.p, '.', key.n) : NULL;
    if (!dot) return false;
    struct str resource = {key.p, (size_t)(dot - key.p)};
    struct str group = {dot + 1, key.n - resource.n - 1};
    return group.n && memchr(group.p, '.', group.n) && !name_check_dns_1035(resource) &&
           !name_check_dns_subdomain(group);
}

bool schema_custom_known(struct str key)
{
    size_t slot;
    return custom_find(key, &slot) != NULL;
}

static const struct kind *custom_make(struct str key, unsigned index)
{
    struct kind *k = mem_new(struct kind);
    char *whole = mem_strndup(key.p, key.n);
    size_t resource = strcspn(whole, ".");
    k->index = (uint16_t)index;
    k->key = whole;
    k->resource = mem_strndup(whole, resource);
    /* Messages use the resource name when the CRD, which has the real names, is not available. */
    k->kind = k->singular = k->resource;
    k->group = whole + resource + 1;
    k->namespaced = k->custom = k->has_generation = true;
    k->name_check = name_check_dns_subdomain;
    return k;
}

const struct kind *schema_custom(struct str key)
{
    size_t slot;
    const struct kind *k = custom_find(key, &slot);
    if (k || !kind_key_is_custom(key)) return k;
    pthread_mutex_lock(&custom_lock);
    unsigned count = schema_custom_count();
    /* Another thread may have created the identity in the meantime. */
    k = custom_find(key, &slot);
    if (!k && count < CRD_KINDS_MAX) {
        k = custom_make(key, kind_builtin_count() + count);
        atomic_store_explicit(&crd_kinds[count], k, memory_order_release);
        atomic_store_explicit(&custom_slots[slot], k, memory_order_release);
        atomic_store_explicit(&custom_count, count + 1, memory_order_release);
    }
    pthread_mutex_unlock(&custom_lock);
    return k;
}
