/* Keeps the ServiceCIDR `kubernetes` in sync with the masters' --service-cluster-ip-range, and sets the Ready condition
 * of every ServiceCIDR. Services never get addresses from other ServiceCIDRs, so those are marked as not ready. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/feature_gate.h"
#include "actors/controllers/common/reconciler.h"
#include "proto/object/condition.h"
#include "proto/object/ip_address.h"
#include "proto/object/object_fields.h"
#include "proto/scalar/address.h"

struct service_cidrs {
    struct reconciler reconciler;
    struct feature_gate gate;
};

static struct feature_gate *gate_of(struct reconciler *r)
{
    return &container_of(r, struct service_cidrs, reconciler)->gate;
}

/* Returns the body of `old` with the masters' Service ranges, or a new body if `old` is NULL. */
static struct doc *with_ranges(const struct system_options *options, const struct object *old)
{
    record_list_auto struct record_list ranges = {0};
    for (unsigned i = 0; i < options->service_range_count; i++) {
        char text[IP_RANGE_TEXT];
        record_list_add(&ranges, FIELD_TEXT(NULL, ip_range_text(options->service_ranges[i], text)));
    }
    struct record_field spec = FIELD_MAP("spec", FIELD_LIST("cidrs", &ranges));
    return old ? edit_field(old->body, spec) : RECORD_DOC(FIELD_MAP("metadata", FIELD_NONE), spec);
}

/* The reason is written even if it is empty, because client libraries require the field. */
static struct doc *with_ready_condition(struct reconciler *r, struct mp others, bool is_default)
{
    const char *message = is_default ? "Kubernetes Service CIDR is ready"
                                     : "Services get their addresses only from the masters' "
                                       "--service-cluster-ip-range";
    struct record_field ready = FIELD_MAP(
        NULL, FIELD_TEXT("type", "Ready"), FIELD_TEXT("status", is_default ? "True" : "False"),
        FIELD_TIME("lastTransitionTime", controller_wall_s(r->system)),
        FIELD_TEXT("reason", is_default ? "" : "NotSupported"), FIELD_TEXT("message", message));
    return RECORD_DOC(FIELD_ARRAY("conditions", FIELD_ITEMS_OF(others), ready));
}

static void reconcile_ranges(struct reconciler *r, struct work_item *item, const struct object *o)
{
    struct doc *body = with_ranges(system_get_options(r->system), o);
    if (!o) {
        struct command *create =
            work_item_create(item, kind_servicecidr, NULL, work_item_name(item), body);
        create->status = with_ready_condition(r, (struct mp){0}, true);
        work_item_send(item, create);
    } else if (!mp_same(doc_path(o->body, "spec"), doc_path(body, "spec"))) {
        struct command *update = command_on_version(COMMAND_UPDATE, o, r->queue.user, item->cause);
        update->body = body;
        work_item_send(item, update);
    } else {
        doc_unref(body);
    }
}

/* An existing Ready condition is left unchanged, because the Kubernetes ServiceCIDR controller may be writing it. */
static void service_cidrs_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_servicecidr, NULL, work_item_name(item));
    bool is_default = str_is(work_item_name(item), DEFAULT_SERVICE_CIDR);
    if (!gate_of(r)->open || (o && o->deleted_s)) return;
    if (is_default) reconcile_ranges(r, item, o);
    if (!o || work_item_has_sent(item) || status_condition(o->status, "Ready").type == MP_MAP)
        return;
    struct command *update = command_on_version(COMMAND_STATUS, o, r->queue.user, item->cause);
    update->status = with_ready_condition(r, status_path(o->status, "conditions"), is_default);
    work_item_send(item, update);
}

static void service_cidrs_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_servicecidr)
        work_queue_add(&r->queue, kind_servicecidr, NULL, object_name(any), change->revision);
}

static void service_cidrs_add_all(struct reconciler *r)
{
    work_queue_add(&r->queue, kind_servicecidr, NULL, STR(DEFAULT_SERVICE_CIDR), 0);
    work_queue_add_all(&r->queue, kind_servicecidr);
}

static void service_cidrs_turn(struct reconciler *r, uint64_t now_ms)
{
    (void)now_ms;
    feature_gate_check(gate_of(r), r, FEATURE_EXTENSIONS);
}

static const struct reconciler_type service_cidrs_type = {.name = "service-cidrs",
                                                          .user = IP_ADDRESS_USER,
                                                          .size = sizeof(struct service_cidrs),
                                                          .changed = service_cidrs_changed,
                                                          .add_all = service_cidrs_add_all,
                                                          .reconcile = service_cidrs_reconcile,
                                                          .turn = service_cidrs_turn};
const struct controller service_cidrs_controller = {.reconciler = &service_cidrs_type};
