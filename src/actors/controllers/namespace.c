/* The namespace controller. It creates the default namespaces, and deletes the contents of a terminating namespace
 * before the namespace itself is removed. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/deletion_pass.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/common/reconciler.h"
#include "actors/controllers/namespace_conditions.h"
#include "actors/controllers/namespace_sweep.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

enum {
    PAUSE_MS = 20,
    CHECK_AGAIN_MS = 200,
    DEFAULTS_EVERY_MS = 1000,
    STATUS_EVERY_MS = 2000,
};

static const char *const default_namespaces[] = {"default", "kube-system", "kube-public",
                                                 "kube-node-lease"};

/* A pass over the contents of a namespace. It visits the kinds that go first, and then the others. */
struct content_pass {
    struct deletion_pass objects;
    bool is_running, is_at_others;
    unsigned kind; /* The index of the kind that is being visited. */
    int64_t began_s;
    bool waits_for_pods;
    bool reports; /* The status is due, so the pass counts the leftovers. */
    struct leftovers leftovers;
};

struct deletion { /* The state of one namespace that is being deleted. */
    istr ns;
    uint64_t next_status_ms; /* The earliest time at which its status is written again. */
    uint64_t stays_until_ms; /* The namespace stays Terminating at least until this time. */
    /* The error of a deletion that failed since the last status update, or NULL. */
    char *refused;
    /* The deletion of the objects that aggregated API servers store. */
    struct namespace_sweep sweep;
    struct content_pass pass;
};

struct namespace_controller {
    struct reconciler reconciler;
    uint32_t terminating_ms;
    struct map deletions; /* Maps a namespace name to its struct deletion. */
    struct namespace_sweeps sweeps;
    uint64_t next_defaults_ms; /* The time of the next check for missing default namespaces. */
};

static struct namespace_controller *controller_of(struct reconciler *r)
{
    return container_of(r, struct namespace_controller, reconciler);
}

/* --- default namespaces --- */

/* The master's legacy behavior option is applied only if the cluster has no stored setting. The log thus determines the
 * behavior, regardless of which master is the leader. */
static bool lacks_legacy_setting(struct reconciler *r, const struct object *holder)
{
    return system_get_options(r->system)->legacy_behavior &&
           (!holder || mp_get(object_labels(holder), LEGACY_BEHAVIOR_LABEL).type == MP_END);
}

/* Returns `body` with the label that stores this master's legacy behavior option. Takes over the reference to
 * `body`. */
static struct doc *with_legacy_setting(struct reconciler *r, struct doc *body)
{
    const char *setting = system_get_options(r->system)->legacy_behavior;
    return replace_field(body, FIELD_EDIT("metadata.labels", doc_path(body, "metadata.labels"),
                                          FIELD_TEXT(LEGACY_BEHAVIOR_LABEL, setting)));
}

static void add_legacy_setting(struct reconciler *r)
{
    const struct object *holder = legacy_holder(r->world);
    if (!holder || !lacks_legacy_setting(r, holder)) return;
    struct command *update = command_on_version(COMMAND_UPDATE, holder, r->queue.user, 0);
    update->body = with_legacy_setting(r, doc_ref(holder->body));
    system_send(r->system, update);
}

static void create_default_namespaces(struct reconciler *r, uint64_t now_ms)
{
    if (now_ms < controller_of(r)->next_defaults_ms) return;
    controller_of(r)->next_defaults_ms = now_ms + DEFAULTS_EVERY_MS;
    for (unsigned i = 0; i < COUNT_OF(default_namespaces); i++) {
        struct str name = str_of(default_namespaces[i]);
        if (world_get(r->world, kind_namespace, NULL, name)) continue;
        struct command *command =
            command_new(COMMAND_CREATE, kind_namespace, NULL, name, r->queue.user);
        command->body = body_empty();
        if (str_is(name, LEGACY_BEHAVIOR_NAMESPACE) && lacks_legacy_setting(r, NULL))
            command->body = with_legacy_setting(r, command->body);
        system_send(r->system, command);
    }
    add_legacy_setting(r);
}

/* --- deletion --- */

static struct deletion *deletion_of(struct reconciler *r, struct str name)
{
    return map_get(&controller_of(r)->deletions, name.p, name.n);
}

static void deletion_free(struct deletion *d)
{
    if (!d) return;
    namespace_sweep_free(&d->sweep);
    leftovers_clear(&d->pass.leftovers);
    mem_free(d->refused);
    mem_free(d);
}

/* Records a failed deletion for the namespace's status. It is not a failure if the object was removed or changed in the
 * meantime. */
