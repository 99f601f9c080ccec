/* Keeps the ServiceCIDR `kubernetes` in sync with the masters' --service-cluster-ip-range, and sets the Ready condition
 * of every ServiceCIDR. An added ServiceCIDR gets a finalizer once a Service has one of its addresses. After its
 * deletion, it stays until no Service has an address that only this ServiceCIDR offers. A Service that outlives its
 * range nevertheless keeps its address, because neither admission nor the nodes need a range for that. */
#include "actors/admission/addresses/service_cidr.h"
#include "actors/admission/addresses/service_families.h"
#include "actors/admission/addresses/service_range.h"
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/feature_gate.h"
#include "actors/controllers/common/reconciler.h"
#include "proto/object/condition.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

#define FINALIZER "networking.k8s.io/service-cidr-finalizer"

enum { DELETED_CHECK_MS = 5000 };

struct readiness {
    const char *status, *reason, *message;
};
static const struct readiness is_ready = {"True", "", "Kubernetes Service CIDR is ready"};
static const struct readiness is_terminating = {
    "False", "Terminating",
    "There are still IPAddresses referencing the ServiceCIDR, please remove them or create a new "
    "ServiceCIDR"};
static const struct readiness overlaps_pods = {
    "False", "OverlapsPodRange",
    "The range overlaps --cluster-cidr, so its Services would hide pods: choose another range"};
/* Older masters gave this reason to every added ServiceCIDR. */
#define UNSUPPORTED_REASON "NotSupported"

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
static struct doc *with_ready_condition(struct reconciler *r, struct mp conditions,
                                        const struct readiness *wanted)
{
    record_list_auto struct record_list all = {0};
    conditions_list_others(conditions, "Ready", &all);
    record_list_add(&all, RECORD(FIELD_TEXT("type", "Ready"), FIELD_TEXT("status", wanted->status),
                                 FIELD_TIME("lastTransitionTime", controller_wall_s(r->system)),
                                 FIELD_TEXT("reason", wanted->reason),
                                 FIELD_TEXT("message", wanted->message)));
    return RECORD_DOC(FIELD_LIST("conditions", &all));
}

static void write_ready(struct reconciler *r, struct work_item *item, const struct object *o,
                        const struct readiness *wanted)
{
    struct command *update = command_on_version(COMMAND_STATUS, o, r->queue.user, item->cause);
    update->status = with_ready_condition(r, status_path(o->status, "conditions"), wanted);
    work_item_send(item, update);
}

static void reconcile_ranges(struct reconciler *r, struct work_item *item, const struct object *o)
{
    struct doc *body = with_ranges(system_get_options(r->system), o);
    if (!o) {
        struct command *create =
            work_item_create(item, kind_servicecidr, NULL, work_item_name(item), body);
        create->status = with_ready_condition(r, (struct mp){0}, &is_ready);
        work_item_send(item, create);
    } else if (!mp_same(doc_path(o->body, "spec"), doc_path(body, "spec"))) {
        struct command *update = command_on_version(COMMAND_UPDATE, o, r->queue.user, item->cause);
        update->body = body;
        work_item_send(item, update);
    } else {
        doc_unref(body);
    }
}

/* --- which ranges are in use --- */

static bool ranges_offer(const struct ip_range *ranges, unsigned count, struct ip ip)
{
    for (unsigned i = 0; i < count; i++)
        if (service_range_offers(ranges[i], ip)) return true;
    return false;
}

static bool cidr_offers(const struct object *o, struct ip ip)
{
    struct ip_range ranges[2];
    return ranges_offer(ranges, service_cidr_ranges(o, ranges), ip);
}

/* Reads the cluster IPs of a Service that the masters' ranges do not offer, and returns their number. */
static unsigned added_addresses(struct reconciler *r, const struct object *service,
                                struct ip out[2])
{
    const struct system_options *options = system_get_options(r->system);
    struct service_families spec;
    unsigned count = 0;
    if (!service) return 0;
    service_families_read(doc_path(service->body, "spec"), &spec);
    for (unsigned i = 0; i < spec.ip_count; i++)
        count += ip_parse(spec.ips[i], &out[count]) &&
                 !ranges_offer(options->service_ranges, options->service_range_count, out[count]);
    return count;
}

