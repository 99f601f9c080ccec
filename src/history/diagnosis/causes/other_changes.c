/* Could a change of something other than the workload do the harm: of its configuration, of a rule for pods, of a
 * node or of a policy? */
#include "base/mem.h"
#include "history/diagnosis/causes/clue.h"
#include "kube/selector/taints.h"
#include "proto/scalar/quantity.h"

/* --- ConfigMaps and Secrets --- */

typedef bool key_test(struct clue *clue, struct str key);

/* A key that is new was needed by nobody. */
static bool some_changed_key(struct clue *clue, key_test *test)
{
    static const char *const fields[] = {"data", "binaryData"};
    const struct object *was = clue->change->before;
    if (!was && clue->change > clue->of->changes)
        was = clue->change[-1].before; /* deleted and made again */
    struct mp before = object_contents(clue->scene, was),
              after = object_contents(clue->scene, clue->change->after);
    for (int i = 0; i < 2; i++)
        for (struct mp_iter it = mp_items(mp_get(before, fields[i])); mp_iter_next(&it);)
            if (!mp_same(it.value, mp_get_str(mp_get(after, fields[i]), it.key)) &&
                test(clue, it.key))
                return true;
    return false;
}

static bool is_missed(struct clue *clue, struct str key)
{
    return text_names(clue->trouble->message, key) &&
           mp_get_str(mp_get(object_contents(clue->scene, clue->then), "data"), key).type == MP_END;
}

bool removed_named_key(struct clue *clue)
{
    return some_changed_key(clue, is_missed);
}

/* Does this part of a pod refer to the object, and take the key? */
static bool takes_key(const struct clue *clue, struct mp part, struct str key)
{
    static const char *const references[2][4] = {{"configMap", "configMapRef", "configMapKeyRef"},
                                                 {"secret", "secretRef", "secretKeyRef"}};
    for (const char *const *field = references[clue->of->kind == kind_secret]; *field; field++) {
        struct mp ref = mp_get(part, *field), items = mp_get(ref, "items"),
                  one = mp_get(ref, "key");
        if ((str_eq(mp_str(mp_get(ref, "name")), clue->of->name) ||
             str_eq(mp_str(mp_get(ref, "secretName")), clue->of->name)) &&
            (one.type == MP_STR ? str_eq(one.s, key)
                                : items.type != MP_ARRAY || value_names(items, key)))
            return true;
    }
    for (struct mp_iter it = mp_items(part); mp_iter_next(&it);)
        if (takes_key(clue, it.value, key)) return true;
    return false;
}

/* Files follow their source. Variables are read only when a container starts. */
static bool is_read(struct clue *clue, struct str key)
{
    struct mp spec = mp_get(clue->in->pod, "spec");
    if (clue->trouble->reason == TROUBLE_IMAGE)
        return value_names(mp_get(spec, "imagePullSecrets"), clue->of->name);
    return takes_key(clue, mp_get(spec, "volumes"), key) ||
           (made_the_pods(clue) && takes_key(clue, spec, key));
}

static bool container_names_key(struct clue *clue, struct str key)
{
    static const char *const places[] = {"command", "args", "readinessProbe", "livenessProbe",
                                         "startupProbe"};
    for (struct mp_iter it = mp_items(mp_path(clue->in->pod, "spec.containers"));
         mp_iter_next(&it);)
        for (size_t i = 0; i < COUNT_OF(places); i++)
            if (value_names(mp_get(it.value, places[i]), key)) return true;
    return text_names(clue->trouble->message, key);
}

static bool is_read_and_named(struct clue *clue, struct str key)
{
    return is_read(clue, key) && container_names_key(clue, key);
}

static bool no_pod_worked_with_it(struct clue *clue)
{
    return !clue_pod_worked(clue, clue_working_ms(clue), clue->trouble->onset);
}

bool changed_named_key(struct clue *clue)
{
    return some_changed_key(clue, is_read_and_named) && no_pod_worked_with_it(clue);
}

/* Containers that say which keys they read do not fail for others. */
bool changed_what_pods_read(struct clue *clue)
{
    for (struct mp_iter it =
             mp_items(mp_get(object_contents(clue->scene, clue->change->before), "data"));
         mp_iter_next(&it);)
        if (container_names_key(clue, it.key)) return false;
    return some_changed_key(clue, is_read) && no_pod_worked_with_it(clue);
}

