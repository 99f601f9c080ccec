/* Finds the pods that admission control would treat differently after the undo. */
#include "change/stale/search.h"
#include "kube/selector/selector.h"
#include "proto/schema/kind_holds.h"

#define WEBHOOKS "mutatingwebhookconfigurations.admissionregistration.k8s.io"
#define POLICIES "mutatingadmissionpolicies.admissionregistration.k8s.io"
#define BINDINGS "mutatingadmissionpolicybindings.admissionregistration.k8s.io"

/* A webhook configuration or policy binding that exists before or after the undo. */
struct stale_mutator {
    const struct kind *kind;
    struct str name;
    struct stale_mutator *next;
};

/* ---- The built-in plugins */

/* A pod gets these fields from an object that it names, unless its template has the field `unless`. */
static const struct {
    const struct kind *const *kind;
    const char *field, *unless;
} inherited_fields[] = {
    {.kind = &kind_serviceaccount, .field = "imagePullSecrets", .unless = "spec.imagePullSecrets"},
    {.kind = &kind_serviceaccount,
     .field = "automountServiceAccountToken",
     .unless = "spec.automountServiceAccountToken"},
    {.kind = &kind_priorityclass, .field = "value"},
    {.kind = &kind_priorityclass, .field = "preemptionPolicy"},
    {.kind = &kind_priorityclass, .field = "globalDefault", .unless = "spec.priorityClassName"},
    {.kind = &kind_runtimeclass, .field = "handler"},
    {.kind = &kind_runtimeclass, .field = "overhead"},
    {.kind = &kind_runtimeclass, .field = "scheduling"},
};

static void check_inherited(void *candidate, const struct named_reference *r)
{
    struct candidate *c = candidate;
    const struct kind *kind = kind_borrow(str_of(r->resource));
    const struct undo_step *step = stale_step(c->search, kind, c->ns, r->name);
    if (!step || !step_precedes_creation(step, c->object)) return;
    for (size_t i = 0; i < COUNT_OF(inherited_fields); i++) {
        const char *field = inherited_fields[i].field, *unless = inherited_fields[i].unless;
        if (*inherited_fields[i].kind != kind || !step_changes(step, field) ||
            (unless && mp_path(c->template, unless).type != MP_END))
            continue;
        mem_auto char *text = mem_printf("was admitted with the undone %s of", field);
        candidate_blame(c, step, text, "");
    }
}

static struct mp container_defaults(struct mp range, const char *field)
{
    mp_path_each(it, range, "spec.limits")
        if (mp_is(mp_get(it.value, "type"), "Container")) return mp_get(it.value, field);
    return (struct mp){0};
}

/* `own` are the resources in the template, and `got` are those in the pod. */
static bool has_undone_default(const struct undo_step *step, struct mp own, struct mp got,
                               bool of_limits)
{
    const char *field = of_limits ? "default" : "defaultRequest",
               *part = of_limits ? "limits" : "requests";
    const struct mp now = container_defaults(step->now, field),
                    wanted = container_defaults(step->wanted, field);
    for (int side = 0; side < 2; side++)
        mp_each(it, side ? wanted : now) {
            struct mp good = mp_get_str(wanted, it.key);
            /* A container's own limit is also the default of its request. */
            bool is_own = mp_get_str(mp_get(own, part), it.key).type != MP_END ||
                          mp_get_str(mp_get(own, "limits"), it.key).type != MP_END;
            if (!is_own && !values_same(mp_get_str(now, it.key), good) &&
                !values_same(mp_get_str(mp_get(got, part), it.key), good))
                return true;
        }
    return false;
}

static void check_limit_range(struct candidate *c, const struct undo_step *step,
                              const char *containers)
{
    bool got_defaults =
        mp_get(mp_path(c->object, "metadata.annotations"), "kubernetes.io/limit-ranger").type !=
        MP_END;
    if (!str_is(c->ns, step->ns) || (!got_defaults && c->template.type == MP_END)) return;
    mp_path_each(container, c->object, containers) {
        struct mp got = mp_get(container.value, "resources"),
                  own = c->template.type == MP_END ? c->template : got;
        mp_path_each(it, c->template, containers)
            if (values_same(mp_get(it.value, "name"), mp_get(container.value, "name")))
                own = mp_get(it.value, "resources");
        if (has_undone_default(step, own, got, true) || has_undone_default(step, own, got, false))
            candidate_blame(c, step,
                            got_defaults ? "got its resources from" : "lacks the defaults of", "");
    }
}

