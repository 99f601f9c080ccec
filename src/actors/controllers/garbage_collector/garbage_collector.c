/* The garbage collector deletes dependents whose owners no longer exist.
 *
 * If all owners of a dependent are gone, the dependent is deleted. If some remain, only the references to the others
 * are removed. An owner that is deleted in the foreground waits until its dependents are gone. An owner that orphans
 * its dependents waits until they no longer refer to it. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "actors/controllers/garbage_collector/garbage_collector_internal.h"
#include "actors/objects/world/legacy.h"
#include "base/mem.h"
#include "proto/object/finalizers.h"
#include "proto/object/object_fields.h"
#include "proto/object/owners.h"

enum { RETRY_MS = 100 };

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
}

static void on_answer(struct command *command, const struct result *r)
{
    struct pending_command *p = command->data;
    struct collector *c = p->collector;
    map_del(&c->pending, &p->object, sizeof p->object);
    struct owner *o = owners_find(c, &p->owner), *as_owner = owners_find(c, &p->object);
    const struct actor *a = world_by_uid(c->world, &p->object);
    /* A command that leaves the object as it was must not be repeated at once, whatever its result. */
    bool failed = r->http >= 400 || (a && a->object->revision == command->revision);
    mem_free(p);
    if (o && result_calls_for_backoff(r))
        owner_back_off(c, o);
    else if (o && failed && o->next_ms <= c->now_ms)
        o->next_ms = c->now_ms + RETRY_MS;
    /* The object was skipped in both of its roles while the command was in flight. */
    if (a) owners_recheck(c, a->object);
    if (as_owner && owner_waits(as_owner))
        delay_queue_add_at(&c->queue, &as_owner->queue_item, as_owner->next_ms);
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
    mp_each(it, list) {
        struct uid uid;
        struct object *owner = NULL;
        if (owner_reference_uid(it.value, &uid)) owner = owners_object(c, &uid, dependent->id->ns);
        if (!owner) owner_check_namespace(c, dependent, it.value);
        bool orphans = owner && owner->deleted_s && body_has_finalizer(owner->body, "orphan");
        bool waits = owner && owner_is_in_foreground(owner);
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
    return as_owner && ident_set_count(&as_owner->dependents);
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

/* Sends at most one command for the dependent. */
static void settle_dependent(struct collector *c, const struct owner *by, const struct object *o)
{
    if (has_pending(c, o)) return;
    struct owner_summary sum = summarize_owners(c, o);
    if (sum.removed && by->is_made_up && !owner_made_up_counts(c, o)) sum.removed = 0;
    bool strips = sum.removed && sum.keeping,
         deletes = sum.removed && !sum.keeping && !o->deleted_s;
    if (strips) remove_references(c, by, o, &sum);
    bool breaks_cycle = sum.foreground && !strips && !deletes && ownership_cycle_suspected(c, o);
    if (deletes) delete_dependent(c, by, o, sum.foreground);
    if (breaks_cycle) break_cycle(c, by, o);
    record_list_free(&sum.kept);
}

/* Returns the next dependent to check, or NULL if none is due. */
static const struct object *next_dependent(struct collector *c, struct owner *o)
{
    if (o->recheck_from || c->now_ms >= o->next_ms) {
        const struct object *changed = ident_set_step(&o->unchecked, c->world, &o->recheck_from);
        if (changed) {
            ident_set_update(&o->unchecked, changed->id, -1);
            /* The walk below has yet to reach the others. */
            if (ident_key(changed->id) < o->check_from) return changed;
        } else {
            o->recheck_from = 0;
        }
    }
    return ident_set_step(&o->dependents, c->world, &o->check_from);
}

static void remove_finalizer(struct collector *c, const struct owner *o,
                             const struct object *object, const char *finalizer)
{
    if (has_pending(c, object)) return;
    struct command *command = command_on_version(COMMAND_UPDATE, object, c->user, o->cause);
    command->body = body_without_finalizer(object->body, finalizer);
    send(c, o, object, command);
}

static bool must_stop(struct collector *c)
{
    return system_turn_is_over(c->system) || !controller_budget(c->system);
}

/* Removes the owner's finalizer when possible, and processes its dependents, oldest first. */
static void reconcile(struct collector *c, struct owner *o)
{
    const struct actor *a = world_by_uid(c->world, &o->uid);
    if (!owner_refresh(c, o, a ? a->object : NULL)) return;
    if (a && o->state == OWNER_ORPHANS && !ident_set_count(&o->dependents))
        remove_finalizer(c, o, a->object, "orphan");
    if (a && o->state == OWNER_FOREGROUND && !o->blocking)
        remove_finalizer(c, o, a->object, "foregroundDeletion");
    for (const struct object *dependent; (dependent = next_dependent(c, o));) {
        settle_dependent(c, o, dependent);
        if (!must_stop(c)) continue;
        delay_queue_add(&c->queue, &o->queue_item);
        return;
    }
    if (ident_set_count(&o->unchecked)) delay_queue_add_at(&c->queue, &o->queue_item, o->next_ms);
}

static void gc_turn(struct subscriber *s, uint64_t now_ms)
{
    struct collector *c = collector_of(s);
    c->now_ms = now_ms;
    if (!controller_budget(c->system)) return;
    for (struct delay_queue_item *item; (item = delay_queue_take(&c->queue, now_ms));) {
        reconcile(c, container_of(item, struct owner, queue_item));
        if (must_stop(c)) return;
    }
}

static void gc_changed(struct subscriber *s, const struct change *change)
{
    struct collector *c = collector_of(s);
    if (legacy_is_changed_by(change)) c->watching_since = c->world->revision;
    owners_changed(c, change->before, change->after, change->revision);
}

static void gc_restored(struct subscriber *s)
{
    struct collector *c = collector_of(s);
    c->watching_since = c->world->revision;
    owners_clear(c);
}

static struct subscriber *gc_start(struct system *s, const struct controller_times *times)
{
    (void)times;
    struct collector *c = mem_new(struct collector);
    c->subscriber = (struct subscriber){.name = "gc",
                                        .changed = gc_changed,
                                        .restored = gc_restored,
                                        .turn = gc_turn,
                                        .takes = "*"};
    c->system = s;
    c->world = system_world(s);
    c->user = istr_of("system:serviceaccount:kube-system:generic-garbage-collector");
    c->watching_since = c->world->revision;
    c->recorder = recorder_new(s, "garbage-collector-controller", c->user);
    delay_queue_init(&c->queue);
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

static void gc_stop(struct subscriber *s)
{
    struct collector *c = collector_of(s);
    list_remove(&s->link);
    owners_clear(c);
    map_free(&c->pending);
    recorder_free(c->recorder);
    mem_free(c);
}

const struct controller garbage_collector = {
    .duties = {"garbagecollector"}, .start = gc_start, .stop = gc_stop};
