#include "client/compare/dependencies.h"

#include "base/mem.h"
#include "kube/references/references.h"
#include "kube/selector/selector.h"

#include <ctype.h>

#define RBAC      ".rbac.authorization.k8s.io"
#define ADMISSION ".admissionregistration.k8s.io"
#define INGRESSES "ingresses.networking.k8s.io"
#define ROUTES    "httproutes.gateway.networking.k8s.io"
#define POLICIES  "validatingadmissionpolicies" ADMISSION

struct dependency_search {
    struct pair_list *list;
    /* The selected workloads. The array has room for every pair. */
    struct object_pair **workloads;
    size_t workload_count;
};

/* One object that is tested, and the type that the names in it refer to. */
struct candidate {
    struct dependency_search *search;
    const struct object_pair *pair;
    int side;
    const char *to;
};
typedef bool value_test_fn(const struct candidate *c, struct mp value);

/* Tests the values at the path until one passes. */
static bool any_at(const struct candidate *c, struct mp value, struct str path, value_test_fn *test)
{
    struct str head;
    if (value.type == MP_END) return false;
    if (!path.n || !str_split(&path, '.', &head)) return test(c, value);
    if (!path.p) path.n = 0;
    if (!str_is(head, "*")) return any_at(c, mp_get_str(value, head), path, test);
    mp_each(it, value)
        if (any_at(c, it.value, path, test)) return true;
    return false;
}

static struct mp pod_of(const struct object_pair *p, int side)
{
    return references_pod_template(p->resource, p->objects[side]);
}

/* --- what an object names --- */

static void follow_references(struct dependency_search *s, struct object_pair *p);

static void select_pair(struct dependency_search *s, struct object_pair *p)
{
    if (!p || p->is_selected) return;
    p->is_selected = true;
    follow_references(s, p);
}

/* The other backends of a workload's Ingress do not affect that workload. */
static void select_named(void *search, const struct named_reference *r)
{
    struct dependency_search *s = search;
    if (r->use != REFERENCE_BACKEND) select_pair(s, pair_list_find(s->list, r->resource, r->name));
}

static void follow_references(struct dependency_search *s, struct object_pair *p)
{
    for (int side = 0; side < SIDES; side++) {
        struct mp spec = mp_get(pod_of(p, side), "spec");
        if (spec.type == MP_MAP && !mp_str(mp_get(spec, "serviceAccountName")).n)
            select_pair(s, pair_list_find(s->list, "serviceaccounts", STR("default")));
        references_each(p->resource, p->objects[side], select_named, s);
    }
}

/* --- what applies to an object without being named by it --- */

static bool names_selected(const struct candidate *c, struct str name)
{
    const struct object_pair *p = pair_list_find(c->search->list, c->to, name);
    return p && p->is_selected;
}

struct selected_search {
    const struct candidate *candidate;
    bool found;
};

static void note_selected(void *ctx, const struct named_reference *r)
{
    struct selected_search *s = ctx;
    s->found |= !strcmp(r->resource, s->candidate->to) && names_selected(s->candidate, r->name);
}

static bool refers_to_selected(const struct candidate *c, struct mp object)
{
    struct selected_search s = {.candidate = c};
    references_each(c->pair->resource, object, note_selected, &s);
    return s.found;
}

static bool names_workload(const struct candidate *c, struct mp target)
{
    for (size_t i = 0; i < c->search->workload_count; i++) {
        const struct object_pair *w = c->search->workloads[i];
        struct mp any = w->objects[w->objects[0].type == MP_END];
        if (mp_is(mp_get(target, "name"), w->name[c->side]) &&
            mp_same(mp_get(target, "kind"), mp_get(any, "kind")))
            return true;
    }
    return false;
}

static bool names_account(const struct candidate *c, struct mp subject)
{
    struct mp ns = mp_get(subject, "namespace");
    return mp_is(mp_get(subject, "kind"), "ServiceAccount") &&
           (ns.type == MP_END || mp_is(ns, c->search->list->ns[c->side])) &&
           names_selected(c, mp_str(mp_get(subject, "name")));
}

static bool selects_pods(const struct candidate *c, struct mp value)
{
    struct selector *selector = NULL;
    bool is_plain = !strcmp(c->pair->resource, "services"), selects = false;
    if ((is_plain ? selector_from_map : selector_from_doc)(value, &selector, NULL)) return false;
    for (size_t i = 0; i < c->search->workload_count * SIDES; i++) {
        struct mp pod = pod_of(c->search->workloads[i / SIDES], (int)(i % SIDES));
        selects |=
            pod.type == MP_MAP && selector_matches(selector, mp_path(pod, "metadata.labels"));
    }
    selector_free(selector);
    return selects;
}

static bool admits_workload(const struct candidate *c, struct mp resource)
{
    if (mp_is(resource, "pods") || mp_is(resource, "*") || mp_is(resource, "*/*")) return true;
    for (size_t i = 0; i < c->search->workload_count; i++) {
        const char *own = c->search->workloads[i]->resource;
        if (str_eq(mp_str(resource), (struct str){own, strcspn(own, ".")})) return true;
    }
    return false;
}

