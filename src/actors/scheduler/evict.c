/* Carries out preemption on the leader. For a pod that fits on no node, it evicts pods of lower priority, records the
 * node in status.nominatedNodeName, and lets the pod wait until the victims are gone. */
#include "actors/scheduler/scheduler_internal.h"

#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "proto/object/condition.h"

enum { WAIT_MS = 1000 };

static struct object *object_of(struct scheduler *s, uint64_t order)
{
    struct uid uid = pod_uids_find(&s->uids, system_world(s->system), order);
    struct actor *a = world_by_uid(system_world(s->system), &uid);
    return a ? a->object : NULL;
}

/* --- status.nominatedNodeName --- */

static void tell_answered(struct command *c, const struct result *r)
{
    struct scheduler *s = c->data;
    struct pending *p = queue_find(&s->queue, &c->uid);
    if (!p || --p->nominations_sent || p->assumed) return;
    struct actor *a = world_by_uid(system_world(s->system), &p->uid);
    if (r->http < 400) {
        pending_follow(s, p, a->object);
        return;
    }
    queue_leave(&s->queue, p);
    pending_unnominate(s, p);
    queue_retry_at(&s->queue, p, controller_now_ms(s->system) + WAIT_MS);
}

/* Sets the pod's nominated node, or clears it if `node` is NULL. `why` explains why the pod fits nowhere else; if it is
 * NULL, the existing message is kept. */
static void pending_tell(struct scheduler *s, struct pending *p, istr node, const char *why)
{
    struct object *pod = object_ref(object_of(s, p->order));
    struct str old = mp_str(mp_get(status_condition(pod->status, "PodScheduled"), "message"));
    struct command *c = command_on(COMMAND_UNSCHEDULABLE, pod, s->who, p->order);
    c->condition.message = why ? mem_strdup(why) : mem_strndup(old.n ? old.p : "", old.n);
    c->node = node;
    c->done = tell_answered;
    c->data = s;
    p->nominations_sent++;
    if (why) recorder_event(s->recorder, pod, "Warning", "FailedScheduling", "%s", why);
    system_send(s->system, c);
    object_unref(pod);
}

/* --- victims --- */

static void victim_answered(struct command *c, const struct result *r)
{
    struct scheduler *s = c->data;
    struct actor *a = world_by_uid(system_world(s->system), &c->uid);
    if (r->http < 400 || !a || !a->object || !a->object->node) return;
    struct resident like = pod_resident(s, a->object);
    preemption_spare(&s->preemption, a->object->node, &like);
    schedule_retry_later(s);
}

static void victim_evict(struct scheduler *s, struct object *victim,
                         const struct pending *preemptor, istr node)
{
    static const char *const why[] = {
        "DisruptionTarget", "True", "PreemptionByScheduler",
        "default-scheduler: preempting to accommodate a higher priority pod"};
    char uid[UID_TEXT];
    uid_text(&preemptor->uid, uid);
    struct command *c = command_on(COMMAND_DELETE, victim, s->who, preemptor->order);
    for (int i = 0; i < 4; i++) c->condition.all[i] = mem_strdup(why[i]);
    c->done = victim_answered;
    c->data = s;
    recorder_event(s->recorder, victim, "Normal", "Preempted", "Preempted by pod %s on node %s",
                   uid, node);
    system_send(s->system, c);
}

/* Cancels a pod's nomination, for example because a more important pod takes the space. The pod is then scheduled from
 * scratch. */
static void pending_displace(struct scheduler *s, uint64_t order)
{
    struct uid uid = pod_uids_find(&s->uids, system_world(s->system), order);
    struct pending *p = queue_find(&s->queue, &uid);
    queue_leave(&s->queue, p);
    pending_unnominate(s, p);
    pending_regroup(s, p);
    pending_tell(s, p, NULL, NULL);
}

/* Evicts the chosen victims on this node, and returns the number of commands sent. A victim that is only nominated for
 * the node loses its nomination instead. */
static unsigned evict_victims(struct scheduler *s, const struct pending *preemptor, uint32_t index)
{
    const struct victims *v = &s->preemption.victims;
    /* Choosing the victims has sorted the residents. */
    const struct node_residents on = s->preemption.residents.nodes[index];
    istr node = s->placer.nodes.rows[index].name;
    struct resident *gone = mem_alloc((v->count + 1) * sizeof *gone);
    unsigned count = 0;
    for (uint32_t i = v->first; i < v->count; i++) {
        if (!v->goes[i] || on.at[i].state == RESIDENT_TERMINATING) continue;
        gone[count++] = on.at[i];
        if (on.at[i].state == RESIDENT_RUNNING) preemption_choose(&s->preemption, index, &on.at[i]);
    }
    for (unsigned i = 0; i < count; i++) {
        if (gone[i].state == RESIDENT_NOMINATED) {
            pending_displace(s, gone[i].order);
            continue;
        }
        struct object *victim = object_ref(object_of(s, gone[i].order));
        victim_evict(s, victim, preemptor, node);
        object_unref(victim);
    }
    mem_free(gone);
    return count;
}