static void namespace_answered(struct reconciler *r, struct work_item *item,
                               const struct command *command, const struct result *result)
{
    struct deletion *d = deletion_of(r, work_item_name(item));
    bool failed = result->http >= 400 && result->http != 404 && result->http != 409;
    if (!d || command->op != COMMAND_DELETE || !failed) return;
    mem_free(d->refused);
    d->refused = mem_strdup(result->message);
}

/* Pods are deleted first, together with the workloads that would recreate them. All other objects stay until the pods
 * have terminated, because a stopping pod still needs its volumes and ServiceAccount, and its NetworkPolicies must
 * still protect it. */
static bool goes_first(const struct kind *kind)
{
    const struct kind *const first[] = {kind_pod, kind_deployment,  kind_replicaset,
                                        kind_rc,  kind_statefulset, kind_daemonset,
                                        kind_job, kind_cronjob,     NULL};
    unsigned i = 0;
    while (first[i] && first[i] != kind) i++;
    return first[i];
}

/* Returns whether this pod delays the deletion of the namespace's other objects. A deleted pod that has finished or has
 * no grace period has no containers left, and waits only for another controller's finalizer. Kubernetes waits for such
 * a pod indefinitely. Here the wait is limited, because the finalizer's owner may itself be waiting for another object
 * to be deleted. */
static bool holds_back(const struct object *pod, int64_t now_s)
{
    enum { FINALIZERS_S = 60 };
    if (!pod->deleted_s || (pod->grace_s > 0 && !pod_is_finished(pod))) return true;
    return now_s < pod->deleted_s + FINALIZERS_S;
}

static bool visit_content(struct deletion_pass *objects, const struct object *o)
{
    struct content_pass *p = container_of(objects, struct content_pass, objects);
    if (p->reports) leftovers_add(&p->leftovers, o);
    if (o->id->kind == kind_pod && !p->waits_for_pods)
        p->waits_for_pods = holds_back(o, p->began_s);
    return !p->is_at_others || !p->waits_for_pods;
}

static bool visit_kinds(struct content_pass *p, struct work_item *item, istr ns)
{
    const struct world *w = system_world(item->queue->system);
    for (; p->kind < w->kind_count; p->kind++) {
        const struct kind *kind = world_kind_at(w, p->kind);
        if (!kind || !kind->namespaced || goes_first(kind) == p->is_at_others) continue;
        if (!deletion_pass_continue(&p->objects, item, kind, ns)) return false;
    }
    p->kind = 0;
    return true;
}

/* Starts or continues a pass, and returns whether it is complete. */
static bool delete_content(struct reconciler *r, struct work_item *item, struct deletion *d)
{
    struct content_pass *p = &d->pass;
    if (!p->is_running) {
        leftovers_clear(&p->leftovers);
        *p = (struct content_pass){.objects.visit = visit_content,
                                   .is_running = true,
                                   .began_s = controller_wall_s(r->system),
                                   .reports = r->queue.now_ms >= d->next_status_ms};
    }
    if (!p->is_at_others && !visit_kinds(p, item, d->ns)) return false;
    p->is_at_others = true;
    if ((p->reports || !p->waits_for_pods) && !visit_kinds(p, item, d->ns)) return false;
    p->is_running = false;
    return true;
}

/* This controller owns only the finalizer "kubernetes". The owners of other finalizers remove theirs through the
 * namespaces/finalize subresource. */
static bool is_own_finalizer(struct mp finalizer)
{
    return mp_is(finalizer, "kubernetes");
}

static void finalize(struct work_item *item, const struct object *ns)
{
    struct command *command =
        command_on_version(COMMAND_UPDATE, ns, item->queue->user, item->cause);
    record_list_auto struct record_list others = {0};
    mp_each(it, doc_path(ns->body, "spec.finalizers"))
        if (!is_own_finalizer(it.value)) record_list_add(&others, FIELD_VALUE(NULL, it.value));
    command->body = edit_field(ns->body, FIELD_LIST("spec.finalizers", &others));
    command->merges_finalizers = true;
    work_item_send(item, command);
}

static bool finalized(const struct object *ns)
{
    mp_each(it, doc_path(ns->body, "spec.finalizers"))
        if (is_own_finalizer(it.value)) return false;
    return true;
}

/* Reports the remaining objects in the namespace's status. The first report is delayed, because most namespaces are
 * removed quickly. */
