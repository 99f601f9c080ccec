/* The namespace controller: creates the namespaces that every cluster has, and deletes what is in a
 * namespace that is being deleted, before the namespace itself goes. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/delay_queue.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/namespace_conditions.h"
#include "actors/controllers/namespace_sweep.h"
#include "base/mem.h"
#include "proto/object/object_fields.h"
#include "proto/object/pod.h"

enum { RETRY_MS = 200, DEFAULTS_EVERY_MS = 1000, STATUS_EVERY_MS = 2000 };

static const char *const default_namespaces[] = {"default", "kube-system", "kube-public",
                                                 "kube-node-lease"};

struct deletion { /* a namespace that is being deleted */
    struct delay_queue_item queue_item;
    istr ns;
    uint32_t in_flight; /* commands without an answer */
    uint64_t cause;
    uint64_t next_status_ms;      /* its status is not written before it; 0: not set yet */
    uint64_t stays_until_ms;      /* it is Terminating at least so long */
    char *refused;                /* why a deletion failed since the last status, or NULL */
    struct namespace_sweep sweep; /* of aggregated APIs */
    struct namespace_controller *controller;
};

struct namespace_controller {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    istr user;
    uint32_t terminating_ms;
    bool only_defaults;   /* somebody else empties deleted namespaces */
    struct map deletions; /* name -> struct deletion */
    struct delay_queue queue;
    uint64_t now_ms;
    uint64_t next_defaults_ms; /* when the default namespaces are checked again */
};

static struct namespace_controller *controller_of(struct subscriber *s)
{
    return container_of(s, struct namespace_controller, subscriber);
}

/* --- default namespaces --- */

static void create_default_namespaces(struct namespace_controller *c)
{
    for (unsigned i = 0; i < sizeof default_namespaces / sizeof *default_namespaces; i++) {
        struct str name = str_of(default_namespaces[i]);
        if (world_get(c->world, kind_namespace, NULL, name)) continue;
        struct command *command = command_new(COMMAND_CREATE, kind_namespace, NULL, name, c->user);
        command->body = body_empty();
        system_send(c->system, command);
    }
}

/* --- deletion --- */

static void deletion_release(struct deletion *d)
{
    if (d->in_flight || world_get(d->controller->world, kind_namespace, NULL, istr_str(d->ns)))
        return;
    delay_queue_remove(&d->queue_item);
    map_del(&d->controller->deletions, d->ns, strlen(d->ns));
    namespace_sweep_free(&d->sweep);
    mem_free(d->refused);
    mem_free(d);
}

/* An object that is gone or changed meanwhile, or a change of the leader, is no failure to
 * report. */
static bool deletion_failed(const struct command *command, const struct result *r)
{
    bool is_transient = r->http == 404 || r->http == 409 || r->http == 503 || r->http == 504;
    return command->op == COMMAND_DELETE && r->http >= 400 && !is_transient;
}

static void on_answer(struct command *command, const struct result *r)
{
    struct deletion *d = command->data;
    d->in_flight--;
    if (deletion_failed(command, r)) {
        mem_free(d->refused);
        d->refused = mem_strdup(r->message);
    }
    if (!d->in_flight)
        delay_queue_add_at(&d->controller->queue, &d->queue_item, d->controller->now_ms + 1);
    deletion_release(d);
}

static void deletion_send(struct deletion *d, struct command *command)
{
    command->done = on_answer;
    command->data = d;
    d->in_flight++;
    system_send(d->controller->system, command);
}

/* Pods go first, and with them what would make new ones. They keep all else until they have ended: a
 * pod that stops still needs its volumes and accounts, and its network policies still protect it. */
static bool goes_first(const struct kind *kind)
{
    const struct kind *const first[] = {kind_pod, kind_deployment,  kind_replicaset,
                                        kind_rc,  kind_statefulset, kind_daemonset,
                                        kind_job, kind_cronjob,     NULL};
    unsigned i = 0;
    while (first[i] && first[i] != kind) i++;
    return first[i];
}

/* A deleted pod without a grace period has no containers any more, and only waits for somebody else's
 * finalizer. Kubernetes waits for that without end; but its owner may in turn wait for the deletion of
 * another object. */
static bool holds_back(const struct object *pod, int64_t now_s)
{
    enum { FINALIZERS_S = 60 };
    if (!pod->deleted_s || (pod->grace_s > 0 && !pod_is_finished(pod))) return true;
    return now_s < pod->deleted_s + FINALIZERS_S;
}

