#include "history/diagnosis/window/objects.h"

#include "api/encoding/seal.h"
#include "base/text_file.h"
#include "kube/selector/affinity.h"
#include "kube/selector/selector.h"
#include "kube/selector/taints.h"
#include "proto/object/pod.h"

/* --- objects --- */

struct mp object_status_root(const struct object *o)
{
    struct mp inner = o && o->id->kind->custom ? object_field(o, "status") : (struct mp){0};
    return inner.type == MP_MAP || !o ? inner : doc_root(o->status.form);
}

int64_t object_observed_generation(const struct object *o, int64_t otherwise)
{
    struct mp status = object_status_root(o), first = mp_at(mp_get(status, "conditions"), 0);
    return value_int(status, "observedGeneration",
                     value_int(first, "observedGeneration", otherwise));
}

static void release_object(void *o)
{
    object_unref(o);
}

struct mp object_contents(struct window *w, const struct object *o)
{
    if (!o || o->id->kind != kind_secret || !w->describer) return object_root(o);
    struct object *open = map_get(&w->decrypted, &o->body, sizeof(void *));
    if (open) return object_root(open);
    open = seal_decrypt(w->describer->q->reader->seal_key, (struct object *)o, NULL);
    if (!open) return object_root(o);
    arena_on_free(w->arena, open, release_object);
    map_put(&w->decrypted, &o->body, sizeof(void *), open);
    return object_root(open);
}

struct difference_filter {
    difference_fn *fn;
    void *ctx;
};

static void filter_difference(void *ctx, const struct difference *d)
{
    const struct difference_filter *f = ctx;
    if (!str_starts(d->path, "status") && !str_starts(d->path, "metadata.managedFields") &&
        !text_has(d->path, "last-applied-configuration|deployment.kubernetes.io/"))
        f->fn(f->ctx, d);
}

void object_each_difference(struct window *w, const struct object *before,
                            const struct object *after, difference_fn *fn, void *ctx)
{
    if (!before || !after || before->body == after->body) return;
    const struct kind *kind = after->id->kind;
    difference_each(kind->custom ? NULL : kind->versions[0].type, object_contents(w, before),
                    object_contents(w, after), filter_difference,
                    &(struct difference_filter){fn, ctx});
}

void put_difference_path(void *buf, const struct difference *d)
{
    buf_printf(buf, "%.*s\n", STR_ARGS(d->path));
}

struct field_search {
    const char *fields;
    bool found;
};

static void see_touched_field(void *search, const struct difference *d)
{
    struct field_search *s = search;
    s->found |= !s->fields || path_has(d->path, s->fields);
}

bool change_touches(struct window *w, const struct object_change *c, const char *fields)
{
    struct field_search search = {.fields = fields};
    if (!c || (!c->before && !c->after)) return false;
    if (!c->before || !c->after || !c->before->deleted_s != !c->after->deleted_s) return true;
    object_each_difference(w, c->before, c->after, see_touched_field, &search);
    return search.found;
}

struct str window_kind_name(struct window *w, const struct kind *kind)
{
    if (!kind->custom) return str_of(kind->kind);
    struct timeline *crd = window_timeline(w, kind_crd, ALL_NAMESPACES, str_of(kind->key));
    struct str name = mp_str(doc_path(timeline_some_body(w, crd), "spec.names.kind"));
    return name.n ? name : str_of(kind->key);
}

bool text_mentions_kind(struct window *w, struct str text, const struct kind *kind)
{
    buf_auto struct buf words = BUF_INIT, joined = BUF_INIT;
    text_put_words(window_kind_name(w, kind), &words);
    struct str name = text_trim(buf_str(&words));
    for (size_t i = 0; i < name.n; i++)
        if (name.p[i] != ' ') buf_putc(&joined, name.p[i]);
    mem_auto char *spellings =
        mem_printf("%.*s|%.*ss|%s|%s", STR_ARGS(name), STR_ARGS(name), joined.data, kind->resource);
    return text_has_phrase(text, spellings);
}

