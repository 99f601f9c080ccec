/* What connects a change with a trouble, and how much that weighs. A new kind of cause is a row here. */
#include "history/diagnosis/causes/clue.h"

#include "base/mem.h"

#define R(reason) (1u << TROUBLE_##reason)
#define FAILS     (R(CRASH) | R(PROBE) | R(MEMORY))
#define WAITS     (R(IMAGE) | R(CONFIG) | R(CLAIM))
#define NO_NODE   (R(FULL) | R(PLACEMENT))
#define NO_POD    (R(QUOTA) | R(REFUSED))
#define OF_PODS   (FAILS | WAITS | NO_NODE | NO_POD | R(PILE_UP))
#define ANY       (~0u)

#define CONFIGS  "configmaps secrets"
#define WEBHOOKS "mutatingwebhookconfigurations validatingwebhookconfigurations"
#define POLICIES                                                                                   \
    "validatingadmissionpolicies validatingadmissionpolicybindings mutatingadmissionpolicies "     \
    "mutatingadmissionpolicybindings"
#define CONTENTS  "data Data sealed"
#define PLACING   "nodeSelector affinity tolerations topologySpread .ports"
#define EXISTENCE "(created) (deleted)"

enum {
    PROOF = WEIGHT_PROOF,
    STRONG = WEIGHT_STRONG,
    FITS = WEIGHT_FITS,
    CONNECTED = WEIGHT_CONNECTED
};

