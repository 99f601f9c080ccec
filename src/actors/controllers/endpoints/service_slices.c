/* Tracks which EndpointSlices each Service owns, and writes them. When a Service is deleted, the garbage collector
 * deletes its slices. */
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/endpoints/endpoints_internal.h"

enum { ENDPOINTS_PER_SLICE = 100 };

static const char manager[] = "endpointslice-controller.k8s.io";

/* The managed-by label is checked first, because slices of users and of other controllers can have the same owner. */
static struct service *service_of_slice(struct endpoints_controller *c, const struct object *slice)
{
    if (!mp_is(mp_get(object_labels(slice), "endpointslice.kubernetes.io/managed-by"), manager))
        return NULL;
    struct mp owners = doc_path(slice->body, "metadata.ownerReferences");
    for (struct mp_iter it = mp_items(owners); mp_iter_next(&it);) {
        struct uid uid;
        if (!mp_is(mp_get(it.value, "kind"), "Service") || !owner_reference_uid(it.value, &uid))
            continue;
        struct service *s = map_get(&c->services, &uid, sizeof uid);
        if (s && s->ns == slice->id->ns) return s;
    }
    return NULL;
}

void service_slices_changed(struct endpoints_controller *c, const struct change *change)
{
    const struct uid *uid = &change_object(change)->id->uid;
    struct service *was = change->before ? service_of_slice(c, change->before) : NULL;
    struct service *is = change->after ? service_of_slice(c, change->after) : NULL;
    if (was && was != is) map_del(&was->slices, uid, sizeof *uid);
    if (is) map_put(&is->slices, &change->after->id->uid, sizeof *uid, change->after);
    if (was && was != is) service_enqueue(was, change->revision);
    if (is) service_enqueue(is, change->revision);
}

void service_slices_index(struct endpoints_controller *c, istr ns)
{
    for (struct actor *a = world_first(c->reconciler.world, kind_endpointslice, ns); a;
         a = world_next(a, ns)) {
        struct service *s = service_of_slice(c, a->object);
        if (s) map_put(&s->slices, &a->object->id->uid, sizeof(struct uid), a->object);
    }
}

static void slice_send(void *item, struct command *command)
{
    work_item_send(item, command);
}

static const char *type_of(uint8_t family)
{
    return family == FAMILY_6 ? "IPv6" : "IPv4";
}

void service_slices_write(struct service *s, struct work_item *item)
{
    struct endpoints_controller *c = s->controller;
    char since[TIME_TEXT];
    uint8_t families[2];
    unsigned count = service_endpoint_families(s->object, families);
    bool external = service_is_external(s->object);
    struct slice_content content = service_slice_content(s);
    struct slice_job job = {
        .system = c->reconciler.system,
        .user = c->slices_user,
        .owner = s->object,
        .manager = str_of(manager),
        .headless = service_is_headless(s->object),
        .trigger_time = service_changed_at(s, SINCE_SLICES, since),
        .existing = &s->slices,
        .wanted = &content,
        .endpoints_max = ENDPOINTS_PER_SLICE,
        .keeps_empty = {!external && (count > 1 || !content.count) ? type_of(families[0]) : NULL,
                        !external && count > 1 ? type_of(families[1]) : NULL},
        .send = slice_send,
        .ctx = item};
    slices_reconcile(&job);
    slice_content_free(&content);
}
