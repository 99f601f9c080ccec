#include "history/diagnosis/scene/facts.h"

#include "actors/remote_nodes/pod_references.h"
#include "api/encoding/seal.h"
#include "base/mem.h"
#include "kube/selector/affinity.h"
#include "kube/selector/selector.h"
#include "kube/selector/taints.h"
#include "proto/object/pod.h"

#include <ctype.h>

/* --- texts --- */

bool text_has(struct str text, const char *part)
{
    return text.n && memmem(text.p, text.n, part, strlen(part));
}

bool text_has_any(struct str text, const char *words)
{
    for (struct str rest = str_of(words), word; text.n && str_split(&rest, ' ', &word);)
        if (memmem(text.p, text.n, word.p, word.n)) return true;
    return false;
}

static bool is_of_name(char c)
{
    return isalnum((unsigned char)c) || c == '-' || c == '_';
}

bool text_names(struct str text, struct str name)
{
    if (!name.n || text.n < name.n) return false;
    const char *end = text.p + text.n;
    for (const char *at = text.p; (at = memmem(at, (size_t)(end - at), name.p, name.n)); at++)
        if ((at == text.p || !is_of_name(at[-1])) &&
            (at + name.n == end || !is_of_name(at[name.n])))
            return true;
    return false;
}

bool value_names(struct mp value, struct str name)
{
    for (struct mp_iter it = mp_items(value); mp_iter_next(&it);)
        if (value_names(it.value, name)) return true;
    return value.type == MP_STR && text_names(value.s, name);
}

/* --- objects --- */

void object_each_difference(const struct object *before, const struct object *after,
                            difference_fn *fn, void *ctx)
{
    const struct kind *kind = after->id->kind;
    difference_each(kind->custom ? NULL : kind->versions[0].type,
                    doc_root(before ? before->body : NULL), doc_root(after->body), fn, ctx);
}

static void release_object(void *o)
{
    object_unref(o);
}

struct mp object_contents(struct scene *s, const struct object *o)
{
    if (!o || o->id->kind != kind_secret) return doc_root(o ? o->body : NULL);
    struct object *open = seal_decrypt(s->describer->q->reader->seal_key, (struct object *)o, NULL);
    if (open) arena_on_free(s->arena, open, release_object);
    return doc_root(open ? open->body : NULL);
}

bool labels_match(struct mp label_selector, struct mp labels)
{
    struct selector *selector = NULL;
    if (selector_from_doc(label_selector, &selector, NULL)) return false;
    bool matches = selector_matches(selector, labels);
    selector_free(selector);
    return matches;
}

bool service_selects(const struct object *service, struct mp labels)
{
    struct mp selector = object_field(service, "spec.selector");
    for (struct mp_iter it = mp_items(selector); mp_iter_next(&it);)
        if (!mp_same(it.value, mp_get_str(labels, it.key))) return false;
    return selector.type == MP_MAP && selector.count;
}

bool node_is_ready(const struct object *node)
{
    return node && status_condition_is_true(node->status, "Ready");
}

bool node_accepts(const struct object *node, struct mp pod)
{
    struct mp spec = mp_get(pod, "spec"), tolerations = mp_get(spec, "tolerations");
    return node_is_ready(node) && !node->deleted_s &&
           (!mp_bool(object_field(node, "spec.unschedulable"), false) ||
            taints_tolerate_cordon(tolerations)) &&
           taints_first_untolerated(object_field(node, "spec.taints"), tolerations).type ==
               MP_END &&
           affinity_matches_node_selector(mp_get(spec, "nodeSelector"), node) &&
           affinity_allows(mp_path(spec, "affinity.nodeAffinity"), node);
}

/* --- workloads and their pods --- */

bool kind_is_workload(const struct kind *kind)
{
    return kind == kind_deployment || kind == kind_statefulset || kind == kind_daemonset ||
           kind == kind_replicaset || kind == kind_rc || kind == kind_job || kind == kind_cronjob;
}

struct mp object_pod_template(const struct object *o)
{
    if (!o) return (struct mp){0};
    if (o->id->kind == kind_pod) return doc_root(o->body);
    return object_field(o, o->id->kind == kind_cronjob ? "spec.jobTemplate.spec.template"
                                                       : "spec.template");
}