/* --- what refuses pods --- */

static int64_t hard_limit(const struct object *quota, struct str resource)
{
    int64_t milli = INT64_MAX;
    struct mp value = mp_get_str(object_field(quota, "spec.hard"), resource);
    if (value.type == MP_STR) quantity_milli(value.s, &milli);
    return milli;
}

bool tightened_quota(struct clue *clue)
{
    const struct object_change *c = clue->change;
    for (struct mp_iter it = mp_items(object_field(c->after, "spec.hard")); mp_iter_next(&it);) {
        int64_t before = hard_limit(c->before, it.key);
        if (text_names(clue->trouble->message, it.key) && hard_limit(c->after, it.key) < before &&
            hard_limit(clue->then, it.key) < before)
            return !clue_is_setup(c, clue->in) &&
                   (clue->event->time_ms >= clue->trouble->onset.ms - BEFORE_TROUBLE_MS ||
                    let_no_pod_in(clue));
    }
    return false;
}

bool let_no_pod_in(struct clue *clue)
{
    return !clue_is_setup(clue->change, clue->in) &&
           !clue_pod_worked(clue, -1, clue->trouble->onset);
}

bool has_named_webhook(struct clue *clue)
{
    for (struct mp_iter it = mp_items(object_field(clue->change->after, "webhooks"));
         mp_iter_next(&it);)
        if (text_names(clue->trouble->message, mp_str(mp_get(it.value, "name"))))
            return let_no_pod_in(clue);
    return false;
}

bool sets_limits(struct clue *clue)
{
    struct str message = clue->trouble->message;
    if (clue->trouble->reason == TROUBLE_REFUSED)
        return (text_has(message, "usage per") || text_has(message, "ratio per") ||
                text_has(message, "must be less than or equal to")) &&
               let_no_pod_in(clue);
    struct str given = mp_str(
        mp_get(mp_path(clue->in->pod, "metadata.annotations"), "kubernetes.io/limit-ranger"));
    if (clue_is_setup(clue->change, clue->in)) return false;
    if (clue->trouble->reason == TROUBLE_QUOTA)
        return !inquiry_demand(clue->in, clue->in->pod) && !text_has(message, "failed quota") &&
               let_no_pod_in(clue);
    return made_the_pods(clue) &&
           text_has(given, clue->trouble->reason == TROUBLE_MEMORY ? "memory" : "request");
}

bool sets_pod_security(struct clue *clue)
{
    static const char *const labels[] = {"pod-security.kubernetes.io/enforce",
                                         "pod-security.kubernetes.io/enforce-version"};
    bool changed = false;
    for (int i = 0; i < 2; i++)
        changed |=
            !mp_same(mp_get(object_field(clue->change->before, "metadata.labels"), labels[i]),
                     mp_get(object_field(clue->change->after, "metadata.labels"), labels[i]));
    return changed && text_has(clue->trouble->message, "violates PodSecurity") &&
           let_no_pod_in(clue);
}

bool is_class_of_claim(struct clue *clue)
{
    const char *field = clue->of->kind == kind_pv ? "spec.volumeName" : "spec.storageClassName";
    scene_each(claim, clue->scene, kind_pvc, clue->trouble->subject->ns)
    {
        if ((claim == clue->trouble->subject ||
             pod_uses(clue->in->pod, clue->in->pod_name, kind_pvc, claim->name)) &&
            str_eq(mp_str(history_field(clue->scene, claim, clue->trouble->onset.revision, field)),
                   clue->of->name))
            return true;
    }
    return false;
}

/* --- nodes --- */

bool took_node_away(struct clue *clue)
{
    return node_accepts(clue->change->before, clue->in->pod) &&
           !node_accepts(clue->change->after, clue->in->pod) &&
           !node_accepts(clue->then, clue->in->pod);
}

bool took_own_node_away(struct clue *clue)
{
    if (!took_node_away(clue)) return false;
    scene_each(h, clue->scene, kind_pod, clue->trouble->subject->ns)
    {
        if (history_top_owner(clue->scene, h) != clue->in->workload) continue;
        const struct object *pod = history_at(clue->scene, h, clue->event->revision);
        if (pod && str_eq(istr_str(pod->node), clue->of->name)) return true;
    }
    return false;
}

