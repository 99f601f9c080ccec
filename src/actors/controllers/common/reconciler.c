#include "actors/controllers/common/reconciler.h"

#include "base/mem.h"

#include <assert.h>

static struct reconciler *reconciler_of(struct subscriber *s)
{
    return container_of(s, struct reconciler, subscriber);
}

static void reconciler_changed(struct subscriber *s, const struct change *change)
{
    struct reconciler *r = reconciler_of(s);
    if (r->type->changed) r->type->changed(r, change);
}

static void reconciler_restored(struct subscriber *s)
{
    struct reconciler *r = reconciler_of(s);
    if (r->type->restored) r->type->restored(r);
}

static void reconciler_lead(struct subscriber *s, bool leads)
{
    struct reconciler *r = reconciler_of(s);
    work_queue_clear(&r->queue);
    r->queue.is_closed = !leads;
    if (leads) r->type->add_all(r);
}

static void reconciler_turn(struct subscriber *s, uint64_t now_ms)
{
    struct reconciler *r = reconciler_of(s);
    const struct reconciler_type *type = r->type;
    if (type->turn) type->turn(r, now_ms);
    do {
        if (type->respects_budget && !controller_budget(r->system)) return;
        if (type->one_at_a_time && r->queue.in_flight) return;
        /* Scans advance only as fast as items are taken, so a new change does not wait behind a whole kind. */
        bool scanned = work_queue_scan_next(&r->queue);
        struct work_item *item = work_queue_take(&r->queue, now_ms);
        if (!item && !scanned) return;
        if (!item) continue;
        type->reconcile(r, item);
        work_item_done(item);
    } while (!system_turn_is_over(r->system));
}

static void reconciler_answered(struct work_item *item, const struct command *command,
                                const struct result *result)
{
    struct reconciler *r = container_of(item->queue, struct reconciler, queue);
    r->type->answered(r, item, command, result);
}

struct subscriber *reconciler_start(const struct reconciler_type *type, struct system *s,
                                    const struct controller_times *times)
{
    assert(!type->size || type->size >= sizeof(struct reconciler));
    struct reconciler *r = mem_zalloc(type->size ? type->size : sizeof *r);
    r->subscriber = (struct subscriber){.name = type->name,
                                        .changed = reconciler_changed,
                                        .restored = reconciler_restored,
                                        .lead = reconciler_lead,
                                        .turn = reconciler_turn,
                                        .takes = type->takes,
                                        .starts_last = type->starts_last};
    r->type = type;
    r->system = s;
    r->world = system_world(s);
    work_queue_init(&r->queue, s, type->user);
    r->queue.is_closed = true;
    if (type->answered) r->queue.answered = reconciler_answered;
    if (type->init) type->init(r, times);
    world_subscribe(r->world, &r->subscriber);
    reconciler_restored(&r->subscriber);
    return &r->subscriber;
}

void reconciler_stop(struct subscriber *s)
{
    struct reconciler *r = reconciler_of(s);
    list_remove(&s->link);
    work_queue_free(&r->queue);
    if (r->type->free) r->type->free(r);
    mem_free(r);
}

void reconciler_leave(struct subscriber *s, unsigned duties)
{
    reconciler_of(s)->left = duties;
}
