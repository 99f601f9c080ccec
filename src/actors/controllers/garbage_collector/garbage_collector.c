/* The garbage collector deletes dependents whose owners no longer exist.
 *
 * If all owners of a dependent are gone, the dependent is deleted. If some remain, only the references to the others
 * are removed. An owner that is deleted in the foreground waits until its dependents are gone. An owner that orphans
 * its dependents waits until they no longer refer to it. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/common/object_body.h"
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"

enum { OWNERS_PER_TURN = 2000, RETRY_MS = 100 };

static struct collector *collector_of(struct subscriber *s)
{
    return container_of(s, struct collector, subscriber);
}

/* All rejections within one attempt increase the backoff only once, however many dependents the owner has. */
static void owner_back_off(struct collector *c, struct owner *o)
{
    if (c->now_ms >= o->backoff_until_ms)
        o->backoff_until_ms = c->now_ms + command_backoff_ms(++o->refusals);
    o->next_ms = o->backoff_until_ms;
    delay_queue_add_at(&c->queue, &o->queue_item, o->next_ms);
}

static void on_answer(struct command *command, const struct result *r)
{
    struct pending_command *p = command->data;
    struct collector *c = p->collector;
    map_del(&c->pending, &p->object, sizeof p->object);
    struct owner *o = owners_find(c, &p->owner);
    mem_free(p);
    if (o && result_calls_for_backoff(r))
        owner_back_off(c, o);
    else if (o && r->http >= 400)
        delay_queue_add_at(&c->queue, &o->queue_item, c->now_ms + RETRY_MS);
}

static void send(struct collector *c, const struct owner *o, const struct object *object,
                 struct command *command)
{
    struct pending_command *p = mem_new(struct pending_command);
    p->object = object->id->uid;
    p->owner = o->uid;
    p->collector = c;
    map_put(&c->pending, &p->object, sizeof p->object, p);
    command->done = on_answer;
    command->data = p;
    system_send(c->system, command);
}

static bool has_pending(const struct collector *c, const struct object *o)
{
    return map_get(&c->pending, &o->id->uid, sizeof o->id->uid) != NULL;
}

struct owner_summary { /* A summary of the states of all owners of one dependent. */
    /* The number of owners that keep the dependent alive, either by staying or by orphaning it. */
    unsigned keeping;
    /* The number of references to remove, because the owner is gone or is waiting for this dependent. */
    unsigned removed;
    bool foreground;         /* At least one owner is being deleted in the foreground. */
    struct record_list kept; /* The references to the owners that stay. */
};

static struct owner_summary summarize_owners(const struct collector *c,
                                             const struct object *dependent)
{
    struct owner_summary sum = {0};
    struct mp list = doc_path(dependent->body, "metadata.ownerReferences");
    for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
        struct uid uid;
        struct object *owner = NULL;
        if (owner_reference_uid(it.value, &uid)) owner = owners_object(c, &uid, dependent->id->ns);
        bool orphans = owner && owner->deleted_s && body_has_finalizer(owner->body, "orphan");
        bool waits =
            owner && owner->deleted_s && body_has_finalizer(owner->body, "foregroundDeletion");
        bool stays = owner ? !waits && !orphans : !owner_is_gone(c, dependent, it.value);
        if (stays) {
            record_list_add(&sum.kept, FIELD_VALUE(NULL, it.value));
            sum.keeping++;
        } else {
            sum.removed++;
            /* An orphaned dependent survives even if it has no owner left. */
            if (orphans) sum.keeping++;
            sum.foreground |= waits;
        }
    }
    return sum;
}

static void remove_references(struct collector *c, const struct owner *by, const struct object *o,
                              struct owner_summary *sum)
{
    struct command *command = command_on_version(COMMAND_UPDATE, o, c->user, by->cause);
    command->body =
        edit_field(o->body, OMIT_EMPTY(FIELD_LIST("metadata.ownerReferences", &sum->kept)));
    send(c, by, o, command);
}

static bool has_dependents(const struct collector *c, const struct object *o)
{
    struct owner *as_owner = owners_find(c, &o->id->uid);
    return as_owner && as_owner->dependents.count;
}

static void delete_dependent(struct collector *c, const struct owner *by, const struct object *o,
                             bool foreground)
{
    struct command *command = command_on_version(COMMAND_DELETE, o, c->user, by->cause);
    if (body_has_finalizer(o->body, "orphan"))
        command->propagation = PROPAGATION_ORPHAN;
    else if ((foreground && has_dependents(c, o)) ||
             body_has_finalizer(o->body, "foregroundDeletion"))
        command->propagation = PROPAGATION_FOREGROUND;
    else
        command->propagation = PROPAGATION_BACKGROUND;
    send(c, by, o, command);
}

static void break_cycle(struct collector *c, const struct owner *by, const struct object *o)
{
    struct command *command = command_on_version(COMMAND_UPDATE, o, c->user, by->cause);
    command->body = ownership_cycle_broken(o);
    send(c, by, o, command);
}

/* Sends at most one command for the dependent, and returns whether it sent one. */
static bool settle_dependent(struct collector *c, const struct owner *by, const struct object *o)
{
    if (has_pending(c, o)) return false;
    struct owner_summary sum = summarize_owners(c, o);
    bool strips = sum.removed && sum.keeping,
         deletes = sum.removed && !sum.keeping && !o->deleted_s;
    if (strips) remove_references(c, by, o, &sum);
    bool breaks_cycle = sum.foreground && !strips && !deletes && ownership_cycle_suspected(c, o);
    if (deletes) delete_dependent(c, by, o, sum.foreground);
    if (breaks_cycle) break_cycle(c, by, o);
    record_list_free(&sum.kept);
    return strips || deletes || breaks_cycle;
}

