/* The controller of ReplicaSets and ReplicationControllers. The two kinds differ only in the format of their selector
 * and in their names. */
#include "actors/controllers/replicaset/replicaset.h"

#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/pods.h"
#include "actors/controllers/replicaset/replicaset_internal.h"
#include "base/mem.h"

enum { SETS_PER_TURN = 2000 };

static struct replica_controller *controller_of(struct subscriber *s)
{
    return container_of(s, struct replica_controller, subscriber);
}

static void replicaset_changed(struct subscriber *s, const struct change *c)
{
    replica_index_changed(controller_of(s), c->before, c->after, c->revision);
}

static void replicaset_restored(struct subscriber *s)
{
    struct replica_controller *c = controller_of(s);
    const struct kind *const kinds[] = {kind_replicaset, kind_rc};
    enum { KINDS = 2 };
    replica_index_clear(c);
    for (unsigned i = 0; i < KINDS; i++)
        for (struct actor *a = world_first(c->world, kinds[i], NULL); a; a = world_next(a, NULL))
            replica_index_changed(c, NULL, a->object, a->object->revision);
}

/* The sets are queued in the world's order instead of hash table order, because the order is visible in the log. */
static void enqueue_all(struct replica_controller *c, const struct kind *kind)
{
    for (struct actor *a = world_first(c->world, kind, NULL); a; a = world_next(a, NULL)) {
        struct replica_set *set = map_get(&c->sets, &a->object->id->uid, sizeof(struct uid));
        set->may_adopt = true;
        set->failures = 0;
        set->tried = false;
        set->next_create_ms = 0;
        delay_queue_add(&c->queue, &set->queue_item);
    }
}

static void replicaset_lead(struct subscriber *s, bool leads)
{
    struct replica_controller *c = controller_of(s);
    if (!leads) return;
    c->now_ms = controller_now_ms(c->system);
    enqueue_all(c, kind_replicaset);
    enqueue_all(c, kind_rc);
}

static void replicaset_turn(struct subscriber *s, uint64_t now_ms)
{
    struct replica_controller *c = controller_of(s);
    c->now_ms = now_ms;
    unsigned budget = controller_budget(c->system);
    for (unsigned n = 0; n < SETS_PER_TURN && budget; n++) {
        struct delay_queue_item *item = delay_queue_take(&c->queue, now_ms);
        if (!item) return;
        struct replica_set *set = container_of(item, struct replica_set, queue_item);
        if (c->left & 1u << replica_is_rc(set)) continue;
        replica_claim_pods(set);
        unsigned sent = replica_scale(set, budget);
        replica_write_status(set);
        budget -= sent < budget ? sent : budget;
    }
}

static struct subscriber *replicaset_start(struct system *s, const struct controller_times *times)
{
    struct replica_controller *c = mem_new(struct replica_controller);
    c->subscriber = (struct subscriber){.name = "replicaset",
                                        .changed = replicaset_changed,
                                        .restored = replicaset_restored,
                                        .lead = replicaset_lead,
                                        .turn = replicaset_turn,
                                        .takes = "pods"};
    c->system = s;
    c->world = system_world(s);
    c->times = *times;
    delay_queue_init(&c->queue);
    c->users[0] = istr_of("system:serviceaccount:kube-system:replicaset-controller");
    c->users[1] = istr_of("system:serviceaccount:kube-system:replication-controller");
    c->recorders[0] = recorder_new(s, "replicaset-controller", c->users[0]);
    c->recorders[1] = recorder_new(s, "replication-controller", c->users[1]);
    replicaset_restored(&c->subscriber);
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

/* The controller keeps its index even if its duties are disabled, because Deployments need to know which sets have
 * pods, whoever creates them. */
static void replicaset_leave(struct subscriber *s, unsigned duties)
{
    controller_of(s)->left = duties;
}

static void replicaset_stop(struct subscriber *s)
{
    struct replica_controller *c = controller_of(s);
    list_remove(&s->link);
    replica_index_clear(c);
    struct replica_namespace *ns;
    for (size_t i = 0; (ns = map_next(&c->namespaces, &i));) mem_free(ns);
    map_free(&c->sets);
    map_free(&c->namespaces);
    map_free(&c->commands);
    recorder_free(c->recorders[0]);
    recorder_free(c->recorders[1]);
    mem_free(c);
}

static bool set_has_pods(const struct replica_controller *c, const struct uid *uid)
{
    const struct replica_set *s = map_get(&c->sets, uid, sizeof *uid);
    const struct object *pod;
    if (s && s->creating) return true;
    for (size_t i = 0; s && (pod = map_next(&s->pods, &i));)
        if (!pod_is_finished(pod)) return true;
    return false;
}

bool replicaset_has_pods(const struct world *w, const struct uid *set)
{
    list_each(it, &w->subscribers)
    {
        struct subscriber *s = container_of(it, struct subscriber, link);
        if (s->changed == replicaset_changed)
            return s->behind || set_has_pods(controller_of(s), set);
    }
    return false;
}

const struct controller replicaset_controller = {.duties = {"replicaset", "replicationcontroller"},
                                                 .start = replicaset_start,
                                                 .stop = replicaset_stop,
                                                 .leave = replicaset_leave};