static bool waits_for_pods(const struct deletion *d)
{
    int64_t now_s = controller_wall_s(d->controller->system);
    struct actor *a = world_first(d->controller->world, kind_pod, d->ns);
    while (a && !holds_back(a->object, now_s)) a = world_next(a, d->ns);
    return a != NULL;
}

/* Sends deletes for the kind's objects in the namespace; returns how many. */
static unsigned delete_objects(struct deletion *d, const struct kind *kind, unsigned budget)
{
    struct namespace_controller *c = d->controller;
    unsigned sent = 0;
    for (struct actor *a = world_first(c->world, kind, d->ns); a && sent < budget;) {
        struct object *o = a->object;
        a = world_next(a, d->ns); /* before sending: a refusal may free the actor */
        if (o->deleted_s) continue;
        struct command *command = command_on(COMMAND_DELETE, o, c->user, d->cause);
        command->propagation = PROPAGATION_BACKGROUND;
        deletion_send(d, command);
        sent++;
    }
    return sent;
}

static unsigned delete_content(struct deletion *d, unsigned budget)
{
    unsigned sent = 0;
    for (int first = 1; first >= 0; first--) {
        if (!first && waits_for_pods(d)) return sent;
        for (unsigned i = 0; i < kind_count() && sent < budget; i++)
            if (kind_at(i)->namespaced && goes_first(kind_at(i)) == first)
                sent += delete_objects(d, kind_at(i), budget - sent);
    }
    return sent;
}

/* The finalizer of this controller. Others in the list belong to somebody else, who removes them
 * through namespaces/finalize. */
static bool is_own_finalizer(struct mp finalizer)
{
    return mp_is(finalizer, "kubernetes");
}

static void finalize(struct deletion *d, const struct object *ns)
{
    struct namespace_controller *c = d->controller;
    struct command *command = command_on_version(COMMAND_UPDATE, ns, c->user, d->cause);
    record_list_auto struct record_list others = {0};
    for (struct mp_iter it = mp_items(doc_path(ns->body, "spec.finalizers")); mp_iter_next(&it);)
        if (!is_own_finalizer(it.value)) record_list_add(&others, FIELD_VALUE(NULL, it.value));
    command->body = edit_field(ns->body, FIELD_LIST("spec.finalizers", &others));
    command->merges_finalizers = true;
    deletion_send(d, command);
}

static bool finalized(const struct object *ns)
{
    for (struct mp_iter it = mp_items(doc_path(ns->body, "spec.finalizers")); mp_iter_next(&it);)
        if (is_own_finalizer(it.value)) return false;
    return true;
}

/* Reports what is left, but not at once: most namespaces are gone after a moment. */
static void write_status(struct deletion *d, const struct object *ns)
{
    struct namespace_controller *c = d->controller;
    if (c->now_ms < d->next_status_ms) return;
    d->next_status_ms = c->now_ms + STATUS_EVERY_MS;
    const char *refused = d->refused ? d->refused : namespace_sweep_obstacle(&d->sweep);
    struct doc *status = namespace_conditions(c->world, ns, refused, controller_wall_s(c->system));
    mem_free(d->refused);
    d->refused = NULL;
    if (!status) return;
    struct command *command = command_on_version(COMMAND_STATUS, ns, c->user, d->cause);
    command->status = status;
    deletion_send(d, command);
}

/* Returns how many deletes were sent. */
static unsigned reconcile(struct deletion *d, unsigned budget)
{
    struct namespace_controller *c = d->controller;
    struct object *ns = world_get(c->world, kind_namespace, NULL, istr_str(d->ns));
    if (!ns || !ns->deleted_s || d->in_flight) return 0;
    if (!d->next_status_ms) d->next_status_ms = c->now_ms + STATUS_EVERY_MS;
    d->in_flight++; /* a refusal may answer at once and must not free `d` */
    unsigned sent = delete_content(d, budget);
    uint64_t next_ms = c->now_ms + RETRY_MS;
    bool swept =
        finalized(ns) || (!waits_for_pods(d) &&
                          namespace_sweep_is_done(&d->sweep, c->system, d->ns, c->user, c->now_ms));
    if (sent || !swept || !world_namespace_empty(c->world, d->ns) || finalized(ns))
        write_status(d, ns);
    else if (c->now_ms < d->stays_until_ms)
        next_ms = d->stays_until_ms;
    else
        finalize(d, ns);
    d->in_flight--;
    delay_queue_add_at(&c->queue, &d->queue_item, next_ms);
    return sent;
}