static void write_status(struct reconciler *r, struct work_item *item, struct deletion *d,
                         const struct object *ns)
{
    if (!d->pass.reports) return;
    d->next_status_ms = r->queue.now_ms + STATUS_EVERY_MS;
    const struct error *obstacle = namespace_sweep_obstacle(&d->sweep);
    const char *undiscovered = obstacle && obstacle->code == E_NOTFOUND ? obstacle->text : NULL;
    const char *refused = d->refused || !obstacle || undiscovered ? d->refused : obstacle->text;
    struct doc *status = namespace_conditions(&d->pass.leftovers, ns, undiscovered, refused,
                                              controller_wall_s(r->system));
    mem_free(d->refused);
    d->refused = NULL;
    if (!status) return;
    struct command *command = command_on_version(COMMAND_STATUS, ns, r->queue.user, item->cause);
    command->status = status;
    work_item_send(item, command);
}

static struct deletion *deletion_begin(struct reconciler *r, const struct object *ns)
{
    struct deletion *d = mem_new(struct deletion);
    d->ns = istr_get(object_name(ns));
    d->next_status_ms = r->queue.now_ms + STATUS_EVERY_MS;
    d->stays_until_ms = r->queue.now_ms + controller_of(r)->terminating_ms;
    map_put(&controller_of(r)->deletions, d->ns, strlen(d->ns), d);
    return d;
}

/* If r->left is set, --controllers has disabled this duty and an external controller empties deleted namespaces. */
static void namespace_reconcile(struct reconciler *r, struct work_item *item)
{
    const struct object *ns = world_get(r->world, kind_namespace, NULL, work_item_name(item));
    if (r->left || !ns || !ns->deleted_s) return;
    struct deletion *d = deletion_of(r, object_name(ns));
    if (!d) d = deletion_begin(r, ns);
    if (!delete_content(r, item, d)) return;
    uint64_t next_ms = r->queue.now_ms + CHECK_AGAIN_MS + deletion_pass_pause_ms(&d->pass.objects);
    bool swept =
        finalized(ns) || (!d->pass.waits_for_pods &&
                          namespace_sweep_is_done(&d->sweep, &controller_of(r)->sweeps, r->system,
                                                  d->ns, r->queue.user, r->queue.now_ms));
    if (!swept || !world_namespace_empty(r->world, d->ns) || finalized(ns))
        write_status(r, item, d, ns);
    else if (r->queue.now_ms < d->stays_until_ms)
        next_ms = d->stays_until_ms;
    else
        finalize(item, ns);
    work_item_poll_at(item, next_ms);
}

static void namespace_changed(struct reconciler *r, const struct change *change)
{
    struct namespace_controller *c = controller_of(r);
    const struct object *o = change_object(change);
    if (o->id->kind != kind_namespace) return;
    if (!change->after) {
        c->next_defaults_ms = 0;
        deletion_free(map_del(&c->deletions, o->id->name, o->id->name_len));
    } else if (o->deleted_s) {
        work_queue_add(&r->queue, kind_namespace, NULL, object_name(o), change->revision);
    }
}

static void namespace_forget(struct reconciler *r)
{
    struct deletion *d;
    for (size_t i = 0; (d = map_next(&controller_of(r)->deletions, &i));) deletion_free(d);
    map_free(&controller_of(r)->deletions);
}

static void queue_if_deleted(struct work_queue *q, const struct object *ns, uint64_t cause)
{
    if (ns->deleted_s) work_queue_add(q, kind_namespace, NULL, object_name(ns), cause);
}

static void namespace_add_all(struct reconciler *r)
{
    controller_of(r)->next_defaults_ms = 0;
    work_queue_scan(&r->queue, kind_namespace, NULL, queue_if_deleted, 0);
}

static void namespace_init(struct reconciler *r, const struct controller_times *times)
{
    r->queue.pause_ms = PAUSE_MS;
    list_init(&controller_of(r)->sweeps.queued);
    controller_of(r)->terminating_ms = times->namespace_terminating_ms;
}

static const struct reconciler_type namespace_type = {
    .name = "namespace",
    .user = "system:serviceaccount:kube-system:namespace-controller",
    .size = sizeof(struct namespace_controller),
    .respects_budget = true,
    .init = namespace_init,
    .free = namespace_forget,
    .changed = namespace_changed,
    .restored = namespace_forget,
    .add_all = namespace_add_all,
    .reconcile = namespace_reconcile,
    .turn = create_default_namespaces,
    .answered = namespace_answered,
};

const struct controller namespace_controller = {
    .duties = {"namespace"}, .reconciler = &namespace_type, .leave = reconciler_leave};