/* The heaviest first. */
// clang-format off
static const struct connection connections[] = {
    {ANY, NULL, is_the_trouble, NULL, is_not_doubtful, PROOF + 9, true,
     "it began with this change"},
    {OF_PODS, NULL, is_used_and_named, "(deleted)", NULL, PROOF + 5, true,
     "the pods use it, and their failure names it"},
    {R(CONFIG), CONFIGS, is_used, CONTENTS " (created)", removed_named_key, PROOF + 5, true,
     "it took away the key that the pods miss"},
    {R(CLAIM) | R(WARNING), "storageclasses persistentvolumes", NULL, "(deleted)", is_class_of_claim, PROOF + 5, true,
     "the claim needs it"},
    {R(WARNING), NULL, is_named, "(deleted) spec.ports", NULL, PROOF + 5, true,
     "the warning names it"},
    {R(PREEMPTED), "priorityclasses", is_class_of_preemptor, NULL, gave_the_priority, PROOF + 4, true,
     "it gave its priority to the pods for which these were ended"},
    {R(ENDPOINTS), "services", is_subject, "(deleted) spec.selector spec.ports", came_just_before, PROOF + 4, false,
     "the endpoints followed this change"},
    {R(ENDPOINTS), "endpoints", is_own_endpoints, NULL, NULL, PROOF + 4, false,
     "it changed the endpoints themselves"},
    {ANY, "namespaces", is_own_namespace, "(deleted)", NULL, PROOF + 4, true,
     "all that was in it is deleted with it"},
    {R(ENDPOINTS), NULL, is_behind_service, "(deleted) spec.replicas", left_no_replicas, PROOF + 3, false,
     "its pods were the endpoints"},
    {WAITS | R(REFUSED), NULL, is_own, "template.spec", brought_what_is_named, PROOF + 2, false,
     "it brought in what the failure names"},
    {R(IMAGE), NULL, is_own, ".image", made_pods_that_never_worked, PROOF + 2, false,
     "it changed the image, and no pod has started since"},
    {R(PROBE), NULL, is_own, "Probe", made_pods_that_soon_failed, PROOF + 2, false,
     "it changed a probe, and the pods made from it are not ready"},
    {R(MEMORY), NULL, is_own, ".resources", lowered_memory, PROOF + 2, true,
     "it lowered the limit of the containers that are killed"},
    {R(PLACEMENT), NULL, is_own, PLACING, made_the_pods, PROOF + 2, false,
     "it changed where the pods may run"},
    {R(QUOTA), "resourcequotas", is_named, NULL, tightened_quota, PROOF + 1, true,
     "the refusal names this quota, and the change tightened it"},
    {R(REFUSED), "limitranges", NULL, "(created) spec", sets_limits, PROOF + 1, true,
     "the pods are refused for such limits, and none has come in since"},
    {R(REFUSED), "namespaces", is_own_namespace, "labels", sets_pod_security, PROOF + 1, true,
     "the pods are refused by the standard that it sets"},
    {R(REFUSED), WEBHOOKS, NULL, "(created) webhooks", has_named_webhook, PROOF + 1, true,
     "the refusal names its webhook, and no pod has come in since"},
    {R(REFUSED), POLICIES, is_named, "(created) spec", let_no_pod_in, PROOF + 1, true,
     "the refusal names it, and no pod has come in since"},
    {R(NODE), "nodes", is_own_node, NULL, struck_node, PROOF, true,
     "the pods ran on this node"},
    {R(PLACEMENT), "nodes", NULL, NULL, took_node_away, PROOF, true,
     "the pods could run on this node before, and not after"},
    {R(PREEMPTED), NULL, is_taker, NULL, NULL, PROOF, false,
     "the scheduler ended the pods to make room for its pods"},
    {R(FULL) | R(QUOTA), NULL, is_own, ".resources", asks_for_more, STRONG + 9, false,
     "its pods ask for more of what is short"},
    {R(FULL), "nodes", NULL, NULL, took_own_node_away, STRONG + 7, false,
     "such pods ran on this node before, and cannot after"},
    {R(FULL) | R(QUOTA), NULL, is_taker, NULL, took_what_lacks, STRONG + 5, false,
     "its pods took at least as much as is lacking"},
    {R(PILE_UP), NULL, is_own, "schedule concurrencyPolicy", NULL, STRONG + 5, false,
     "it changed when Jobs start"},
    {R(CRASH) | R(PROBE), CONFIGS, is_used, CONTENTS, changed_named_key, STRONG + 4, false,
     "it changed a key that the failing container or its probe names"},
    {FAILS | R(PILE_UP), NULL, is_own, ".image .command .args", made_pods_that_never_worked, STRONG + 2, false,
     "it changed what the containers run, and no pod has worked since"},
    {R(CLAIM), "persistentvolumeclaims", is_used, "(created) spec", NULL, STRONG, false,
     "the pods wait for this claim"},
    {R(MEMORY) | R(FULL) | R(QUOTA), "limitranges", NULL, "(created) spec", sets_limits, STRONG, false,
     "the pods got their resources from it"},
    {R(FULL), "nodes", NULL, NULL, took_node_away, FITS + 15, false,
     "the pods could run on this node before, and not after"},
    {FAILS | R(PILE_UP) | R(IMAGE), CONFIGS, is_used, CONTENTS, changed_what_pods_read, FITS + 10, false,
     "the pods read what it changed, and failed after that"},
    {OF_PODS, NULL, is_own, "template.spec", made_pods_that_never_worked, FITS + 10, false,
     "no pod has worked since this change of the template"},
    {NO_NODE | R(QUOTA), NULL, is_own, "(created) spec.replicas parallelism", added_replicas, FITS + 8, false,
     "it asked for the pods that find no room"},
    {FAILS | R(PILE_UP), NULL, is_own, "emplate", made_pods_that_never_worked, FITS + 5, false,
     "no pod has worked since this change of the template"},
    {OF_PODS, NULL, is_own, "(created)", made_pods_that_never_worked, FITS + 3, false,
     "none of its pods has ever worked"},
    {R(WARNING), NULL, is_subject, "(created) spec", came_just_before, FITS + 3, false,
     "the warning followed at once"},
    {R(ENDPOINTS), NULL, is_behind_service, "(deleted) labels template", ended_pods_alone, FITS + 2, false,
     "it took away pods that were endpoints"},

    {ANY, NULL, is_the_trouble, NULL, NULL, CONNECTED + 29, true,
     "it began with this change, but nothing shows that it does harm"},
    {R(UNSEEN), "secrets", is_backend_secret, CONTENTS " " EXISTENCE, NULL, CONNECTED + 25, false,
     "it holds the certificate"},
    {FAILS | R(UNSEEN), "networkpolicies", NULL, NULL, cut_a_connection, CONNECTED + 24, false,
     "it keeps these pods from others that they could reach"},
    {R(PREEMPTED), "priorityclasses", is_class_of_preemptor, NULL, NULL, CONNECTED + 22, false,
     "the pods for which these were ended have this class"},
    {OF_PODS | R(UNSEEN), NULL, is_used, CONTENTS " spec " EXISTENCE, is_in_use, CONNECTED + 20, false,
     "the pods use it"},
    {NO_POD, "resourcequotas " POLICIES, is_named, "(created) spec", NULL, CONNECTED + 20, false,
     "the refusal names it"},
    {OF_PODS | R(UNSEEN), NULL, is_own, "emplate", NULL, CONNECTED + 15, false,
     "it changed the template of the pods"},
    {R(UNSEEN), NULL, is_subject, "spec rules subjects (deleted) " CONTENTS, NULL, CONNECTED + 12, false,
     "it changed the object itself"},
    {R(FULL) | R(QUOTA), NULL, is_taker, NULL, NULL, CONNECTED + 10, false,
     "its pods took some of what is short"},
    {NO_NODE | R(QUOTA), "horizontalpodautoscalers", NULL, "(created) spec", scales_workload, CONNECTED + 10, false,
     "it sets the number of these pods"},
    {FAILS | R(UNSEEN), "networkpolicies", NULL, "spec " EXISTENCE, selects_pods, CONNECTED + 5, false,
     "it selects these pods"},
    {R(ENDPOINTS), NULL, is_behind_service, "(deleted) template", came_just_before, CONNECTED, false,
     "its pods were endpoints"},
};
// clang-format on

