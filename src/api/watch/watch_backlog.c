/* The backlog of a watch on a custom resource with a conversion webhook. Events wait here, in order, until their
 * objects have been converted to the client's version. The backlog counts as data buffered for the client, so a slow
 * webhook has the same effect as a slow reader. */
#include "api/watch/watch.h"

#include "api/server/conversion.h"
#include "base/mem.h"

struct watch_backlog {
    /* The waiting changes, which hold references to their objects. One without objects marks the end of the initial
     * events. */
    struct feed_change *items;
    size_t count, cap, bytes;
    size_t converting; /* The number of leading items that are being converted. */
    bool pumps;        /* The watch is paused until the current conversion finishes. */
};

struct watch_backlog *watch_backlog_new(void)
{
    return mem_new(struct watch_backlog);
}

static size_t change_size(const struct feed_change *c)
{
    const struct object *o = c->after ? c->after : c->before;
    return 256 + (o ? o->body->len + status_size(o->status) : 0);
}

static void backlog_drop(struct watch_backlog *b, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        b->bytes -= change_size(&b->items[i]);
        object_unref(b->items[i].before);
        object_unref(b->items[i].after);
    }
    b->count -= count;
    if (b->count) memmove(b->items, b->items + count, b->count * sizeof *b->items);
}

void watch_backlog_free(struct watch_backlog *b)
{
    if (!b) return;
    backlog_drop(b, b->count);
    mem_free(b->items);
    mem_free(b);
}

size_t watch_backlog_bytes(const struct watch *w)
{
    return w->backlog ? w->backlog->bytes : 0;
}

void watch_backlog_pump_after(struct watch *w)
{
    w->backlog->pumps = true;
}

static void backlog_send(struct watch *w, struct object **converted)
{
    const struct watch_backlog *b = w->backlog;
    for (size_t i = 0; i < b->converting; i++) {
        struct feed_change c = b->items[i];
        struct encoded_events events = {.count = 0};
        if (c.before) c.before = *converted++;
        if (c.after) c.after = *converted++;
        if (c.before || c.after)
            watch_write_change(w, &c, &events);
        else
            watch_write_bookmark(w, c.revision, true);
        encoded_events_free(&events);
    }
}

static void backlog_start(struct watch *w);

static void backlog_converted(struct conversion *c)
{
    struct watch *w = c->data;
    struct watch_backlog *b = w->backlog;
    bool open = w->phase != WATCH_OVER && w->request->x && !w->failed;
    if (open && c->err.code) {
        watch_send_error(w, &(struct status){.code = 500, .message = c->err.text});
        w->failed = true;
    } else if (open) {
        backlog_send(w, c->objects);
    }
    backlog_drop(b, open && !w->failed ? b->converting : b->count);
    b->converting = 0;
    if (open && b->pumps) watch_pump_later(w);
    b->pumps = false;
    backlog_start(w);
    conversion_free(c);
}

static void backlog_start(struct watch *w)
{
    struct watch_backlog *b = w->backlog;
    if (b->converting || !b->count) return;
    mem_auto struct object **objects = mem_alloc(2 * b->count * sizeof(struct object *));
    size_t n = 0;
    for (size_t i = 0; i < b->count; i++) {
        if (b->items[i].before) objects[n++] = b->items[i].before;
        if (b->items[i].after) objects[n++] = b->items[i].after;
    }
    b->converting = b->count;
    request_start_conversion(w->request, conversion_new(definition_of(w->encoder.version->kind),
                                                        objects, n, backlog_converted, w));
}

void watch_backlog_add(struct watch *w, const struct feed_change *c)
{
    struct watch_backlog *b = w->backlog;
    struct object *any = c->after ? c->after : c->before;
    if (w->failed || (any && !watch_is_about(w, any))) return;
    /* Only selectors need the version before the change, so it is not converted for a watch without them. */
    bool selects = filter_selects(&w->filter);
    struct object *before = c->before && !selects ? any : c->before;
    mem_grow(b->items, b->count, b->cap, 4);
    b->items[b->count++] =
        (struct feed_change){c->type, c->revision, object_ref(before), object_ref(c->after)};
    b->bytes += change_size(c);
    backlog_start(w);
}