int64_t object_wanted_pods(const struct object *o)
{
    if (!o || o->deleted_s) return 0;
    if (o->id->kind == kind_daemonset)
        return mp_i64(status_path(o->status, "desiredNumberScheduled"), 1);
    if (o->id->kind == kind_pod) return !pod_is_finished(o);
    return mp_i64(object_field(o, o->id->kind == kind_job ? "spec.parallelism" : "spec.replicas"),
                  1);
}

struct str pod_account(struct mp pod)
{
    struct str name = mp_str(mp_path(pod, "spec.serviceAccountName"));
    return name.n ? name : STR("default");
}

struct reference_search {
    const struct kind *kind;
    struct str name;
    bool found;
};

static void see_reference(void *ctx, const struct kind *kind, struct str name)
{
    struct reference_search *r = ctx;
    r->found |= kind == r->kind && str_eq(name, r->name);
}

bool pod_uses(struct mp pod, struct str pod_name, const struct kind *kind, struct str name)
{
    struct reference_search r = {kind, name, false};
    char claim[CLAIM_NAME];
    if (pod.type != MP_MAP) return false;
    if (kind == kind_serviceaccount) return str_eq(pod_account(pod), name);
    if (kind == kind_priorityclass)
        return str_eq(mp_str(mp_path(pod, "spec.priorityClassName")), name);
    if (kind == kind_runtimeclass)
        return str_eq(mp_str(mp_path(pod, "spec.runtimeClassName")), name);
    if (kind == kind_configmap || kind == kind_secret) pod_references_each(pod, see_reference, &r);
    for (struct mp_iter it = mp_items(mp_path(pod, "spec.volumes"));
         kind == kind_pvc && mp_iter_next(&it);)
        r.found |= pod_claim_name(pod_name, it.value, claim) && str_is(name, claim);
    return r.found;
}

struct mention_search {
    struct scene *scene;
    struct str ns, service;
    uint64_t revision;
    bool found;
};

static void see_config(void *ctx, const struct kind *kind, struct str name)
{
    struct mention_search *m = ctx;
    if (m->found || kind != kind_configmap || str_is(name, "kube-root-ca.crt")) return;
    struct history *h = scene_history(m->scene, kind, m->ns, name);
    m->found = value_names(history_field(m->scene, h, m->revision, "data"), m->service);
}

static bool container_names(struct mp container, struct str service)
{
    static const char *const places[] = {"command", "args", "readinessProbe", "livenessProbe",
                                         "startupProbe"};
    for (size_t i = 0; i < COUNT_OF(places); i++)
        if (value_names(mp_get(container, places[i]), service)) return true;
    for (struct mp_iter it = mp_items(mp_get(container, "env")); mp_iter_next(&it);)
        if (value_names(mp_get(it.value, "value"), service)) return true;
    return false;
}

bool pod_names_service(struct scene *s, struct mp pod, struct str ns, struct str service,
                       uint64_t revision)
{
    static const char *const lists[] = {"spec.containers", "spec.initContainers"};
    struct mention_search m = {s, ns, service, revision, false};
    for (int i = 0; i < 2; i++)
        for (struct mp_iter it = mp_items(mp_path(pod, lists[i])); mp_iter_next(&it);)
            if (container_names(it.value, service)) return true;
    pod_references_each(pod, see_config, &m);
    return m.found;
}

size_t scene_samples(struct scene *s, struct str ns, uint64_t revision,
                     struct sample out[SAMPLES_MAX])
{
    const struct kind *const kinds[] = {kind_deployment, kind_statefulset, kind_daemonset,
                                        kind_cronjob,    kind_replicaset,  kind_rc,
                                        kind_job,        kind_pod};
    size_t count = 0;
    for (size_t i = 0; i < sizeof kinds / sizeof(struct kind *); i++) scene_each(h, s, kinds[i], ns)
        {
            if (count == SAMPLES_MAX) return count;
            const struct object *o =
                history_top_owner(s, h) == h ? history_at(s, h, revision) : NULL;
            if (object_wanted_pods(o)) out[count++] = (struct sample){h, object_pod_template(o)};
        }
    return count;
}
