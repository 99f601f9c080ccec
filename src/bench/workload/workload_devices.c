#include "bench/workload/workload_devices.h"

#include "proto/schema/schema.h"

#define STABLE_DEVICE_API "resource.k8s.io/v1"

/* Before v1beta2, the fields of a device are nested in `basic`. */
static void upgrade_device(struct mp device, struct record_list *out)
{
    struct mp basic = mp_get(device, "basic");
    record_list_add(out, RECORD(FIELD_REMOVED("basic"), FIELD_OTHERS(device),
                                FIELD_IF(basic.type == MP_MAP, FIELD_ITEMS_OF(basic))));
}

/* Before v1beta2, a request has the fields of `exactly` itself. */
static void upgrade_request(struct mp request, struct record_list *out)
{
    if (mp_get(request, "deviceClassName").type == MP_END)
        record_list_add(out, FIELD_VALUE(NULL, request));
    else
        record_list_add(out, RECORD(FIELD_COPY("name", request),
                                    FIELD_EDIT("exactly", request, FIELD_REMOVED("name"))));
}

static void upgrade_items(struct buf *object, const char *path,
                          void (*upgrade)(struct mp, struct record_list *))
{
    record_list_auto struct record_list items = {0};
    struct mp list = mp_path(mp_read_buf(object), path);
    if (list.type != MP_ARRAY) return;
    mp_each(it, list) {
        if (it.value.type != MP_MAP) return; /* The server explains what is wrong. */
        upgrade(it.value, &items);
    }
    workload_object_set(object, FIELD_LIST(path, &items));
}

void workload_upgrade_device_api(struct buf *object)
{
    struct mp old = mp_read_buf(object);
    struct str version = mp_str(mp_get(old, "apiVersion"));
    bool is_early = str_starts(version, STABLE_DEVICE_API "alpha") ||
                    str_starts(version, STABLE_DEVICE_API "beta");
    if (!is_early || !kind_by_gvk(STR(STABLE_DEVICE_API), mp_str(mp_get(old, "kind")), NULL))
        return;
    workload_object_set(object, FIELD_TEXT("apiVersion", STABLE_DEVICE_API));
    upgrade_items(object, "spec.devices", upgrade_device);
    upgrade_items(object, "spec.devices.requests", upgrade_request);
    upgrade_items(object, "spec.spec.devices.requests", upgrade_request);
}