const char *timeline_title(struct window *w, const struct timeline *t)
{
    struct str kind = window_kind_name(w, t->kind);
    return window_printf(w, "%.*s %.*s", STR_ARGS(kind), STR_ARGS(t->name));
}

bool timelines_have(const struct timelines *set, const struct timeline *t)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->items[i] == t) return true;
    return false;
}

void timelines_add(struct timelines *set, struct timeline *t)
{
    if (t && set->count < TIMELINES_MAX && !timelines_have(set, t)) set->items[set->count++] = t;
}

/* --- workloads and their pods --- */

bool kind_is_among(const struct kind *kind, const char *list)
{
    for (struct str rest = str_of(list), word; rest.n && str_split(&rest, ' ', &word);)
        if (str_is(word, "workloads")
                ? kind_has_pods(kind)
                : str_is(word, kind->group) || (!kind->custom && str_is(word, kind->resource)))
            return true;
    return false;
}

struct mp object_pod_template(const struct object *o)
{
    if (!o || o->id->kind == kind_pod) return object_root(o);
    return pod_template_in(o->id->kind, object_root(o));
}

struct mp timeline_template(struct window *w, struct timeline *t, uint64_t revision)
{
    return object_pod_template(timeline_at(w, t, revision));
}

struct mp timeline_pod_shape(struct window *w, struct timeline *t, uint64_t revision)
{
    return object_pod_template(timeline_shape_at(w, t, revision));
}

int64_t object_wanted_pods(const struct object *o)
{
    if (!o || o->deleted_s) return 0;
    if (o->id->kind == kind_daemonset)
        return mp_i64(status_path(o->status, "desiredNumberScheduled"), 1);
    if (o->id->kind == kind_pod) return !pod_is_finished(o);
    const char *path = o->id->kind == kind_job ? "spec.parallelism" : "spec.replicas";
    return mp_i64(object_field(o, path), 1);
}

bool pod_has_readiness_probe(const struct object *pod)
{
    pod_each_container(it, object_field(pod, "spec"))
        if (mp_get(it.value, "readinessProbe").type == MP_MAP) return true;
    return false;
}

struct str pod_account(struct mp pod)
{
    struct str name = value_str(pod, "spec.serviceAccountName");
    return name.n ? name : STR("default");
}

struct timeline *pod_node(struct window *w, const struct object *pod)
{
    return pod->node ? window_timeline(w, kind_node, ALL_NAMESPACES, istr_str(pod->node)) : NULL;
}

bool pod_fits_node(struct mp pod, const struct object *node, bool is_new)
{
    if (!node || (is_new && mp_bool(object_field(node, "spec.unschedulable"), false))) return false;
    mp_path_each(it, object_root(node), "spec.taints") {
        struct str effect = value_str(it.value, "effect");
        if ((str_is(effect, "NoExecute") || (is_new && str_is(effect, "NoSchedule"))) &&
            !str_starts(value_str(it.value, "key"), "node.kubernetes.io/") &&
            !taints_tolerated(mp_path(pod, "spec.tolerations"), it.value))
            return false;
    }
    return affinity_matches_node_selector(mp_path(pod, "spec.nodeSelector"), node) &&
           affinity_allows(mp_path(pod, "spec.affinity.nodeAffinity"), node);
}

bool service_selects(const struct object *service, struct mp pod)
{
    struct mp selector = object_field(service, "spec.selector"),
              labels = mp_path(pod, "metadata.labels");
    mp_each(it, selector)
        if (!mp_same(it.value, mp_get_str(labels, it.key))) return false;
    return selector.type == MP_MAP && selector.count;
}

bool service_has_port(const struct object *service, int64_t port)
{
    mp_path_each(it, object_root(service), "spec.ports")
        if (value_int(it.value, "port", 0) == port) return true;
    return mp_is(object_field(service, "spec.type"), "ExternalName");
}

bool selector_selects(struct mp label_selector, struct mp object)
{
    struct selector *selector = NULL;
    if (selector_from_doc(label_selector, &selector, NULL)) return false;
    bool matches = selector_matches(selector, mp_path(object, "metadata.labels"));
    selector_free(selector);
    return matches;
}