/* ---- What webhooks and policies have done to a pod */

/* Returns whether the cluster itself adds this toleration, volume or mount. */
static bool is_usual_element(struct mp element)
{
    return str_starts(stale_text(element, "key"), "node.kubernetes.io/") ||
           str_starts(stale_text(element, "name"), "kube-api-access") ||
           mp_get(element, "persistentVolumeClaim").type == MP_MAP ||
           mp_is(mp_get(element, "name"), "JOB_COMPLETION_INDEX");
}

/* Returns whether the cluster itself can make this difference between a template and its pods. */
static bool is_usual_difference(const struct difference *d)
{
    static const char *const usual[] = {
        "spec.nodeName",       "spec.priority",           "spec.preemptionPolicy",
        "spec.serviceAccount", "spec.enableServiceLinks", "spec.hostname",
        "spec.subdomain",      "spec.imagePullSecrets",   "spec.overhead"};
    for (size_t i = 0; i < COUNT_OF(usual); i++)
        if (str_starts(d->path, usual[i])) return true;
    /* A DaemonSet pins each pod to its node. */
    if (str_starts(d->path, "spec.affinity") && value_mentions(d->after, STR("metadata.name")))
        return true;
    if (d->after.type == MP_ARRAY &&
        (d->before.type == MP_END || str_is(d->path, "spec.tolerations"))) {
        size_t others = 0;
        mp_each(it, d->after) others += !is_usual_element(it.value);
        return others <= d->before.count;
    }
    mem_auto char *path = mem_strndup(d->path.p, d->path.n);
    return d->before.type == MP_END &&
           (str_starts(d->path, "metadata") || strstr(path, ".resources.requests") ||
            is_usual_element(d->after));
}

/* Returns whether the policy's expressions have one of the value's strings as a literal. */
static bool policy_quotes(struct mp policy, struct mp value)
{
    for (const char *quote = "'\""; value.type == MP_STR && value.s.n && *quote; quote++) {
        mem_auto char *literal = mem_printf("%c%.*s%c", *quote, STR_ARGS(value.s), *quote);
        if (value_contains(policy, str_of(literal))) return true;
    }
    mp_each(it, value)
        if (!is_usual_element(it.value) && policy_quotes(policy, it.value)) return true;
    return false;
}

/* Returns the last field of a path, without the keys of lists and maps. */
static struct str last_field_of(struct str path)
{
    struct str field = {0};
    for (struct str part, word; str_split(&path, '[', &part); str_split(&path, ']', &part))
        while (str_split(&part, '.', &word))
            if (word.n) field = word;
    return field;
}

struct mutation_trace {
    struct mp policy; /* If this is set, the difference must be in a field that it names. */
    const struct undo_step
        *input; /* If this is set, the difference must have a text that it removes. */
    struct buf text;
};

static void note_mutation(void *ctx, const struct difference *d)
{
    struct mutation_trace *t = ctx;
    if (t->text.len ||
        (t->policy.type != MP_END && !value_contains(t->policy, last_field_of(d->path))))
        return;
    if (is_usual_difference(d) && !policy_quotes(t->policy, d->after)) return;
    if (!t->input || step_left_text_in(t->input, d->after))
        buf_printf(&t->text, ", and differs from its template in %.*s", STR_ARGS(d->path));
}

static void blame_if_mutated(struct candidate *c, const struct undo_step *step,
                             struct mutation_trace t)
{
    buf_auto struct buf bare = BUF_INIT;
    struct mp metadata = mp_get(c->object, "metadata");
    if (c->cause || c->template.type == MP_END) return;
    record_write(&bare, RECORD(FIELD_MAP("metadata", FIELD_COPY("labels", metadata),
                                         FIELD_COPY("annotations", metadata)),
                               FIELD_COPY("spec", c->object)));
    difference_each(kind_pod->versions[0].type, c->template, mp_read_buf(&bare), note_mutation, &t);
    if (t.text.len) candidate_blame(c, step, "was admitted after the change of", t.text.data);
    buf_free(&t.text);
}

/* A webhook can read anything, so a change of its likely inputs counts only if the new text is in the pod. */
static void check_webhook_input(struct candidate *c, const struct undo_step *step)
{
    if (step && step_precedes_creation(step, c->object))
        blame_if_mutated(c, step, (struct mutation_trace){.input = step});
}