static bool clue_load(struct clue *clue)
{
    if (!clue->change) clue->change = history_change(clue->scene, clue->of, clue->event->revision);
    if (clue->change) clue->then = history_at(clue->scene, clue->of, clue->trouble->onset.revision);
    return clue->change;
}

static bool holds(const struct connection *c, struct clue *clue)
{
    bool recent = clue->event->time_ms >= clue->trouble->onset.ms - BEFORE_TROUBLE_MS;
    if (!(c->reasons >> clue->trouble->reason & 1) || (!recent && !c->lasting)) return false;
    if (c->kinds && !text_names(str_of(c->kinds), str_of(clue->of->kind->resource))) return false;
    if ((c->concerns && !c->concerns(clue)) || !clue_load(clue)) return false;
    if (c->fields && (!change_touches(clue->scene, clue->change, c->fields) ||
                      !change_lasts(clue->change, c->fields, clue->then)))
        return false;
    return !c->harms || c->harms(clue);
}

const struct connection *connection_of(struct clue *clue)
{
    for (size_t i = 0; i < COUNT_OF(connections); i++) {
        clue->size = 0;
        if (holds(&connections[i], clue)) return &connections[i];
    }
    return NULL;
}

/* --- what concerns a trouble --- */

static bool is_beside(const struct clue *clue)
{
    return !clue->of->ns.n || str_eq(clue->of->ns, clue->trouble->subject->ns);
}

bool is_the_trouble(struct clue *clue)
{
    return clue->trouble->made_by && clue->trouble->made_by->event == clue->event;
}

bool is_subject(struct clue *clue)
{
    return clue->of == clue->trouble->subject;
}

bool is_own(struct clue *clue)
{
    return clue->of == clue->in->workload ||
           (clue->of == clue->trouble->source && clue->of->kind == kind_pod);
}

bool is_used(struct clue *clue)
{
    return is_beside(clue) &&
           pod_uses(clue->in->pod, clue->in->pod_name, clue->of->kind, clue->of->name);
}

bool is_named(struct clue *clue)
{
    return is_beside(clue) && clue->of != clue->trouble->subject &&
           !kind_is_workload(clue->of->kind) && text_names(clue->trouble->message, clue->of->name);
}

bool is_used_and_named(struct clue *clue)
{
    return is_used(clue) &&
           (is_named(clue) ||
            (clue->trouble->reason == TROUBLE_IMAGE &&
             value_names(mp_path(clue->in->pod, "spec.imagePullSecrets"), clue->of->name)));
}

bool is_own_node(struct clue *clue)
{
    return clue->trouble->pod && str_eq(istr_str(clue->trouble->pod->node), clue->of->name);
}

bool is_own_namespace(struct clue *clue)
{
    return str_eq(clue->of->name, clue->trouble->subject->ns);
}

bool is_taker(struct clue *clue)
{
    for (unsigned i = 0; i < clue->in->taker_count; i++)
        if (clue->in->takers[i].change->event == clue->event) return true;
    return false;
}

bool is_class_of_preemptor(struct clue *clue)
{
    return str_eq(mp_str(object_field(clue->in->preemptor, "spec.priorityClassName")),
                  clue->of->name);
}

/* A workload whose pods were endpoints, or one of these pods. */
bool is_behind_service(struct clue *clue)
{
    if (!is_beside(clue) || (clue->of->kind != kind_pod && !kind_is_workload(clue->of->kind)))
        return false;
    return trouble_affects(clue->trouble, history_top_owner(clue->scene, clue->of));
}

bool is_own_endpoints(struct clue *clue)
{
    return clue->trouble->sign == clue->event;
}

bool is_backend_secret(struct clue *clue)
{
    const struct trouble *t = clue->trouble;
    return t->subject->kind == kind_ingress && is_beside(clue) &&
           value_names(history_field(clue->scene, t->subject, t->onset.revision, "spec.tls"),
                       clue->of->name);
}