static int by_creation(const void *left, const void *right)
{
    const struct ident *a = *(struct ident *const *)left, *b = *(struct ident *const *)right;
    return a->created_revision < b->created_revision ? -1 : a != b;
}

/* Processes the owner's dependents, oldest first, until `budget` commands have been sent. Returns the number sent. */
static unsigned settle_dependents(struct collector *c, struct owner *o, unsigned budget)
{
    size_t n = 0;
    mem_auto struct ident **all = mem_alloc((o->dependents.count + 1) * sizeof(struct ident *));
    struct ident *id;
    for (size_t i = 0; (id = map_next(&o->dependents, &i));) all[n++] = id;
    qsort(all, n, sizeof(struct ident *), by_creation);
    unsigned sent = 0;
    for (size_t i = 0; i < n && sent < budget; i++) {
        struct actor *a = world_by_uid(c->world, &all[i]->uid);
        if (a && a->object) sent += settle_dependent(c, o, a->object);
    }
    return sent;
}

/* Returns whether a dependent's reference to this owner has blockOwnerDeletion set. */
static bool is_blocked(const struct collector *c, const struct owner *o)
{
    struct ident *id;
    for (size_t i = 0; (id = map_next(&o->dependents, &i));) {
        struct actor *a = world_by_uid(c->world, &id->uid);
        if (!a || !a->object) continue;
        struct mp list = doc_path(a->object->body, "metadata.ownerReferences");
        for (struct mp_iter it = mp_items(list); mp_iter_next(&it);) {
            struct uid uid;
            if (owner_reference_uid(it.value, &uid) && uid_equal(&uid, &o->uid) &&
                mp_bool(mp_get(it.value, "blockOwnerDeletion"), false))
                return true;
        }
    }
    return false;
}

static void remove_finalizer(struct collector *c, const struct owner *o,
                             const struct object *object, const char *finalizer)
{
    if (has_pending(c, object)) return;
    struct command *command = command_on_version(COMMAND_UPDATE, object, c->user, o->cause);
    command->body = body_without_finalizer(object->body, finalizer);
    send(c, o, object, command);
}

/* Removes the owner's finalizer when possible, and processes its dependents. Returns the number of commands sent for
 * the dependents. */
static unsigned reconcile(struct collector *c, struct owner *o, unsigned budget)
{
    struct actor *a = world_by_uid(c->world, &o->uid);
    struct object *object = a ? a->object : NULL;
    bool waits = object && o->waits;
    if (waits && body_has_finalizer(object->body, "orphan")) {
        if (!o->dependents.count) remove_finalizer(c, o, object, "orphan");
    } else if (waits && !is_blocked(c, o)) {
        remove_finalizer(c, o, object, "foregroundDeletion");
    }
    if (!o->dependents.count) return 0;
    if (c->now_ms < o->next_ms) {
        delay_queue_add_at(&c->queue, &o->queue_item, o->next_ms);
        return 0;
    }
    unsigned sent = settle_dependents(c, o, budget);
    /* The owner is requeued until there is nothing left to send. A waiting owner is also queued whenever one of its
     * dependents is removed. */
    if (sent)
        delay_queue_add_at(&c->queue, &o->queue_item, c->now_ms + (sent < budget ? RETRY_MS : 1));
    else
        o->next_ms = c->now_ms + RETRY_MS;
    return sent;
}

static void gc_turn(struct subscriber *s, uint64_t now_ms)
{
    struct collector *c = collector_of(s);
    c->now_ms = now_ms;
    unsigned budget = controller_budget(c->system);
    for (unsigned n = 0; n < OWNERS_PER_TURN && budget; n++) {
        struct delay_queue_item *item = delay_queue_take(&c->queue, now_ms);
        if (!item) return;
        unsigned sent = reconcile(c, container_of(item, struct owner, queue_item), budget);
        budget -= sent < budget ? sent : budget;
    }
}

static void gc_changed(struct subscriber *s, const struct change *change)
{
    owners_changed(collector_of(s), change->before, change->after, change->revision);
}

static void gc_restored(struct subscriber *s)
{
    struct collector *c = collector_of(s);
    owners_clear(c);
    for (unsigned i = 0; i < kind_count(); i++) {
        const struct kind *kind = kind_at(i);
        if (kind == kind_pod) continue;
        for (struct actor *a = world_first(c->world, kind, NULL); a; a = world_next(a, NULL))
            owners_changed(c, NULL, a->object, a->object->revision);
    }
}

/* A new leader queues all owners that need work, because commands of the previous leader may have been lost. */
static void gc_lead(struct subscriber *s, bool leads)
{
    if (leads) owners_enqueue_all(collector_of(s));
}

static struct subscriber *gc_start(struct system *s, const struct controller_times *times)
{
    (void)times;
    struct collector *c = mem_new(struct collector);
    c->subscriber = (struct subscriber){.name = "gc",
                                        .changed = gc_changed,
                                        .restored = gc_restored,
                                        .lead = gc_lead,
                                        .turn = gc_turn,
                                        .takes = "pods"};
    c->system = s;
    c->world = system_world(s);
    c->user = istr_of("system:serviceaccount:kube-system:generic-garbage-collector");
    delay_queue_init(&c->queue);
    gc_restored(&c->subscriber);
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

static void gc_stop(struct subscriber *s)
{
    struct collector *c = collector_of(s);
    list_remove(&s->link);
    owners_clear(c);
    map_free(&c->pending);
    mem_free(c);
}

const struct controller garbage_collector = {
    .duties = {"garbagecollector"}, .start = gc_start, .stop = gc_stop};
