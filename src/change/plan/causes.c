/* Finds the step and the field behind a consequence. The forks prove that the change as a whole causes it. Which part
 * does is inferred from the objects and the message, and counts as certain only if there is no other part. */
#include "change/plan/planner.h"

#include "kube/apply/difference.h"
#include "kube/manifest/noise.h"
#include "kube/references/references.h"

#include <ctype.h>

#define POLICIES                                                                                   \
    "validatingadmissionpolicies validatingadmissionpolicybindings mutatingadmissionpolicies "     \
    "mutatingadmissionpolicybindings "

/* The resources that can cause each symptom in another object, and the fields that can, most likely first. */
static const struct {
    const char *resources, *fields;
} suspects[SYMPTOM_REASON_COUNT] = {
    [SYMPTOM_CONFIG] = {.resources = "clustertrustbundles",
                        .fields =
                            "Ref.|secret|configMap|data|runAs|subPath|Probe|ports|TrustBundle"},
    [SYMPTOM_CLAIM] = {.resources = "storageclasses persistentvolumes persistentvolumeclaims nodes",
                       .fields = "torageClass|claimName|olume|accessModes|replicas"},
    [SYMPTOM_FULL] =
        {.resources = WORKLOADS "nodes limitranges",
         .fields = "requests|limits|default|replicas|priority|nodeSelector|ffinity|strategy"},
    [SYMPTOM_PLACEMENT] = {.resources = WORKLOADS "nodes runtimeclasses",
                           .fields =
                               "nodeSelector|ffinity|toleration|taints|opologySpread|hostPort|"
                               "hostNetwork|schedul|labels|replicas|strategy"},
    [SYMPTOM_PROBE] = {.resources = "nodes", .fields = "nodeName"},
    [SYMPTOM_PREEMPTED] = {.resources = WORKLOADS "nodes",
                           .fields = "priority|taints|requests|replicas"},
    [SYMPTOM_QUOTA] = {.resources = WORKLOADS "resourcequotas limitranges",
                       .fields = "hard|resources|default|replicas|strategy"},
    [SYMPTOM_REFUSED] = {.resources = POLICIES
                         "namespaces limitranges configmaps validatingwebhookconfigurations "
                         "mutatingwebhookconfigurations",
                         .fields =
                             "pod-security|securityContext|serviceAccount|ClassName|spec.limits|"
                             "resources|expression|host"},
    [SYMPTOM_NETWORK] = {.resources = WORKLOADS "networkpolicies namespaces",
                         .fields = "spec.ingress|spec.egress|policyTypes|podSelector|labels|ports"},
    [SYMPTOM_PERMISSIONS] = {.resources = "roles rolebindings clusterroles clusterrolebindings",
                             .fields = "rules|subjects|erviceAccount|labels"},
    [SYMPTOM_ENDPOINTS] = {.resources = "nodes",
                           .fields =
                               "spec.selector|template.metadata.labels|replicas|targetPort|ports"},
    [SYMPTOM_ROUTE] =
        {.resources = "referencegrants namespaces",
         .fields = "backend|targetPort|ports|parentRefs|listeners|hostname|selector|labels"},
    [SYMPTOM_ZERO] = {.resources = "", .fields = "replicas"},
    [SYMPTOM_PAUSED] = {.resources = "", .fields = "paused"},
    [SYMPTOM_REFERENCE] = {.resources = "", .fields = "Name|Ref|service|resources|served"},
    [SYMPTOM_EVICTION] = {.resources = "poddisruptionbudgets",
                          .fields = "vailable|replicas|selector|labels"},
    [SYMPTOM_DATA] = {.resources = "statefulsets", .fields = "Retention|replicas|properties"},
};

struct field_walk {
    struct planner *planner;
    struct changed_field **end;
    struct buf path;
};

/* A difference may be a whole list or map, but a line belongs to one value. */
static void causes_add_leaves(struct field_walk *w, struct mp before, struct mp after)
{
    size_t length = w->path.len;
    struct mp shape = after.type ? after : before;
    if (mp_same(before, after) ||
        field_is_noise(&(struct difference){buf_str(&w->path), before, after}))
        return;
    if ((shape.type != MP_MAP && shape.type != MP_ARRAY) || !shape.count ||
        (before.type && before.type != shape.type)) {
        struct changed_field *f = *w->end = arena_new_of(w->planner->memory, struct changed_field);
        *f = (struct changed_field){arena_text(w->planner->memory, buf_str(&w->path)), before,
                                    after, NULL};
        w->end = &f->next;
        return;
    }
    struct mp_iter old = mp_items(before), new = mp_items(after);
    for (unsigned i = 0; old.left || new.left; i++, w->path.len = length) {
        bool is_new = mp_iter_next(&new),
             is_old = (shape.type == MP_ARRAY || !is_new) && mp_iter_next(&old);
        if (shape.type == MP_ARRAY) {
            buf_printf(&w->path, "[%u]", i);
            causes_add_leaves(w, is_old ? old.value : (struct mp){0},
                              is_new ? new.value : (struct mp){0});
        } else if (is_new || !mp_get_str(after, old.key).type) {
            difference_put_key(&w->path, is_new ? new.key : old.key);
            causes_add_leaves(w, is_new ? mp_get_str(before, new.key) : old.value,
                              is_new ? new.value : (struct mp){0});
        }
    }
}

