#include "kube/gateway/gateway.h"

bool gateway_class_has_pool(struct mp class_spec)
{
    struct mp ref = mp_get(class_spec, "parametersRef");
    return !mp_str(mp_get(ref, "group")).n && mp_is(mp_get(ref, "kind"), "ConfigMap") &&
           mp_is(mp_get(ref, "namespace"), "kube-system") &&
           mp_is(mp_get(ref, "name"), "load-balancer");
}

bool gateway_has_own_address(struct mp class_spec, bool has_service)
{
    return gateway_class_has_pool(class_spec) ||
           (has_service && mp_get(class_spec, "parametersRef").type == MP_MAP);
}

bool gateway_is_service_name(struct str name)
{
    struct uid uid;
    size_t n = sizeof GATEWAY_SERVICE_PREFIX - 1;
    return str_starts(name, GATEWAY_SERVICE_PREFIX) &&
           uid_parse((struct str){name.p + n, name.n - n}, &uid);
}

struct str gateway_service_name(const struct uid *gateway, char out[GATEWAY_SERVICE_NAME])
{
    memcpy(out, GATEWAY_SERVICE_PREFIX, sizeof GATEWAY_SERVICE_PREFIX);
    uid_text(gateway, out + strlen(GATEWAY_SERVICE_PREFIX));
    return str_of(out);
}
