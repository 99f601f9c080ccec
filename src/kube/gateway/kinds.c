#include "kube/gateway/gateway.h"

#include <stdatomic.h>

static const char *const keys[GATEWAY_KINDS] = {
    [GATEWAY_CLASS] = "gatewayclasses." GATEWAY_GROUP,
    [GATEWAY_GATEWAY] = "gateways." GATEWAY_GROUP,
    [GATEWAY_ROUTE] = "httproutes." GATEWAY_GROUP,
    [GATEWAY_GRANT] = "referencegrants." GATEWAY_GROUP,
};

const struct kind *gateway_kind(enum gateway_kind k)
{
    static _Atomic(const struct kind *) known[GATEWAY_KINDS];
    const struct kind *kind = atomic_load_explicit(&known[k], memory_order_acquire);
    if (kind) return kind;
    kind = kind_by_key(str_of(keys[k]));
    atomic_store_explicit(&known[k], kind, memory_order_release);
    return kind;
}

enum gateway_kind gateway_kind_of(const struct kind *kind)
{
    enum gateway_kind k = GATEWAY_CLASS;
    if (!kind->custom) return GATEWAY_KINDS;
    while (k < GATEWAY_KINDS && strcmp(kind->key, keys[k]) != 0) k++;
    return k;
}