static void causes_see_difference(void *walk, const struct difference *d)
{
    struct field_walk *w = walk;
    buf_clear(&w->path);
    buf_append(&w->path, d->path.p, d->path.n);
    causes_add_leaves(w, d->before, d->after);
}

void causes_list_fields(struct planner *p, struct plan_step *s, struct mp before, struct mp after)
{
    struct field_walk w = {p, &s->fields, BUF_INIT};
    difference_each(s->key.kind->custom ? NULL : s->key.kind->versions[0].type, before, after,
                    causes_see_difference, &w);
    buf_free(&w.path);
}

/* Scores grow by SIGN for each independent sign, and by less for the rank of a field. */
enum { SIGN = 16 };

static int causes_score_field(const struct consequence *c, const struct changed_field *f)
{
    struct str path = str_of(f->path), last = {0}, word,
               value = mp_str(f->after.type ? f->after : f->before);
    int score = 0, rank = 2 * SIGN;
    for (struct str rest = str_of(suspects[c->reason].fields);
         !score && rest.n && str_split(&rest, '|', &word); rank--)
        if (memmem(path.p, path.n, word.p, word.n)) score = rank;
    for (struct str rest = path; text_next_word(&rest, "-_", &word);)
        if (!str_is(word, "type") && !isdigit((unsigned char)*word.p)) last = word;
    bool is_own_name = str_eq(value, c->subject.name) && !score;
    if (value.n > 1 && !is_own_name &&
        (text_names(c->message, value) || str_eq(value, c->named.name)))
        score += SIGN;
    return score + (text_names(c->message, last) ? SIGN : 0);
}

static bool object_keys_equal(struct object_key a, struct object_key b)
{
    return a.kind == b.kind && a.ns == b.ns && str_eq(a.name, b.name);
}

struct reference_search {
    struct object_key sought;
    bool found;
};

static void causes_see_reference(void *search, const struct named_reference *r)
{
    struct reference_search *s = search;
    s->found |= str_eq(r->name, s->sought.name) && !strcmp(r->resource, s->sought.kind->key);
}

static int causes_score_step(struct planner *p, const struct consequence *c,
                             const struct plan_step *s)
{
    bool is_near = !s->key.ns || s->key.ns == c->subject.ns || s->key.ns == c->named.ns,
         is_mentioned = text_names(c->message, s->key.name);
    struct reference_search search = {.sought = s->key};
    if (object_keys_equal(s->key, c->subject) || object_keys_equal(s->key, c->named))
        return 2 * SIGN;
    for (unsigned i = 0; i < c->affected_count; i++)
        if (object_keys_equal(s->key, c->affected[i])) return 2 * SIGN - 1;
    if (is_near && is_mentioned)
        references_each(c->subject.kind->key,
                        object_root(world_find(p->changed->world, c->subject)),
                        causes_see_reference, &search);
    if (search.found) return 3 * SIGN;
    if (!text_names(str_of(suspects[c->reason].resources), str_of(s->key.kind->resource))) return 0;
    return !is_near                     ? 1
           : kind_has_pods(s->key.kind) ? SIGN
           : is_mentioned               ? 3 * SIGN
                                        : 2 * SIGN - 2;
}

bool causes_find(struct planner *p, struct consequence *c)
{
    const struct plan_step *given = c->cause;
    struct plan_step *last = NULL;
    bool has_others = false;
    int best = 0;
    if (c->field) return true;
    plan_each_step(s, p) {
        if (given ? s != given : !s->has_effect) continue;
        has_others |= last && (!s->write || s->write != last->write);
        last = s;
    }
    plan_each_step(s, p) {
        if (given ? s != given : !s->has_effect) continue;
        int score = has_others ? causes_score_step(p, c, s) : 1,
            of_field = s->verb >= PLAN_DELETE ? 2 * SIGN : 0;
        const char *field = s->fields && !s->fields->next ? s->fields->path : NULL;
        for (const struct changed_field *f = s->fields; f && score; f = f->next) {
            int own = s->has_effect || f->after.type ? causes_score_field(c, f) : 0;
            if (own > of_field) field = f->path, of_field = own;
        }
        if (!score || score + of_field <= best) continue;
        best = score + of_field;
        c->cause = s;
        c->field = field;
    }
    return !has_others && c->cause && (!c->field || !c->cause->fields->next);
}
