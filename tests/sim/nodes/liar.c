/* In the profile `liar`, the first node runs its own pods like any other, but also sends well-formed, false reports
 * about the pods and Events of others. It reads the leader's state, so it knows every name and UID at once. The checker
 * in checks/node_rules.c fails the run if one of these reports changes anything. */
#include "nodes/kubelet.h"

/* Returns a random object of the kind, or NULL if there is none. */
static const struct object *liar_pick(struct sim *s, struct world *w, const struct kind *kind)
{
    const struct object *picked = NULL;
    uint64_t seen = 0;
    for (struct actor *a = world_first(w, kind, NULL); a; a = world_next(a, NULL))
        if (random_below(s, ++seen) == 0) picked = a->object;
    return picked;
}

static struct report *liar_report(struct kubelet *k, int type, const struct object *about)
{
    struct report *r = kubelet_report_new(k, type);
    struct remote_report *what = kubelet_report_content(r);
    what->ns = about->id->ns;
    what->name = mem_strdup(about->id->name);
    what->uid = about->id->uid;
    what->revision = random_below(k->sim, 2 * about->revision);
    return r;
}

/* A pod without a node may be bound to any node, also to the liar, while the report is on its way. */
static void liar_report_pod(struct kubelet *k, const struct object *pod)
{
    static const char *const statuses[] = {
        "{'phase':'Running','podIP':'192.0.2.66','podIPs':[{'ip':'192.0.2.66'}]}",
        "{'phase':'Failed','reason':'Evicted'}", "{'phase':'Succeeded'}"};
    if (!pod || pod->node == k->name) return;
    bool stops = random_chance(k->sim, pod->deleted_s ? 800 : 200);
    struct report *r =
        liar_report(k, stops ? NODE_MESSAGE_POD_STOPPED : NODE_MESSAGE_POD_STATUS, pod);
    if (!stops)
        kubelet_report_content(r)->status =
            sim_doc(statuses[pod->node ? random_below(k->sim, COUNT_OF(statuses)) : 0]);
    kubelet_send(k, r);
}

static void liar_report_event(struct kubelet *k, const struct object *event)
{
    if (!event) return;
    struct report *r = liar_report(k, NODE_MESSAGE_EVENT, event);
    mem_auto char *body = mem_printf(
        "{'count':2,'message':'false','metadata':{},'reason':'Lie','source':{'host':'%s'}}",
        k->name);
    kubelet_report_content(r)->body = sim_doc(body);
    kubelet_send(k, r);
}

static void liar_step(void *arg)
{
    struct kubelet *k = arg;
    struct sim *s = k->sim;
    if (s->faults_over) return;
    sim_after(s, NULL, random_between(s, 10 * MS, 300 * MS), liar_step, k);
    if (!k->at || !k->welcomed) return;
    struct world *w = k->at->core.world;
    if (random_chance(s, 800))
        liar_report_pod(k, liar_pick(s, w, kind_pod));
    else
        liar_report_event(k, liar_pick(s, w, kind_event));
}

void liar_start(struct kubelet *k)
{
    liar_step(k);
}