static bool is_host_character(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_';
}

/* Returns whether the text has the name of the candidate as a word, as in "postgres://db:5432". */
static bool mentions(const struct candidate *c, struct mp value)
{
    struct str text = mp_str(value), name = str_of(c->pair->name[0]);
    for (size_t at = 0; name.n && at + name.n <= text.n; at++) {
        const char *found = memmem(text.p + at, text.n - at, name.p, name.n);
        if (!found) break;
        at = (size_t)(found - text.p);
        if ((!at || !is_host_character(found[-1])) &&
            (at + name.n == text.n || !is_host_character(found[name.n])))
            return true;
    }
    return false;
}

/* A workload is taken to call a Service whose name is in its arguments, its environment or its ConfigMaps. */
static bool is_called(const struct candidate *c, struct mp unused)
{
    static const char *const settings[] = {"containers.*.env.*.value", "containers.*.args.*",
                                           "containers.*.command.*"};
    const struct pair_list *l = c->search->list;
    (void)unused;
    for (size_t i = 0; i < l->count * SIDES; i++) {
        const struct object_pair *p = l->items[i / SIDES];
        int side = (int)(i % SIDES);
        if (!p->is_selected) continue;
        if (!strcmp(p->resource, "configmaps") &&
            any_at(c, p->objects[side], STR("data.*"), mentions))
            return true;
        for (size_t k = 0; k < COUNT_OF(settings); k++)
            if (any_at(c, mp_get(pod_of(p, side), "spec"), str_of(settings[k]), mentions))
                return true;
    }
    return false;
}

/* An object is selected if a value at `path` passes the test. Later rows build on earlier ones. All network policies
 * count, because a policy on other pods can block the workload's connections. */
static const struct applying_type {
    const char *resource, *path, *to;
    value_test_fn *test; /* NULL selects every object. */
} applying_types[] = {
    {.resource = "namespaces"},
    {.resource = "resourcequotas"},
    {.resource = "limitranges"},
    {.resource = "networkpolicies.networking.k8s.io"},
    {.resource = "horizontalpodautoscalers.autoscaling",
     .path = "spec.scaleTargetRef",
     .test = names_workload},
    {.resource = "poddisruptionbudgets.policy", .path = "spec.selector", .test = selects_pods},
    {.resource = "services", .path = "spec.selector", .test = selects_pods},
    {.resource = INGRESSES, .to = "services", .test = refers_to_selected},
    {.resource = ROUTES, .to = "services", .test = refers_to_selected},
    {.resource = "services", .test = is_called},
    {.resource = "rolebindings" RBAC,
     .path = "subjects.*",
     .to = "serviceaccounts",
     .test = names_account},
    {.resource = "clusterrolebindings" RBAC,
     .path = "subjects.*",
     .to = "serviceaccounts",
     .test = names_account},
    {.resource = "mutatingwebhookconfigurations" ADMISSION,
     .path = "webhooks.*.rules.*.resources.*",
     .test = admits_workload},
    {.resource = "validatingwebhookconfigurations" ADMISSION,
     .path = "webhooks.*.rules.*.resources.*",
     .test = admits_workload},
    {.resource = POLICIES,
     .path = "spec.matchConstraints.resourceRules.*.resources.*",
     .test = admits_workload},
    {.resource = "validatingadmissionpolicybindings" ADMISSION,
     .to = POLICIES,
     .test = refers_to_selected},
};

static void select_applying(struct dependency_search *s, const struct applying_type *t)
{
    for (size_t i = 0; i < s->list->count * SIDES; i++) {
        struct object_pair *p = s->list->items[i / SIDES];
        const struct candidate c = {.search = s, .pair = p, .side = (int)(i % SIDES), .to = t->to};
        if (!p->is_selected && !strcmp(p->resource, t->resource) &&
            (!t->test || any_at(&c, p->objects[c.side], str_of(t->path), t->test)))
            select_pair(s, p);
    }
}

void dependencies_select(struct pair_list *l)
{
    struct dependency_search s = {
        .list = l, .workloads = mem_alloc((l->count + 1) * sizeof(struct object_pair *))};
    for (size_t i = 0; i < l->count; i++) {
        if (!l->items[i]->is_selected) continue;
        if (references_is_workload(l->items[i]->resource))
            s.workloads[s.workload_count++] = l->items[i];
        follow_references(&s, l->items[i]);
    }
    for (size_t i = 0; i < COUNT_OF(applying_types); i++) select_applying(&s, &applying_types[i]);
    mem_free(s.workloads);
}

bool dependencies_has_type(const char *resource)
{
    for (size_t i = 0; i < COUNT_OF(applying_types); i++)
        if (!strcmp(applying_types[i].resource, resource) ||
            references_can_name(applying_types[i].resource, resource))
            return true;
    return references_can_name("pods", resource);
}