static void namespace_turn(struct subscriber *s, uint64_t now_ms)
{
    struct namespace_controller *c = controller_of(s);
    c->now_ms = now_ms;
    if (now_ms >= c->next_defaults_ms) {
        c->next_defaults_ms = now_ms + DEFAULTS_EVERY_MS;
        create_default_namespaces(c);
    }
    unsigned budget = controller_budget(c->system);
    while (budget) {
        struct delay_queue_item *item = delay_queue_take(&c->queue, now_ms);
        if (!item) return;
        unsigned sent = reconcile(container_of(item, struct deletion, queue_item), budget);
        budget -= sent < budget ? sent : budget;
    }
}

static void namespace_enqueue(struct namespace_controller *c, const struct object *ns,
                              uint64_t revision)
{
    struct deletion *d = map_get(&c->deletions, ns->id->name, ns->id->name_len);
    if (c->only_defaults || (!d && !ns->deleted_s)) return;
    if (!d) {
        d = mem_new(struct deletion);
        d->ns = istr_get(object_name(ns));
        d->controller = c;
        d->stays_until_ms = controller_now_ms(c->system) + c->terminating_ms;
        delay_queue_item_init(&d->queue_item);
        map_put(&c->deletions, d->ns, strlen(d->ns), d);
    }
    d->cause = revision;
    delay_queue_add(&c->queue, &d->queue_item);
}

static void namespace_changed(struct subscriber *s, const struct change *change)
{
    struct namespace_controller *c = controller_of(s);
    const struct object *any = change_object(change);
    if (any->id->kind == kind_namespace) {
        if (change->after) {
            namespace_enqueue(c, change->after, change->revision);
            return;
        }
        c->next_defaults_ms = 0;
        struct deletion *d = map_get(&c->deletions, any->id->name, any->id->name_len);
        if (d) deletion_release(d);
    } else if (!change->after && any->id->ns && c->deletions.count) {
        struct deletion *d = map_get(&c->deletions, any->id->ns, strlen(any->id->ns));
        if (d) delay_queue_add_at(&c->queue, &d->queue_item, c->now_ms + 1);
    }
}

static void namespace_restored(struct subscriber *s)
{
    struct namespace_controller *c = controller_of(s);
    struct deletion *d;
    for (size_t i = 0; (d = map_next(&c->deletions, &i));) {
        delay_queue_remove(&d->queue_item);
        deletion_release(d);
    }
    for (struct actor *a = world_first(c->world, kind_namespace, NULL); a; a = world_next(a, NULL))
        namespace_enqueue(c, a->object, a->object->revision);
}

static void namespace_lead(struct subscriber *s, bool leads)
{
    struct namespace_controller *c = controller_of(s);
    c->next_defaults_ms = 0;
    if (leads) namespace_restored(s);
}

static struct subscriber *namespace_start(struct system *s, const struct controller_times *times)
{
    struct namespace_controller *c = mem_new(struct namespace_controller);
    c->terminating_ms = times->namespace_terminating_ms;
    c->subscriber = (struct subscriber){.name = "namespace",
                                        .changed = namespace_changed,
                                        .restored = namespace_restored,
                                        .lead = namespace_lead,
                                        .turn = namespace_turn};
    c->system = s;
    c->world = system_world(s);
    c->user = istr_of("system:serviceaccount:kube-system:namespace-controller");
    delay_queue_init(&c->queue);
    namespace_restored(&c->subscriber);
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

static void namespace_leave(struct subscriber *s, unsigned duties)
{
    struct namespace_controller *c = controller_of(s);
    (void)duties;
    c->only_defaults = true;
    namespace_restored(s);
}

static void namespace_stop(struct subscriber *s)
{
    struct namespace_controller *c = controller_of(s);
    list_remove(&s->link);
    struct deletion *d;
    for (size_t i = 0; (d = map_next(&c->deletions, &i));) {
        namespace_sweep_free(&d->sweep);
        mem_free(d->refused);
        mem_free(d);
    }
    map_free(&c->deletions);
    mem_free(c);
}

const struct controller namespace_controller = {.duties = {"namespace"},
                                                .start = namespace_start,
                                                .stop = namespace_stop,
                                                .leave = namespace_leave};