static bool open_cidr_offers(struct world *w, struct ip ip)
{
    for (struct actor *a = world_first(w, kind_servicecidr, NULL); a; a = world_next(a, NULL))
        if (service_cidr_is_open(a->object) && cidr_offers(a->object, ip)) return true;
    return false;
}

/* Returns whether a Service has an address of `o`. If `o` is deleted, addresses that another range offers do not
 * count. */
static bool is_in_use(struct reconciler *r, const struct object *o)
{
    struct ip_range ranges[2];
    unsigned count = service_cidr_ranges(o, ranges);
    for (struct actor *a = world_first(r->world, kind_service, NULL); a; a = world_next(a, NULL)) {
        struct ip ips[2];
        for (unsigned i = added_addresses(r, a->object, ips); i--;)
            if (ranges_offer(ranges, count, ips[i]) &&
                !(o->deleted_s && open_cidr_offers(r->world, ips[i])))
                return true;
    }
    return false;
}

static bool overlaps_pod_range(struct reconciler *r, const struct object *o)
{
    const struct system_options *options = system_get_options(r->system);
    return service_cidr_overlaps_pods(o, options->pod_ranges, options->pod_range_count);
}

/* --- reconciling --- */

static bool lacks_finalizer(const struct object *o)
{
    return service_cidr_is_open(o) && !body_has_finalizer(o->body, FINALIZER);
}

static void write_finalizer(struct reconciler *r, struct work_item *item, const struct object *o)
{
    struct command *update = command_on_version(COMMAND_UPDATE, o, r->queue.user, item->cause);
    update->body = o->deleted_s ? body_without_finalizer(o->body, FINALIZER)
                                : body_with_finalizer(o->body, FINALIZER);
    work_item_send(item, update);
}

/* A deleted range is checked periodically, so that the removal of its Services does not cause a search each. */
static void reconcile_deleted(struct reconciler *r, struct work_item *item, const struct object *o)
{
    if (!body_has_finalizer(o->body, FINALIZER)) return;
    if (!is_in_use(r, o))
        write_finalizer(r, item, o);
    else if (!mp_is(mp_get(status_condition(o->status, "Ready"), "reason"), is_terminating.reason))
        write_ready(r, item, o, &is_terminating);
    else
        work_item_requeue_at(item, r->queue.now_ms + DELETED_CHECK_MS);
}

/* A Ready condition is otherwise left unchanged, because the Kubernetes ServiceCIDR controller may be writing it. */
static void service_cidrs_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *o = world_get(r->world, kind_servicecidr, NULL, work_item_name(item));
    bool is_default = str_is(work_item_name(item), DEFAULT_SERVICE_CIDR);
    if (!gate_of(r)->open) return;
    if (o && o->deleted_s) {
        if (!is_default) reconcile_deleted(r, item, o);
        return;
    }
    if (is_default) reconcile_ranges(r, item, o);
    if (!o || work_item_has_sent(item)) return;
    struct mp ready = status_condition(o->status, "Ready");
    if (ready.type != MP_MAP || mp_is(mp_get(ready, "reason"), UNSUPPORTED_REASON))
        write_ready(r, item, o,
                    !is_default && overlaps_pod_range(r, o) ? &overlaps_pods : &is_ready);
    else if (lacks_finalizer(o) && is_in_use(r, o))
        write_finalizer(r, item, o);
}

/* Queues the ServiceCIDRs that need a finalizer because of this Service. */
static void service_changed(struct reconciler *r, const struct change *change)
{
    struct ip ips[2];
    if (world_count(r->world, kind_servicecidr) < 2) return;
    for (unsigned i = added_addresses(r, change->after, ips); i--;)
        for (struct actor *a = world_first(r->world, kind_servicecidr, NULL); a;
             a = world_next(a, NULL))
            if (lacks_finalizer(a->object) && cidr_offers(a->object, ips[i]))
                work_queue_add(&r->queue, kind_servicecidr, NULL, actor_name(a), change->revision);
}

static void service_cidrs_changed(struct reconciler *r, const struct change *change)
{
    const struct object *any = change_object(change);
    if (any->id->kind == kind_service) service_changed(r, change);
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