/* Links the timelines of one kind, and returns the new end of the list of workloads. */
static struct timeline *link_kind(struct window *w, const struct kind *kind, struct str ns,
                                  struct timeline *last)
{
    window_each(t, w, kind, ns) {
        if (t->is_linked) continue;
        t->is_linked = true;
        struct timeline *top = timeline_workload(w, t);
        if (top == t) last = last->next_workload = t;
        if (t->kind != kind_pod) continue;
        t->next_pod = top->first_pod;
        top->first_pod = t;
    }
    return last;
}

struct timeline *window_index_namespace(struct window *w, struct str ns)
{
    struct timeline *head = window_timeline(w, kind_namespace, ALL_NAMESPACES, ns), *last = head;
    if (head->is_indexed || !ns.n) return head;
    head->is_indexed = true;
    window_load(w, ns);
    while (last->next_workload) last = last->next_workload;
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        if (kind_is_workload(kind_at(i))) last = link_kind(w, kind_at(i), ns, last);
    link_kind(w, kind_pod, ns, last);
    return head;
}

struct timeline *window_next_workload(struct window *w, struct str ns, uint64_t revision,
                                      struct timeline *previous, struct mp *pod)
{
    if (!previous) previous = window_index_namespace(w, ns);
    for (struct timeline *t = previous->next_workload; t; t = t->next_workload) {
        const struct object *o = timeline_shape_at(w, t, revision);
        /* The result is cached, because a diagnosis lists all workloads again for every change that it checks. */
        if (o != t->listed.version)
            t->listed = (struct listed_workload){o, object_pod_template(o), object_wanted_pods(o)};
        *pod = t->listed.pod;
        if (t->listed.wanted) return t;
    }
    return NULL;
}

static struct server *server_new(struct window *w, struct timeline *t, struct mp pod,
                                 struct server *next)
{
    struct server *s = arena_new_of(w->arena, struct server);
    *s = (struct server){t, pod, next ? next->count + 1 : 1, next};
    return s;
}

/* Returns the workloads with this label, after adding `t` unless it is NULL. */
static const struct server *servers_labeled(struct window *w, struct str ns, uint64_t revision,
                                            struct mp_iter label, struct timeline *t, struct mp pod)
{
    char *key = window_printf(w, "=%d/%.*s/%.*s=%.*s", (int)revision, STR_ARGS(ns),
                              STR_ARGS(label.key), STR_ARGS(mp_str(label.value)));
    struct server *list = map_get(&w->lists, key, strlen(key));
    if (t) map_put(&w->lists, key, strlen(key), list = server_new(w, t, pod, list));
    return list;
}

/* A plan may examine every Service, but at only two revisions, so an index by label pays off. */
const struct server *window_servers(struct window *w, struct timeline *service, uint64_t revision)
{
    const struct object *o = timeline_at(w, service, revision);
    const struct mp_iter is_indexed = {0};
    const struct server *fewest = NULL;
    struct server *found = NULL;
    struct mp pod = {0};
    if (w->describer) {
        struct server *reversed = NULL;
        window_each_workload(t, pod, w, service->ns, revision)
            if (service_selects(o, pod)) fewest = reversed = server_new(w, t, pod, reversed);
    } else if (servers_labeled(w, service->ns, revision, is_indexed, service, pod)->count == 1)
        window_each_workload(t, pod, w, service->ns, revision)
            mp_path_each(it, pod, "metadata.labels")
                servers_labeled(w, service->ns, revision, it, t, pod);
    mp_path_each(it, object_root(w->describer ? NULL : o), "spec.selector") {
        const struct server *list = servers_labeled(w, service->ns, revision, it, NULL, pod);
        if (!list) return NULL;
        if (!fewest || list->count < fewest->count) fewest = list;
    }
    for (; fewest; fewest = fewest->next)
        if (service_selects(o, fewest->pod))
            found = server_new(w, fewest->workload, fewest->pod, found);
    return found;
}
