/* Tracks the pods that match the target selector of each HorizontalPodAutoscaler, so that an evaluation does not have
 * to scan all pods in the namespace. */
#include "actors/controllers/autoscaler/autoscaler_internal.h"
#include "base/mem.h"

enum { SETTLE_MS = 60 * 1000 }; /* The time that nodes are given to report to a new leader. */

static struct scaler *scaler_of(struct selector_index_entry *entry)
{
    return container_of(entry, struct scaler, entry);
}

static void scaler_put_pod(struct scaler *s, struct object *pod)
{
    map_put(&s->pods, &pod->id->uid, sizeof pod->id->uid, pod);
}

/* --- scalers --- */

struct scaler *scaler_get(struct autoscaler *c, const struct object *hpa)
{
    struct scaler *s = map_get(&c->scalers, &hpa->id->uid, sizeof hpa->id->uid);
    if (s) return s;
    s = mem_new(struct scaler);
    s->controller = c;
    s->id = ident_ref(hpa->id);
    map_put(&c->scalers, &s->id->uid, sizeof s->id->uid, s);
    return s;
}

static void scaler_free(struct autoscaler *c, struct scaler *s)
{
    scaler_forget_answers(s);
    selector_index_remove(&c->selectors, &s->entry);
    selector_free(s->selector);
    buf_free(&s->selector_text);
    scaling_history_free(&s->history);
    map_free(&s->pods);
    ident_unref(s->id);
    mem_free(s);
}

void scaler_remove(struct autoscaler *c, const struct uid *uid)
{
    struct scaler *s = map_del(&c->scalers, uid, sizeof *uid);
    if (s) scaler_free(c, s);
}

void scalers_clear(struct autoscaler *c)
{
    pod_finder_clear(&c->finder);
    struct scaler *s;
    for (size_t i = 0; (s = map_next(&c->scalers, &i));) scaler_free(c, s);
    map_free(&c->scalers);
}

/* --- selectors --- */

/* Takes ownership of `selector`, and returns whether it differs from the scaler's previous selector. */
static bool scaler_take_selector(struct autoscaler *c, struct scaler *s, struct selector *selector)
{
    buf_auto struct buf text = BUF_INIT;
    if (selector) selector_format(selector, &text);
    if (!selector == !s->selector && text.len == s->selector_text.len &&
        (!text.len || memcmp(text.data, s->selector_text.data, text.len) == 0)) {
        selector_free(selector);
        return false;
    }
    selector_index_remove(&c->selectors, &s->entry);
    selector_free(s->selector);
    map_free(&s->pods);
    s->selector = selector;
    buf_clear(&s->selector_text);
    if (text.len) buf_append(&s->selector_text, text.data, text.len);
    selector_index_put(&c->selectors, s->id->ns, selector, &s->entry);
    return true;
}

static void on_pod_found(void *ctx, struct object *pod)
{
    struct scaler *s = ctx;
    if (selector_matches(s->selector, object_labels(pod))) scaler_put_pod(s, pod);
}

void scaler_select(struct autoscaler *c, struct scaler *s, struct selector *selector)
{
    if (scaler_take_selector(c, s, selector) && selector)
        pod_finder_each(&c->finder, s->id->ns, selector, on_pod_found, s);
}

void scalers_rebuild(struct autoscaler *c)
{
    struct world *w = c->reconciler.world;
    struct actor *a;
    istr ns = NULL;
    scalers_clear(c);
    for (a = world_first(w, c->kind, NULL); a; a = world_next(a, NULL)) {
        struct scale_target target;
        struct mp reference = doc_path(a->object->body, "spec.scaleTargetRef");
        struct scaler *s = scaler_get(c, a->object);
        if (scale_target_find(w, a->ns, reference, &target, NULL)) continue;
        scaler_take_selector(c, s, target.selector);
    }
    for (a = world_first(w, c->kind, NULL); a; a = world_next(a, NULL)) {
        if (a->ns == ns) continue;
        ns = a->ns;
        for (struct actor *pod = world_first(w, kind_pod, ns); pod; pod = world_next(pod, ns))
            scalers_pod_changed(c, NULL, pod->object);
    }
}

/* --- pods --- */

struct pod_change {
    const struct object *before;
    struct object *after;
};

static void on_pod_match(void *ctx, struct selector_index_entry *entry)
{
    const struct pod_change *change = ctx;
    struct scaler *s = scaler_of(entry);
    if (change->after && selector_matches(s->selector, object_labels(change->after)))
        scaler_put_pod(s, change->after);
    else if (change->before)
        map_del(&s->pods, &change->before->id->uid, sizeof change->before->id->uid);
}

void scalers_pod_changed(struct autoscaler *c, const struct object *before, struct object *after)
{
    pod_finder_changed(&c->finder, before, after);
    struct pod_change change = {before, after};
    selector_index_each_changed(&c->selectors, before, after, on_pod_match, &change);
}

struct rival_search {
    const struct scaler *self, *found;
    struct mp labels;
};

/* If several other HPAs match, the first by name is chosen, so that the result does not depend on the order of the
 * index. */
static void on_rival(void *ctx, struct selector_index_entry *entry)
{
    struct rival_search *search = ctx;
    struct scaler *s = scaler_of(entry);
    if (s == search->self || !selector_matches(s->selector, search->labels)) return;
    if (!search->found || strcmp(s->id->name, search->found->id->name) < 0) search->found = s;
}

const struct scaler *scaler_find_overlapping(struct autoscaler *c, const struct scaler *s)
{
    struct rival_search search = {.self = s};
    const struct doc *last = NULL; /* Pods that share a body have the same labels. */
    struct object *pod;
    for (size_t i = 0; (pod = map_next(&s->pods, &i)); last = pod->body) {
        if (pod->body == last) continue;
        search.labels = object_labels(pod);
        selector_index_each(&c->selectors, s->id->ns, search.labels, on_rival, &search);
    }
    return search.found;
}

bool scaler_knows_nodes(struct autoscaler *c, const struct scaler *s, uint64_t now_ms)
{
    const struct usage_table *usage = system_usage(c->reconciler.system);
    struct object *pod;
    if (now_ms >= c->leads_since_ms + SETTLE_MS) return true;
    for (size_t i = 0; (pod = map_next(&s->pods, &i));)
        if (pod->node && !usage_table_get(usage, pod->node, now_ms)) return false;
    return true;
}
