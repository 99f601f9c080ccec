/* Whose pods took the room on the nodes, the quota, or by their priority the place of the pods in trouble. */
#include "actors/controllers/common/pods.h"
#include "history/diagnosis/causes/clue.h"
#include "history/query/cause.h"
#include "proto/object/pod_resources.h"

/* "cpu" of "0/3 nodes are available: 3 Insufficient cpu.", "limits.cpu" of "..., requested: limits.cpu=1, ..." */
static struct str short_resource(const struct trouble *t)
{
    const char *before = t->reason == TROUBLE_QUOTA ? "requested: " : "Insufficient ";
    const char *at =
        t->message.n ? memmem(t->message.p, t->message.n, before, strlen(before)) : NULL;
    if (!at) return STR("pods");
    struct str name = {at + strlen(before), 0};
    while (name.p + name.n < t->message.p + t->message.n && !strchr(" ,=", name.p[name.n]))
        name.n++;
    name.n -= str_ends(name, ".");
    return name;
}

int64_t inquiry_demand(const struct inquiry *in, struct mp pod)
{
    enum { ONE = 1000 };
    struct str resource = short_resource(in->trouble), which;
    bool limits = str_starts(resource, "limits.");
    if (pod.type != MP_MAP) return 0;
    if (str_ends(resource, "pods")) return ONE;
    if (limits || str_starts(resource, "requests.")) str_split(&resource, '.', &which);
    return amount_of_pod(mp_get(pod, "spec"), limits ? "limits" : "requests", resource).milli;
}

static int64_t times(int64_t count, int64_t milli)
{
    int64_t product;
    return __builtin_mul_overflow(count, milli, &product) ? INT64_MAX : product;
}

static int64_t whole_demand(const struct inquiry *in, const struct object *workload)
{
    return times(object_wanted_pods(workload), inquiry_demand(in, object_pod_template(workload)));
}

static bool raised_demand(struct scene *s, const struct inquiry *in, struct object_change *c)
{
    if (in->preemptor)
        return change_touches(s, c, "(created) priorityClassName .resources") ||
               object_wanted_pods(c->after) > object_wanted_pods(c->before);
    return whole_demand(in, c->after) > whole_demand(in, c->before);
}

/* The last change by a person that asked for more of such pods, before this one was made. */
static struct object_change *origin_of(struct scene *s, const struct inquiry *in,
                                       struct history *pod, uint64_t created)
{
    struct history *owner = history_top_owner(s, pod);
    for (size_t i = owner->events.count; i--;) {
        const struct past_event *e = &owner->events.items[i];
        if (e->time_ms < in->trouble->onset.ms - BEFORE_TROUBLE_MS) break;
        if (e->revision > created || event_is_status(&e->event)) continue;
        struct object_change *c = history_change(s, owner, e->revision);
        if (c && raised_demand(s, in, c)) return scene_is_deed(s, e) ? c : NULL;
    }
    return NULL;
}

/* A rollout makes many pods, and takes no more than before. */
static void taker_add(struct inquiry *in, struct scene *s, struct object_change *c, int64_t size)
{
    unsigned i = 0;
    while (i < in->taker_count && in->takers[i].change != c) i++;
    if (!c || i == TAKERS_MAX) return;
    if (i == in->taker_count) in->takers[in->taker_count++] = (struct taker){s, c, 0};
    int64_t most = c->before ? whole_demand(in, c->after) - whole_demand(in, c->before) : INT64_MAX;
    size = amount_sum(in->takers[i].size, size);
    in->takers[i].size = size < most ? size : most;
}

/* The scheduler names the creation of the more important pod as the cause of its victims' end. */
static void find_preemptor(struct inquiry *in)
{
    struct scene *s = in->scene;
    struct past_events cause = {0};
    uint64_t revision = in->trouble->sign ? in->trouble->sign->txn.cause : 0;
    if (revision && !s->rc)
        s->rc = past_event_at(s->describer->log, revision, &cause, &s->describer->q->err);
    const struct event *e = cause.count ? &cause.items[0].event : NULL;
    if (e && e->kind == kind_pod) {
        if (!str_eq(e->ns, s->ns)) s = scene_everywhere(s);
        struct history *pod = scene_history(s, kind_pod, e->ns, e->name);
        in->preemptor = history_at(s, pod, revision);
        if (in->preemptor) taker_add(in, s, origin_of(s, in, pod, revision), 0);
    }
    past_events_clear(&cause);
}

static bool is_same_object(const struct history *a, const struct history *b)
{
    return a->kind == b->kind && str_eq(a->ns, b->ns) && str_eq(a->name, b->name);
}

static void look_at_pod(struct inquiry *in, struct scene *s, struct history *h)
{
    struct instant onset = in->trouble->onset;
    bool is_new = false;
    for (size_t i = 0; i < h->events.count; i++) {
        const struct past_event *e = &h->events.items[i];
        is_new |= e->event.type == EVENT_CREATED && e->revision < onset.revision &&
                  e->time_ms >= onset.ms - BEFORE_TROUBLE_MS;
    }
    const struct object *pod = is_new ? history_at(s, h, onset.revision) : NULL;
    int64_t size = pod && pod_is_active(pod) ? inquiry_demand(in, doc_root(pod->body)) : 0;
    if (!size || is_same_object(history_top_owner(s, h), in->workload)) return;
    if (in->trouble->reason == TROUBLE_FULL &&
        (!pod->node ||
         !node_accepts(history_at(s,
                                  scene_history(s, kind_node, (struct str){0}, istr_str(pod->node)),
                                  onset.revision),
                       in->pod)))
        return;
    taker_add(in, s, origin_of(s, in, h, pod->id->created_revision), size);
}

/* Pods that are refused do not exist: they are those that the workload wants and has not. */
static int64_t lacking_pods(const struct inquiry *in)
{
    const struct trouble *t = in->trouble;
    if (t->reason == TROUBLE_FULL) { /* successors of these pods do not count again */
        int64_t count = 0;
        for (const struct trouble *o = t; o; o = o->others)
            count += o->from.ms - t->from.ms < SECOND_MS;
        return count;
    }
    const struct object *maker = history_at(in->scene, t->source, t->onset.revision);
    int64_t lacking =
        object_wanted_pods(maker) - (maker ? mp_i64(status_path(maker->status, "replicas"), 0) : 0);
    return lacking > 1 ? lacking : 1;
}

void inquiry_find_takers(struct inquiry *in)
{
    enum trouble_reason reason = in->trouble->reason;
    if (reason == TROUBLE_PREEMPTED) find_preemptor(in);
    if (!in->workload || (reason != TROUBLE_FULL && reason != TROUBLE_QUOTA)) return;
    struct scene *s = reason == TROUBLE_FULL ? scene_everywhere(in->scene) : in->scene;
    struct str ns = reason == TROUBLE_FULL ? (struct str){0} : in->workload->ns;
    in->lacking = times(lacking_pods(in), inquiry_demand(in, in->pod));
    scene_each(h, s, kind_pod, ns) look_at_pod(in, s, h);
}