/* ---- What they would do, before and after the undo */

struct treatment {
    struct candidate *candidate;
    bool is_undone;
    const struct undo_step *step; /* The first step that changes one of the inputs. */
    struct buf inputs; /* All that decides the mutation. It is empty if the pod is not selected. */
    struct mp policy;
    bool is_targeted; /* The pod is selected by a label, so it is meant to be mutated. */
};

static struct mp treatment_read(struct treatment *t, const struct kind *kind, struct str ns,
                                struct str name)
{
    struct candidate *c = t->candidate;
    const struct undo_step *step = stale_step(c->search, kind, ns, name);
    if (!step) return stale_get(c->search, kind, ns, name);
    if (!step_precedes_creation(step, c->object)) return step->wanted;
    if (!t->step) t->step = step;
    return t->is_undone ? step->wanted : step->now;
}

static bool labels_match(struct treatment *t, struct mp label_selector, struct mp object)
{
    struct selector *selector = NULL;
    if (label_selector.type != MP_MAP || object.type != MP_MAP) return true;
    if (selector_from_doc(label_selector, &selector, NULL)) return false;
    bool matches = selector_matches(selector, mp_path(object, "metadata.labels"));
    t->is_targeted |= matches && !selector_matches(selector, (struct mp){0});
    selector_free(selector);
    return matches;
}

static bool treatment_selects(struct treatment *t, struct mp match, const char *rules)
{
    const struct candidate *c = t->candidate;
    bool has_pods = !rules;
    mp_each(it, rules ? mp_get(match, rules) : (struct mp){0}) {
        struct mp resources = mp_get(it.value, "resources");
        has_pods |= value_mentions(resources, STR("pods")) || value_mentions(resources, STR("*")) ||
                    value_mentions(resources, STR("*/*"));
    }
    return has_pods && labels_match(t, mp_get(match, "objectSelector"), c->object) &&
           labels_match(t, mp_get(match, "namespaceSelector"),
                        treatment_read(t, kind_namespace, c->ns, c->ns));
}

static void treat_by_binding(struct treatment *t, struct mp binding)
{
    const struct candidate *c = t->candidate;
    const struct kind_version *version = NULL;
    struct mp policy = mp_get(
        treatment_read(t, kind_by_key(STR(POLICIES)), c->ns, stale_text(binding, "policyName")),
        "spec");
    struct str ns = stale_text(binding, "paramRef.namespace");
    const struct kind *kind = kind_by_gvk(stale_text(policy, "paramKind.apiVersion"),
                                          stale_text(policy, "paramKind.kind"), &version);
    struct mp params =
        treatment_read(t, kind, ns.n ? ns : c->ns, stale_text(binding, "paramRef.name"));
    if (!treatment_selects(t, mp_get(policy, "matchConstraints"), "resourceRules") ||
        !treatment_selects(t, mp_get(binding, "matchResources"), NULL))
        return;
    t->policy = policy;
    record_write(&t->inputs,
                 RECORD(FIELD_COPY("mutations", policy), FIELD_COPY("variables", policy),
                        FIELD_COPY("matchConditions", policy), FIELD_COPY("paramRef", binding),
                        FIELD_COPY("data", params)));
    struct mp home = mp_get(treatment_read(t, kind_namespace, c->ns, c->ns), "metadata");
    for (int i = 0; i < 2 && value_contains(policy, STR("namespaceObject")); i++)
        mp_path_each(it, home, i ? "annotations" : "labels")
            if (value_contains(policy, it.key)) mp_put(&t->inputs, it.value);
}

static struct treatment treatment_of(struct candidate *c, const struct stale_mutator *m,
                                     bool is_undone)
{
    struct treatment t = {.candidate = c, .is_undone = is_undone};
    struct mp mutator = treatment_read(&t, m->kind, c->ns, m->name);
    if (mp_get(mutator, "spec").type == MP_MAP) treat_by_binding(&t, mp_get(mutator, "spec"));
    mp_path_each(it, mutator, "webhooks")
        if (treatment_selects(&t, it.value, "rules"))
            record_write(&t.inputs, RECORD(FIELD_COPY("clientConfig", it.value),
                                           FIELD_COPY("matchConditions", it.value)));
    return t;
}

/* A pod does not record who mutated it, so any difference from its template counts that this mutator can have made. A
 * mutation that the pod has missed leaves no trace at all. */