/* --- preempting pods --- */

static bool pending_fits(struct scheduler *s, const struct pending *p)
{
    int64_t node = node_table_index(&s->placer.nodes, p->nominated);
    struct resident like = {
        .order = p->order, .pod = placer_view(&s->placer, p->ns, p->body), .start_s = NOT_STARTED};
    const struct node_row *row = &s->placer.nodes.rows[node];
    const struct pod_view *pod = pending_view(s, p);
    return fit_allowed(row, pod) && extended_covers(&row->extended_allocatable, &pod->extended) &&
           preemption_done(&s->preemption, (uint32_t)node, &like);
}

unsigned evict_for(struct scheduler *s, struct pending *p)
{
    struct pod_group *group = p->group;
    const struct pod_view *pod = pending_view(s, p);
    int64_t index = preemption_best(&s->preemption, pod);
    if (index < 0) return 0;
    group->tried = false; /* The next pod of the group may find another node. */
    mem_auto char *why = report_explain(s, group);
    istr node = s->placer.nodes.rows[index].name;
    unsigned sent = evict_victims(s, p, (uint32_t)index);
    queue_leave(&s->queue, p);
    pending_nominate(s, p, node);
    pending_regroup(s, p);
    if (pending_fits(s, p)) { /* Only other pods' nominations were in the way. */
        pod_bind(s, p, node);
    } else {
        if (!p->group->blocked) queue_block(&s->queue, p->group);
        devices_hold(s, p, node);
        pending_tell(s, p, node, why);
    }
    return sent + 1;
}

/* Returns whether the pod could run on the node if the holders of its claims were not there. */
static bool fits_in_place_of(struct scheduler *s, const struct pod_view *pod, uint32_t node,
                             struct object *const *holders)
{
    const struct node_table *t = &s->placer.nodes;
    const struct demands *d = topology_demands(&s->placer.topology, pod);
    struct node_row row = node_row_copy(&t->rows[node]);
    struct pod_volumes freed = *pod->volumes;
    struct pod_view then = *pod;
    freed.problem = NULL;
    then.volumes = &freed;
    for (uint32_t i = 0; i < freed.holder_count; i++)
        node_row_count(&row, pod_resident(s, holders[i]).pod, -1);
    bool fits = fit_allowed(&row, &then) && fit_room(&row, &then);
    extended_free(&row.extended_used);
    return fits && !(d && demands_obstacle(d, node));
}

/* Finds the pods that hold the pod's claims. Returns false unless they run on one node and have a lower priority. */
static bool find_holders(struct scheduler *s, const struct pod_view *pod, struct object **out)
{
    for (uint32_t i = 0; i < pod->volumes->holder_count; i++) {
        out[i] = object_of(s, pod->volumes->holders[i]);
        if (!out[i] || !out[i]->node || out[i]->node != out[0]->node ||
            pod_resident(s, out[i]).pod->priority >= pod->priority)
            return false;
    }
    return true;
}

unsigned evict_holders(struct scheduler *s, struct pending *p)
{
    const struct pod_view *pod = pending_view(s, p);
    struct object *holders[HOLDERS_MAX] = {0};
    uint32_t count = pod->volumes && pod->preempts ? pod->volumes->holder_count : 0;
    if (!count || !find_holders(s, pod, holders)) return 0;
    uint32_t node = (uint32_t)node_table_index(&s->placer.nodes, holders[0]->node);
    if (!fits_in_place_of(s, pod, node, holders)) return 0;
    unsigned sent = 0;
    for (uint32_t i = 0; i < count; i++) {
        struct resident like = pod_resident(s, holders[i]);
        struct resident *victim = residents_find(&s->preemption.residents, node, &like);
        if (victim->state != RESIDENT_RUNNING) continue;
        preemption_choose(&s->preemption, node, victim);
        object_ref(holders[i]);
        victim_evict(s, holders[i], p, holders[i]->node);
        object_unref(holders[i]);
        sent++;
    }
    return sent;
}

unsigned evict_again(struct scheduler *s, struct pending *p)
{
    if (p->devices) pending_find_devices(s, p);
    if (p->devices && p->devices->delay == DELAY_WRITE) {
        queue_block(&s->queue, p->group);
        return 0;
    }
    const struct pod_view *pod = pending_view(s, p);
    uint32_t index = (uint32_t)node_table_index(&s->placer.nodes, p->nominated);
    int64_t other = -1;
    if (pending_fits(s, p)) {
        pod_bind(s, p, p->nominated);
        return 1;
    }
    other =
        placer_best_again(&s->placer, pod, p->nominated, placer_view(&s->placer, p->ns, p->body));
    if (other >= 0) {
        pod_bind(s, p, s->placer.nodes.rows[other].name);
        return 1;
    }
    if (fit_allowed(&s->placer.nodes.rows[index], pod) &&
        preemption_is_in_progress(&s->preemption, index, pod->priority)) {
        devices_hold(s, p, p->nominated);
        queue_block(&s->queue, p->group);
        return 0;
    }
    pending_displace(s, p->order); /* Other pods took the space, or the node has changed. */
    return 1;
}
