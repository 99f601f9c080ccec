/* Deletes Event objects that have not been written for event_ttl_ms (one hour by default).
 *
 * A queue holds every write of an Event in time order. When the oldest write has expired, its Event is deleted, unless
 * the Event was written again. In that case the newer write is further back in the queue. */
#include "actors/controllers/common/commands.h"
#include "actors/controllers/common/controller.h"
#include "base/mem.h"
#include "proto/scalar/timefmt.h"

enum {
    DELETES_PER_TURN = 500,
    CHECK_EVERY_MS = 1000,
    FIRST_CHECK_MS = 30 * 1000,
    AHEAD_MS = 2000,
    QUEUE_CAP_FIRST = 1024,
};

struct event_write {
    struct uid uid;
    uint64_t revision;
    int64_t time_ms; /* The time of the log entry. */
    /* The monotonic time at which time_ms was found to be in the future, or 0 if it was not. */
    uint64_t noticed_ms;
};

struct expiry {
    struct subscriber subscriber;
    struct system *system;
    struct world *world;
    istr user;
    uint32_t ttl_ms;
    struct event_write *queue;
    size_t head, count, cap; /* `queue` is a ring buffer. */
    /* Events up to this revision have not been added to the queue yet. */
    uint64_t unlisted_until;
    uint64_t next_check_ms;
    bool began; /* This master has had a turn since it became the leader. */
};

static struct expiry *expiry_of(struct subscriber *s)
{
    return container_of(s, struct expiry, subscriber);
}

static void expiry_grow(struct expiry *c)
{
    size_t cap = c->cap ? c->cap * 2 : QUEUE_CAP_FIRST;
    struct event_write *queue = mem_alloc(cap * sizeof *queue);
    for (size_t i = 0; i < c->count; i++) queue[i] = c->queue[(c->head + i) % c->cap];
    mem_free(c->queue);
    c->queue = queue;
    c->cap = cap;
    c->head = 0;
}

static void expiry_push(struct expiry *c, const struct object *o, int64_t time_ms)
{
    if (c->count >= c->cap) expiry_grow(c);
    c->queue[(c->head + c->count++) % c->cap] =
        (struct event_write){o->id->uid, o->revision, time_ms, 0};
}

/* Returns the Event if this write is its most recent one, and otherwise NULL. */
static struct object *expiry_current(struct expiry *c, const struct event_write *w)
{
    struct actor *a = world_by_uid(c->world, &w->uid);
    return a && a->object && a->object->revision == w->revision ? a->object : NULL;
}

static void expiry_pop(struct expiry *c)
{
    c->head = (c->head + 1) % c->cap;
    c->count--;
}

static void expiry_changed(struct subscriber *s, const struct change *change)
{
    struct expiry *c = expiry_of(s);
    if (change->after && change->after->id->kind == kind_event)
        expiry_push(c, change->after, change->time_ms);
    /* Writes at the head of the queue are dropped without waiting for their expiry if their Event has been written
     * again or deleted. */
    while (c->count && !expiry_current(c, &c->queue[c->head])) expiry_pop(c);
}

/* Estimates when an Event was last written, because a keyframe does not contain that time. The Event's own timestamps
 * are in whole seconds and are rounded up, so that it is never deleted too early. expiry_put_back handles times in the
 * future. */
static int64_t expiry_written_ms(const struct object *o)
{
    static const char *const fields[] = {"lastTimestamp", "series.lastObservedTime"};
    int64_t written_s = o->id->created_s, us;
    for (unsigned i = 0; i < COUNT_OF(fields); i++)
        if (time_parse(mp_str(doc_path(o->body, fields[i])), &us) && us / 1000000 > written_s)
            written_s = us / 1000000;
    return (written_s + 1) * 1000;
}

static int by_time(const void *left, const void *right)
{
    const struct event_write *a = left, *b = right;
    if (a->time_ms != b->time_ms) return a->time_ms < b->time_ms ? -1 : 1;
    return a->revision < b->revision ? -1 : a->revision > b->revision;
}

