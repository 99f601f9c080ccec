/* Validation rules for CSIDrivers, CSINodes, CSIStorageCapacities and VolumeAttachments. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/scalar/quantity.h"

check_fn check_driver;
void check_driver(struct checker *c, const struct check_scope *at)
{
    check_driver_name(c, "name", check_get(at, "name"));
}

check_fn check_free_capacity;
void check_free_capacity(struct checker *c, const struct check_scope *at)
{
    int64_t milli = 0;
    if (quantity_milli(mp_str(at->value), &milli) && milli < 0)
        check_invalid(c, "capacity", at->value, "must be greater than or equal to 0");
}

check_fn check_driver_tokens;
void check_driver_tokens(struct checker *c, const struct check_scope *at)
{
    struct mp in_secrets = check_get(at, "serviceAccountTokenInSecrets");
    if (in_secrets.type != MP_END && check_empty(check_get(at, "tokenRequests")))
        check_invalid(c, "serviceAccountTokenInSecrets", in_secrets,
                      "serviceAccountTokenInSecrets is set but no tokenRequests are specified");
}

/* Checks the attacher and volume names of a VolumeAttachment. The check applies only on creation, and not in
 * v1beta1. */
check_fn check_attachment;
void check_attachment(struct checker *c, const struct check_scope *at)
{
    struct mp volume = mp_get(check_get(at, "source"), "persistentVolumeName");
    const char *wrong = check_empty(volume) ? NULL : name_check_dns_subdomain(mp_str(volume));
    if (c->beta || check_is_update(c)) return;
    if (!check_empty(check_get(at, "attacher")))
        check_driver_name(c, "attacher", check_get(at, "attacher"));
    if (wrong) check_invalid(c, "source.persistentVolumeName", volume, wrong);
}

static void driver_keys(struct checker *c, unsigned i, struct mp keys)
{
    struct map seen = {0};
    mem_auto char *sub = mem_printf("drivers[%u]", i);
    mp_each(it, keys) {
        struct str key = mp_str(it.value);
        if (map_put(&seen, key.n ? key.p : "", key.n, &seen)) check_duplicate(c, sub, key);
    }
    map_free(&seen);
}

static bool driver_is_same(struct mp old, struct mp now)
{
    struct mp was = mp_get(old, "topologyKeys"), is = mp_get(now, "topologyKeys");
    return str_eq(mp_str(mp_get(old, "nodeID")), mp_str(mp_get(now, "nodeID"))) &&
           ((!was.count && !is.count) || mp_same(was, is));
}

/* In a CSINode, the nodeID and topologyKeys of a registered driver are immutable. The driver's volume limit may change,
 * and its entry may be removed. */
static void drivers_immutable(struct checker *c, struct mp old, struct mp now)
{
    struct map names = {0};
    struct mp *old_drivers = mem_alloc((old.count + 1) * sizeof *old_drivers);
    size_t count = 0;
    for (struct mp_iter it = mp_items(old); mp_iter_next(&it); count++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        old_drivers[count] = it.value;
        if (name.n) map_put(&names, name.p, name.n, &old_drivers[count]);
    }
    mp_each(it, now) {
        struct str name = mp_str(mp_get(it.value, "name"));
        const struct mp *registered = name.n ? map_get(&names, name.p, name.n) : NULL;
        if (registered && !driver_is_same(*registered, it.value))
            check_invalid(c, "drivers", it.value, "field is immutable");
    }
    map_free(&names);
    mem_free(old_drivers);
}

check_fn check_node_drivers;
void check_node_drivers(struct checker *c, const struct check_scope *at)
{
    enum { NODE_ID_MAX = 256 };
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        struct mp id = mp_get(it.value, "nodeID");
        mem_auto char *sub = mem_printf("drivers[%u].nodeID", i);
        if (mp_str(id).n > NODE_ID_MAX) check_invalid(c, sub, id, "must be 256 characters or less");
        driver_keys(c, i, mp_get(it.value, "topologyKeys"));
    }
    drivers_immutable(c, mp_get(at->old, "drivers"), at->value);
}
