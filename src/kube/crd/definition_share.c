/* The process-wide table of compiled CRDs that are in use, which lets users of the same CRD revision share one
 * definition. */
#include "kube/crd/definition_internal.h"

#include "base/map.h"

#include <pthread.h>

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct map in_use; /* Maps the digest of a CRD object to its definition. */

/* Takes a reference to `d`. Returns false if the last reference has just been released and `d` is about to be freed. */
static bool take(struct definition *d)
{
    unsigned refs = atomic_load_explicit(&d->refs, memory_order_relaxed);
    while (refs && !atomic_compare_exchange_weak(&d->refs, &refs, refs + 1)) {
    }
    return refs > 0;
}

int definition_share(const struct object *crd, struct definition **out, struct error *err)
{
    if (!crd->sealed) return definition_compile(crd, out, err);
    const struct digest key = crd->digest;
    int rc = 0;
    pthread_mutex_lock(&lock);
    struct definition *d = map_get(&in_use, &key, sizeof key);
    if (!d || !take(d)) {
        if (d) map_del(&in_use, &key, sizeof key);
        rc = definition_compile(crd, &d, err);
        if (!rc) {
            d->shared = true;
            d->key = key;
            map_put(&in_use, &d->key, sizeof key, d);
        }
    }
    pthread_mutex_unlock(&lock);
    if (!rc) *out = d;
    return rc;
}

void definition_unshare(struct definition *d)
{
    pthread_mutex_lock(&lock);
    if (map_get(&in_use, &d->key, sizeof d->key) == d) map_del(&in_use, &d->key, sizeof d->key);
    pthread_mutex_unlock(&lock);
}
