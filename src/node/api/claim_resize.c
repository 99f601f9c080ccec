#include "node/api/claim_resize.h"

#include "base/clock.h"
#include "base/mem.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

int64_t claim_resize_bytes(struct mp quantity)
{
    int64_t bytes = 0;
    (void)quantity_value(mp_str(quantity), &bytes);
    return bytes;
}

bool claim_resize_is_due(struct mp claim, bool lags)
{
    struct str state = mp_str(mp_path(claim, "status.allocatedResourceStatuses.storage"));
    int64_t shown = claim_resize_bytes(mp_path(claim, "status.capacity.storage"));
    int64_t asked = claim_resize_bytes(mp_path(claim, "spec.resources.requests.storage"));
    if (str_starts(state, "ControllerResize")) return false;
    return lags || asked > shown || str_starts(state, "NodeResize");
}

static bool is_about_resizing(struct mp condition)
{
    struct mp type = mp_get(condition, "type");
    return mp_is(type, "Resizing") || mp_is(type, "FileSystemResizePending") ||
           mp_is(type, "NodeResizeError") || mp_is(type, "ControllerResizeError");
}

/* Lists the claim's new conditions. If `error` is set, it replaces the NodeResizeError condition. Otherwise all
 * conditions about resizing are dropped. */
static void list_claim_conditions(struct record_list *list, struct mp claim, const char *error)
{
    mp_each(it, mp_path(claim, "status.conditions")) {
        bool drop = error ? mp_is(mp_get(it.value, "type"), "NodeResizeError")
                          : is_about_resizing(it.value);
        if (!drop) record_list_add(list, FIELD_VALUE(NULL, it.value));
    }
    if (!error) return;
    record_list_add(list,
                    RECORD(FIELD_TEXT("type", "NodeResizeError"), FIELD_TEXT("status", "True"),
                           FIELD_TIME("lastTransitionTime", clock_wall_s()),
                           FIELD_TEXT("message", error)));
}

int claim_resize_report(struct node_api *api, const char *path, struct buf *object,
                        const char *state, struct mp capacity, const char *error, struct error *err)
{
    struct mp claim = mp_read_buf(object);
    struct buf buf_auto b = BUF_INIT;
    record_list_auto struct record_list conditions = {0};
    list_claim_conditions(&conditions, claim, error);
    struct record_field status =
        FIELD_MAP("status",
                  NULL_IF_EMPTY(FIELD_MAP("allocatedResourceStatuses",
                                          OMIT_EMPTY(FIELD_TEXT("storage", state)))),
                  FIELD_IF(!state, FIELD_MAP("capacity", FIELD_TEXT("storage", capacity))),
                  FIELD_IF(error || !state, FIELD_LIST("conditions", &conditions)));
    record_write(
        &b, RECORD(FIELD_MAP("metadata", FIELD_TEXT("resourceVersion",
                                                    mp_path(claim, "metadata.resourceVersion"))),
                   status));
    mem_auto char *status_path = mem_printf("%s/status", path);
    buf_clear(object);
    return api_write(api, "PATCH", status_path, buf_str(&b), object, err);
}
