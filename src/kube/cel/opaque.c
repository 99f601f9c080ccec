#include "kube/cel/opaque.h"

bool cel_opaque_equal(struct cel_value a, struct cel_value b)
{
    switch (a.kind) {
    case CEL_IP:
    case CEL_CIDR:
        return ip_equal(a.range->first, b.range->first) && a.range->bits == b.range->bits;
    case CEL_QUANTITY:
        return cel_quantity_equal(a.quantity, b.quantity);
    case CEL_URL:
        return cel_url_equal(a.url, b.url);
    case CEL_SEMVER:
        return cel_semver_equal(a.semver, b.semver);
    default:
        return a.format == b.format;
    }
}
