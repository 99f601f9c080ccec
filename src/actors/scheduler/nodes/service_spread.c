#include "actors/scheduler/nodes/service_spread.h"

#include "base/mem.h"
#include "base/work.h"

#include <assert.h>
#include <string.h>

struct spread_service {
    struct ident *id;
    struct selector *selector;
    uint32_t label_count;
    struct selector_index_entry in_all, in_counted;
    uint64_t owner; /* It is 0 until the pods are counted, and is never used again afterward. */
};

static void service_count_pods(struct service_spread *s, const struct spread_service *service,
                               int sign)
{
    for (uint32_t i = 0; i < s->nodes->count; i++) {
        const struct node_row *row = &s->nodes->rows[i];
        work_add((1ULL + row->same_count) * WORK_STEP);
        for (uint32_t k = 0; k < row->same_count; k++) {
            const struct pod_view *pod = row->same[k].view;
            if (!pod->owner && pod->ns == service->id->ns &&
                selector_matches(service->selector, pod->labels))
                spread_add(s->spread, service->owner, i, row->zone, sign * (int)row->same[k].count);
        }
    }
}

static void service_free(struct service_spread *s, struct spread_service *service)
{
    selector_index_remove(&s->all, &service->in_all);
    selector_index_remove(&s->counted, &service->in_counted);
    selector_free(service->selector);
    ident_unref(service->id);
    mem_free(service);
}

void service_spread_clear(struct service_spread *s)
{
    struct spread_service *service;
    for (size_t i = 0; (service = map_next(&s->by_uid, &i));) {
        if (service->owner) service_count_pods(s, service, -1);
        service_free(s, service);
    }
    map_free(&s->by_uid);
}

void service_spread_put(struct service_spread *s, const struct object *before,
                        const struct object *after)
{
    const struct object *any = after ? after : before;
    assert(any);
    if (before && after && doc_same_at(before->body, after->body, "spec.selector")) return;
    const struct uid *uid = &any->id->uid;
    struct spread_service *service = map_del(&s->by_uid, uid, sizeof *uid);
    if (service && service->owner) service_count_pods(s, service, -1);
    if (service) service_free(s, service);
    struct mp labels = after ? doc_path(after->body, "spec.selector") : (struct mp){0};
    struct selector *selector = NULL;
    if (!after || !labels.count || selector_from_map(labels, &selector, NULL)) return;
    service = mem_alloc(sizeof *service);
    *service = (struct spread_service){
        .id = ident_ref(after->id), .selector = selector, .label_count = labels.count};
    map_put(&s->by_uid, &service->id->uid, sizeof *uid, service);
    selector_index_put(&s->all, service->id->ns, selector, &service->in_all);
}

struct service_choice {
    const struct pod_view *pod;
    struct spread_service *best;
};

/* Of several Services, the one with the narrowest selector is chosen, and then the first by name. */
static void choose_service(void *ctx, struct selector_index_entry *entry)
{
    struct service_choice *c = ctx;
    struct spread_service *service = container_of(entry, struct spread_service, in_all);
    if (!selector_matches(service->selector, c->pod->labels)) return;
    if (!c->best || service->label_count > c->best->label_count ||
        (service->label_count == c->best->label_count &&
         strcmp(service->id->name, c->best->id->name) < 0))
        c->best = service;
}

uint64_t service_spread_owner(struct service_spread *s, const struct pod_view *pod)
{
    struct service_choice c = {.pod = pod};
    selector_index_each(&s->all, pod->ns, pod->labels, choose_service, &c);
    if (!c.best) return 0;
    if (!c.best->owner) {
        /* Real owners are hashes of 64 bits, so these small numbers do not collide with them. */
        c.best->owner = ++s->last_owner;
        selector_index_put(&s->counted, pod->ns, c.best->selector, &c.best->in_counted);
        service_count_pods(s, c.best, 1);
    }
    return c.best->owner;
}

struct pod_count {
    struct spread *spread;
    const struct pod_view *pod;
    uint32_t node, zone;
    int by;
};

static void count_for_service(void *ctx, struct selector_index_entry *entry)
{
    const struct pod_count *c = ctx;
    const struct spread_service *service = container_of(entry, struct spread_service, in_counted);
    if (selector_matches(service->selector, c->pod->labels))
        spread_add(c->spread, service->owner, c->node, c->zone, c->by);
}

void service_spread_add(struct service_spread *s, const struct pod_view *pod, uint32_t node,
                        uint32_t zone, int by)
{
    if (pod->owner || !s->counted.groups.count) return;
    selector_index_each(&s->counted, pod->ns, pod->labels, count_for_service,
                        &(struct pod_count){s->spread, pod, node, zone, by});
}