static void expiry_restored(struct subscriber *s)
{
    struct expiry *c = expiry_of(s);
    c->head = c->count = 0;
    c->unlisted_until = c->world->revision;
}

/* Adds the Events that already existed at the start or came from a keyframe. This is deferred until the first check,
 * because a new leader has more urgent work. */
static void expiry_list_older(struct expiry *c)
{
    if (!c->unlisted_until) return;
    /* Growing moves the head to index 0, which qsort needs. */
    if (c->cap && c->head) expiry_grow(c);
    for (struct actor *a = world_first(c->world, kind_event, NULL); a; a = world_next(a, NULL))
        if (a->object->revision <= c->unlisted_until)
            expiry_push(c, a->object, expiry_written_ms(a->object));
    if (c->count) qsort(c->queue, c->count, sizeof *c->queue, by_time);
    c->unlisted_until = 0;
}

/* Moves the first write to the back of the queue because its time is in the future. Either the clock was ahead when the
 * Event was written, or it is behind now. The write's age is measured with the monotonic clock from now on, so that the
 * Event neither expires too early nor blocks the others. */
static void expiry_put_back(struct expiry *c, uint64_t now_ms)
{
    struct event_write w = c->queue[c->head];
    w.noticed_ms = now_ms;
    expiry_pop(c);
    c->queue[(c->head + c->count++) % c->cap] = w;
}

static void expiry_turn(struct subscriber *s, uint64_t now_ms)
{
    struct expiry *c = expiry_of(s);
    /* The first check is delayed, because a new leader may not have detected yet that its clock is wrong. */
    if (!c->began)
        c->next_check_ms =
            now_ms + (c->ttl_ms / 8 < FIRST_CHECK_MS ? c->ttl_ms / 8 : FIRST_CHECK_MS);
    c->began = true;
    if (now_ms < c->next_check_ms) return;
    c->next_check_ms = now_ms + CHECK_EVERY_MS;
    expiry_list_older(c);
    /* The wall clock is needed here because the times in the log are wall clock times. */
    struct host *host = system_host(c->system);
    int64_t wall_ms = host->wall_ms(host);
    for (unsigned n = 0; n < DELETES_PER_TURN && c->count; n++) {
        const struct event_write w = c->queue[c->head];
        if (!w.noticed_ms && w.time_ms > wall_ms + AHEAD_MS) {
            expiry_put_back(c, now_ms);
            continue;
        }
        bool old =
            w.noticed_ms ? now_ms - w.noticed_ms >= c->ttl_ms : w.time_ms <= wall_ms - c->ttl_ms;
        if (!old) return;
        struct object *o = expiry_current(c, &w);
        expiry_pop(c);
        if (!o) continue;
        /* Queuing the write again retries the deletion later if it fails. */
        expiry_push(c, o, w.time_ms + c->ttl_ms / 8);
        system_send(c->system, command_on_version(COMMAND_DELETE, o, c->user, 0));
    }
}

static void expiry_lead(struct subscriber *s, bool leads)
{
    (void)leads;
    expiry_of(s)->began = false;
}

static struct subscriber *expiry_start(struct system *s, const struct controller_times *times)
{
    struct expiry *c = mem_new(struct expiry);
    c->subscriber = (struct subscriber){.name = "event-expiry",
                                        .changed = expiry_changed,
                                        .restored = expiry_restored,
                                        .lead = expiry_lead,
                                        .turn = expiry_turn};
    c->system = s;
    c->world = system_world(s);
    c->user = istr_of("system:event-expiry");
    c->ttl_ms = times->event_ttl_ms;
    expiry_restored(&c->subscriber);
    world_subscribe(c->world, &c->subscriber);
    return &c->subscriber;
}

static void expiry_stop(struct subscriber *s)
{
    struct expiry *c = expiry_of(s);
    list_remove(&s->link);
    mem_free(c->queue);
    mem_free(c);
}

const struct controller event_expiry_controller = {.start = expiry_start, .stop = expiry_stop};