static bool evicts(const struct object *node, struct mp pod)
{
    for (struct mp_iter it = mp_items(object_field(node, "spec.taints")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "effect"), "NoExecute") &&
            !taints_tolerated(mp_path(pod, "spec.tolerations"), it.value))
            return true;
    return false;
}

static bool is_bad_for(const struct object *node, struct mp pod)
{
    return !node_is_ready(node) || evicts(node, pod);
}

bool struck_node(struct clue *clue)
{
    return clue->change->before && !is_bad_for(clue->change->before, clue->in->pod) &&
           is_bad_for(clue->change->after, clue->in->pod) &&
           (is_bad_for(clue->then, clue->in->pod) || came_just_before(clue));
}

/* --- other workloads --- */

/* Who was there first is to blame only if the workload never had room beside it, and is somebody else's. */
static bool was_there_first(struct clue *clue)
{
    struct inquiry *in = clue->in;
    if (!clue_is_setup(clue->change, in)) return false;
    const struct object *own = history_at(in->scene, in->workload, clue->trouble->onset.revision);
    const struct object_change *made =
        history_change(in->scene, in->workload, own->id->created_revision);
    return (made && str_eq(made->event->txn.user, clue->event->txn.user)) ||
           clue_pod_worked(clue, 0, clue->trouble->onset);
}

/* Of many who each took a little, the last or the largest is no more to blame than the others. */
bool took_what_lacks(struct clue *clue)
{
    int64_t others = 0;
    for (const struct taker *k = clue->in->takers; k < clue->in->takers + clue->in->taker_count;
         k++)
        if (k->change == clue->change)
            clue->size = k->size;
        else if (k->size > others && !clue_is_setup(k->change, clue->in))
            others = k->size;
    return clue->size >= clue->in->lacking && clue->size / 2 >= others && !was_there_first(clue);
}

/* The class became the default, or came after the workload that names it. */
bool gave_the_priority(struct clue *clue)
{
    const struct object_change *taker = clue->in->taker_count ? clue->in->takers[0].change : NULL;
    if (!clue->change->after ||
        !change_touches(clue->scene, clue->change, "(created) globalDefault"))
        return false;
    bool is_new_default = mp_bool(object_field(clue->change->after, "globalDefault"), false) &&
                          clue->event->time_ms >= clue->trouble->onset.ms - BEFORE_TROUBLE_MS &&
                          !clue_is_setup(clue->change, clue->in);
    if (!taker) return is_new_default;
    bool named =
        taker->of->kind == kind_pod ||
        mp_path(object_pod_template(taker->after), "spec.priorityClassName").type == MP_STR;
    return named ? clue->event->revision > taker->event->revision : is_new_default;
}

bool scales_workload(struct clue *clue)
{
    struct mp target = object_field(clue->change->after, "spec.scaleTargetRef");
    return clue->in->workload && mp_is(mp_get(target, "kind"), clue->in->workload->kind->kind) &&
           str_eq(mp_str(mp_get(target, "name")), clue->in->workload->name);
}

/* --- NetworkPolicies --- */

bool selects_pods(struct clue *clue)
{
    struct mp labels = mp_path(clue->in->pod, "metadata.labels");
    return clue->in->workload && !clue_is_setup(clue->change, clue->in) &&
           (labels_match(object_field(clue->change->before, "spec.podSelector"), labels) ||
            labels_match(object_field(clue->change->after, "spec.podSelector"), labels));
}

bool cut_a_connection(struct clue *clue)
{
    struct sample others[SAMPLES_MAX];
    uint64_t revision = clue->event->revision;
    struct str ns = clue->of->ns;
    size_t count = clue->in->workload && !clue_is_setup(clue->change, clue->in)
                       ? scene_samples(clue->scene, ns, revision, others)
                       : 0;
    for (const struct sample *o = others; o < others + count; o++)
        if (o->workload != clue->in->workload &&
            network_allows(clue->scene, ns, clue->in->pod, o->pod, revision - 1) &&
            !network_allows(clue->scene, ns, clue->in->pod, o->pod, revision) &&
            !network_allows(clue->scene, ns, clue->in->pod, o->pod, clue->trouble->onset.revision))
            return true;
    return false;
}