static void check_mutator(struct candidate *c, const struct stale_mutator *m)
{
    struct treatment now = treatment_of(c, m, false), undone = treatment_of(c, m, true);
    buf_auto struct buf before = now.inputs, after = undone.inputs;
    const struct undo_step *step = now.step ? now.step : undone.step;
    if (!step || str_eq(buf_str(&before), buf_str(&after))) return;
    bool is_ready = listed_pod_is_ready(c->object);
    if (before.len) blame_if_mutated(c, step, (struct mutation_trace){.policy = now.policy});
    if (is_ready ? !before.len && undone.is_targeted : !before.len || c->template.type == MP_END)
        candidate_blame(c, step, "was admitted after the change of", "");
}

void stale_check_admission(struct candidate *c)
{
    struct stale_search *s = c->search;
    references_each("pods", c->object, check_inherited, c);
    for (const struct stale_mutator *m = s->mutators; m && !c->cause; m = m->next)
        check_mutator(c, m);
    check_webhook_input(c, stale_step(s, kind_namespace, c->ns, c->ns));
    check_webhook_input(c, stale_step(s, kind_serviceaccount, c->ns,
                                      stale_text(c->object, "spec.serviceAccountName")));
    for (const struct undo_step **step = s->ambient; *step && !c->cause; step++) {
        if (!step_precedes_creation(*step, c->object)) continue;
        if (undo_step_is_of(*step, kind_limitrange->key)) {
            check_limit_range(c, *step, "spec.containers");
            check_limit_range(c, *step, "spec.initContainers");
        } else if (!undo_step_is_of(*step, kind_priorityclass->key)) {
            check_webhook_input(c, *step);
            c->delayed = c->optional = c->cause != NULL;
        } else if (!stale_text(c->object, "spec.priorityClassName").n) {
            candidate_blame(c, *step, "lacks the default priority of", "");
        }
    }
}

/* ---- Preparation */

struct mutator_listing {
    struct stale_search *search;
    const struct kind *kind;
    struct map homes;  /* The namespaces in which webhooks run. */
    struct map params; /* The names of the policies' parameters. */
};

static void add_mutator(void *ctx, struct mp object)
{
    struct mutator_listing *l = ctx;
    struct arena *memory = l->search->memory;
    struct stale_mutator *m = arena_new_of(memory, struct stale_mutator);
    struct str param = stale_text(object, "spec.paramRef.name");
    *m = (struct stale_mutator){l->kind,
                                str_of(arena_text(memory, stale_text(object, "metadata.name"))),
                                l->search->mutators};
    l->search->mutators = m;
    if (param.n) map_put(&l->params, arena_text(memory, param), param.n, m);
    mp_path_each(it, object, "webhooks") {
        struct str ns = stale_text(it.value, "clientConfig.service.namespace");
        if (ns.n) map_put(&l->homes, arena_text(memory, ns), ns.n, m);
    }
}

static bool is_ambient(const struct mutator_listing *l, const struct undo_step *step)
{
    if (undo_step_is_of(step, kind_priorityclass->key))
        return step_changes(step, "globalDefault") &&
               mp_bool(mp_get(step->wanted, "globalDefault"), false);
    return undo_step_is_of(step, kind_limitrange->key) ||
           map_get(&l->homes, step->ns, strlen(step->ns)) ||
           map_get(&l->params, step->name, strlen(step->name));
}

void stale_prepare_admission(struct stale_search *s)
{
    const struct undo_step *first = s->steps->items, *end = first + s->steps->count;
    struct mutator_listing l = {.search = s};
    size_t count = 0;
    for (int i = 0; i < 2; i++) {
        l.kind = kind_by_key(str_of(i ? BINDINGS : WEBHOOKS));
        bool listed = s->source->each(s->source, l.kind, "", 0, add_mutator, &l);
        for (const struct undo_step *step = first; step < end; step++) {
            if (step->action == UNDO_CREATE && undo_step_is_of(step, l.kind->key))
                add_mutator(&l, step->wanted);
            s->incomplete |= !listed && step->action != UNDO_NONE && !*step->ns;
        }
    }
    s->ambient = arena_alloc(s->memory, (s->steps->count + 1) * sizeof(struct undo_step *));
    for (const struct undo_step *step = first; step < end; step++)
        if (step->action != UNDO_NONE && is_ambient(&l, step)) s->ambient[count++] = step;
    s->ambient[count] = NULL;
    map_free(&l.homes);
    map_free(&l.params);
}
