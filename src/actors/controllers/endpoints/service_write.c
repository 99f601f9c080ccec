/* Makes the passes that write the Endpoints and the EndpointSlices of a Service. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/endpoints/endpoints_internal.h"
#include "actors/system/pace.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"
#include "proto/scalar/timefmt.h"

/* A Service with at most this many pods keeps no endpoints in memory while nothing changes. Most pods belong to such
 * Services, and computing their endpoints again costs little. */
enum { FEW_PODS = 32 };

/* Stored Endpoints have managedFields only if a client has written them through the API. */
bool endpoints_are_of_controller(const struct object *endpoints)
{
    return !doc_path(endpoints->body, "metadata.managedFields").count;
}

static struct str trigger_time(const struct service *s, char out[TIME_TEXT])
{
    if (!s->pass.since_ms) return (struct str){0};
    time_format_ms(s->pass.since_ms, out);
    return str_of(out);
}

/* Returns the body that the Endpoints must have. It keeps the annotations of `old`, which may be NULL. */
static struct doc *endpoints_body(const struct service *s, const struct doc *old)
{
    static const char headless[] = "service.kubernetes.io/headless",
                      over[] = "endpoints.kubernetes.io/over-capacity";
    record_list_auto struct record_list subsets = {0};
    address_list_put_subsets(&s->addresses, &subsets);
    struct record_field labels = FIELD_MAP(
        "labels", FIELD_OTHERS(object_labels(s->object)),
        FIELD_TEXT(ENDPOINTS_MANAGER_LABEL, ENDPOINTS_MANAGER),
        service_is_headless(s->object) ? FIELD_TEXT(headless, "") : FIELD_REMOVED(headless));
    struct record_field annotations =
        FIELD_MAP("annotations", FIELD_OTHERS(doc_path(old, "metadata.annotations")),
                  s->addresses.is_truncated ? FIELD_TEXT(over, "truncated") : FIELD_REMOVED(over));
    return RECORD_DOC(FIELD_MAP("metadata", labels, OMIT_EMPTY(annotations)),
                      OMIT_EMPTY(FIELD_LIST("subsets", &subsets)));
}

/* Returns the body that must replace that of `old`, or NULL if `old` is right. */
static struct doc *endpoints_next_body(struct service *s, const struct object *old)
{
    const struct doc *stored = old ? old->body : NULL;
    doc_auto struct doc *sent = s->endpoints_sent;
    s->endpoints_sent = NULL;
    address_list_choose(&s->addresses, stored);
    if (old && !s->addresses.has_changed &&
        (old->revision == s->endpoints_revision || doc_equal(sent, stored)))
        return NULL;
    s->addresses.has_changed = false;
    doc_auto struct doc *body = endpoints_body(s, stored);
    return mp_same(doc_root(body), doc_root(stored)) ? NULL : doc_ref(body);
}

static void endpoints_write(struct service *s, struct work_item *item)
{
    struct reconciler *r = &s->controller->reconciler;
    char since[TIME_TEXT];
    struct str name = object_name(s->object);
    struct object *old = world_get(r->world, kind_endpoints, item->ns, name);
    if (service_is_external(s->object)) {
        /* Existing Endpoints are either left over from a previous Service type, or belong to a user and must stay. */
        if (old && endpoints_are_of_controller(old))
            work_item_send(item, command_on(COMMAND_DELETE, old, r->queue.user, item->cause));
        return;
    }
    if (!old && s->object->deleted_s) return;
    struct doc *body = endpoints_next_body(s, old);
    s->endpoints_revision = old && !body ? old->revision : 0;
    if (!body) return;
    struct command *command =
        old ? command_on_version(COMMAND_UPDATE, old, r->queue.user, item->cause)
            : command_new(COMMAND_CREATE, kind_endpoints, item->ns, name, r->queue.user);
    command->body = slice_with_trigger_time(body, trigger_time(s, since));
    s->endpoints_sent = doc_ref(command->body);
    work_item_send(item, command);
}

static bool slices_write(struct service *s, struct work_item *item)
{
    char since[TIME_TEXT];
    const struct slice_job job = {.item = item,
                                  .user = s->controller->slices_user,
                                  .owner = s->object,
                                  .manager = STR(SERVICE_SLICES_MANAGER),
                                  .headless = service_is_headless(s->object),
                                  .trigger_time = trigger_time(s, since)};
    return slice_set_write(&s->slices, &job);
}

/* Returns false if the item has yielded. */
static bool pass_continue(struct service *s, struct work_item *item)
{
    unsigned left = s->controller->reconciler.left;
    /* A slice that is refused again and again must not keep the changes of pods from being read. */
    if (s->pass.stage == PASS_NONE || item->is_retry) {
        if (!service_find_pods(s, item)) return false;
        s->pass = (struct service_pass){
            .stage = PASS_READS, .pods_left = s->changed_count, .since_ms = s->since_ms};
        s->since_ms = 0;
        s->has_changed = false;
    }
    if (s->pass.stage == PASS_READS) {
        if (!service_read_pods(s, item)) return false;
        if (!(left & LEAVES_ENDPOINTS)) endpoints_write(s, item);
        s->pass.stage = PASS_WRITES;
    }
    return (left & LEAVES_SLICES) || slices_write(s, item);
}

/* Returns whether the Service has pods, and at least as many as the owner of the first one wants. */
static bool has_expected_pods(const struct service *s, struct world *w)
{
    if (list_empty(&s->pods)) return false;
    const struct service_pod *first = container_of(s->pods.next, struct service_pod, link);
    const struct actor *pod = world_by_uid(w, &first->id->uid), *owner = NULL;
    struct uid uid;
    if (pod && pod->object && body_controller_uid(pod->object->body, &uid))
        owner = world_by_uid(w, &uid);
    return !owner || !owner->object ||
           (int64_t)s->pod_by_uid.count >=
               mp_i64(doc_path(owner->object->body, "spec.replicas"), 0);
}

/* A new Service usually arrives together with its pods. Under load, it waits for them, which saves writing empty
 * Endpoints and creating and deleting a placeholder slice. */
static bool waits_for_first_pods(struct service *s, struct work_item *item)
{
    struct reconciler *r = &s->controller->reconciler;
    return !(r->left & LEAVES_ENDPOINTS) &&
           !world_get(r->world, kind_endpoints, item->ns, object_name(s->object)) &&
           pace_holds(r->system, &s->held_until_ms, item->queue->now_ms) &&
           (!service_find_pods(s, item) || !has_expected_pods(s, r->world));
}

void service_write(struct service *s, struct work_item *item)
{
    if (waits_for_first_pods(s, item)) {
        work_item_requeue_at(item, s->held_until_ms);
        return;
    }
    uint64_t now_ms = item->queue->now_ms;
    bool is_done = pass_continue(s, item);
    /* The queue's pause belongs between two passes, and not between the turns of one. */
    if (item->paused_until_ms > now_ms) s->pass.paused_until_ms = item->paused_until_ms;
    item->paused_until_ms = is_done ? s->pass.paused_until_ms : 0;
    if (!is_done) return;
    s->pass.stage = PASS_NONE;
    if (work_item_has_sent(item) || item->paused_until_ms > now_ms) return;
    if (s->has_changed || s->pass.paused_until_ms)
        work_item_requeue_at(item, now_ms);
    else if (s->pod_by_uid.count <= FEW_PODS)
        service_drop_endpoints(s);
}
