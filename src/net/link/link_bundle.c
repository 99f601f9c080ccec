/* Multiplexes many links over one connection, using the protocol described in link.h. Such a set of links is called a
 * bundle. The connection belongs to a separate link, the carrier, whose frames wrap the frames of the others. */
#include "net/link/link_internal.h"

#include <assert.h>

enum {
    NUMBER = 4,
    /* An accepted connection that has no links is closed after this time. */
    IDLE_MS = 10 * 1000,
    /* Reading pauses when this many bytes of replies are unsent, so that a peer that sends without reading cannot
     * exhaust memory. */
    ANSWERS_MAX = 4 * 1024 * 1024,
};

static const char greeting[] = "\x92\xa5links\x01";

bool bundle_is_greeting(const void *bytes, size_t n)
{
    return n == sizeof greeting - 1 && memcmp(bytes, greeting, n) == 0;
}

void bundle_greet(struct link_bundle *b)
{
    link_write(b->carrier, (struct str){0}, STR(greeting));
}

static void bundle_write(struct link *l, struct str bytes)
{
    uint32_t n = l->number;
    char number[NUMBER] = {(char)(n >> 24), (char)(n >> 16), (char)(n >> 8), (char)n};
    link_write(l->bundle->carrier, (struct str){number, NUMBER}, bytes);
}

static void bundle_number(struct link *l, uint32_t number)
{
    l->number = l->bundle->last = number;
    map_put(&l->bundle->by_number, &l->number, sizeof l->number, l);
}

void bundle_send(struct link *l, const void *bytes, size_t n)
{
    struct link_bundle *b = l->bundle;
    assert(n && b->greeted);
    if (l->closing) return;
    if (!l->number) bundle_number(l, b->last + 1);
    if (l->drains != b->drains) l->written = 0;
    l->drains = b->drains;
    l->written += n;
    bundle_write(l, (struct str){bytes, n});
}

/* Estimates the queued bytes of a multiplexed link. The result is the connection's queue length, capped at what this
 * link has written since that queue was last empty. */
size_t bundle_queued(const struct link *l)
{
    size_t all = conn_queued(l->conn);
    if (l->drains != l->bundle->drains) return 0;
    return all < l->written ? all : (size_t)l->written;
}

static void bundle_part(struct link *l, int code, const char *why)
{
    struct link_bundle *b = l->bundle;
    l->closing = true;
    l->why = mem_new(struct error);
    error_set(l->why, code, "%s", why);
    if (l->number) map_del(&b->by_number, &l->number, sizeof l->number);
    list_remove(&l->place);
    list_push(&b->ended, &l->place);
    conn_request_sent_event(l->conn);
}

/* Closes one multiplexed link. After a timeout the connection itself may be broken, so new links to this peer use a
 * different connection. */
void bundle_close(struct link *l, int code, const char *why)
{
    struct link_bundle *b = l->bundle;
    if (l->number) bundle_write(l, (struct str){0});
    if (code == E_TIMEOUT) b->worn = true;
    bundle_part(l, code, why);
    /* The connection is still being established and its last link is gone, so no later event would close it. */
    if (!b->greeted && list_empty(&b->opening)) bundle_end_if_unused(b);
}

void bundle_end_if_unused(struct link_bundle *b)
{
    if (!list_empty(&b->opening) || !list_empty(&b->open)) return;
    if (!b->server || b->server->closing)
        link_close(b->carrier, E_CLOSED, "no link uses the connection any more");
    else
        conn_set_deadline(b->carrier->conn, IDLE_MS);
}

static void bundle_finish(struct link_bundle *b, struct link *l, const struct error *why)
{
    l->closing = true;
    b->count--;
    l->events.closed(l, l->why ? l->why : why);
    mem_free(l->why);
    mem_free(l);
}

static void bundle_finish_ended(struct link_bundle *b, const struct error *why)
{
    for (struct list *it; (it = list_shift(&b->ended));)
        bundle_finish(b, container_of(it, struct link, place), why);
}

/* Runs the pending `open` and `closed` callbacks of the bundle's links, and resumes reading once the output queue is
 * empty. The callbacks are deferred to this point because they must run from the event loop, never from inside a call
 * that the owner makes. */
void bundle_on_sent(struct link_bundle *b)
{
    struct list *it;
    struct conn *c = b->carrier->conn;
    if (!conn_queued(c)) b->drains++;
    while (b->greeted && (it = list_shift(&b->opening))) {
        struct link *l = container_of(it, struct link, place);
        list_push(&b->open, &l->place);
        if (l->events.open) l->events.open(l);
    }
    bool ended = !list_empty(&b->ended);
    bundle_finish_ended(b, NULL);
    if (ended) bundle_end_if_unused(b);
    if (conn_queued(c)) return;
    b->answers = 0;
    conn_pause(c, false);
}

void bundle_throttle(struct link_bundle *b, bool hold)
{
    static const char number[NUMBER];
    link_write(b->carrier, (struct str){number, NUMBER}, hold ? STR("\1") : STR("\0"));
}

/* Returns the link that a frame is addressed to, and accepts a new link if the frame is its first. Returns NULL if this
 * side has closed the link or the peer has violated the protocol. */
static struct link *bundle_receiver(struct link_bundle *b, uint32_t number, size_t n)
{
    struct link *l = map_get(&b->by_number, &number, sizeof number);
    if (l || (number && number <= b->last)) return l;
    if (!b->server || b->server->closing || number != b->last + 1 || !n) {
        link_close(b->carrier, E_INVALID, "a frame for a link that does not exist");
        return NULL;
    }
    l = link_new(&b->options, NULL);
    bundle_add(b, l);
    list_remove(&l->place);
    list_push(&b->open, &l->place);
    bundle_number(l, number);
    conn_set_deadline(l->conn, 0);
    l->data = b->server->accepted(b->server->arg, l);
    return l;
}

static void bundle_deliver(struct link_bundle *b, uint32_t number, const char *bytes, size_t n)
{
    uint64_t written = b->carrier->written;
    struct link *l = bundle_receiver(b, number, n);
    if (l && !n)
        bundle_part(l, E_CLOSED, "closed by the peer");
    else if (l)
        l->events.frame(l, bytes, n);
    b->answers += b->carrier->written - written;
    if (b->server && b->answers > ANSWERS_MAX) conn_pause(b->carrier->conn, true);
}

static void bundle_on_greeting(struct link_bundle *b, const void *bytes, size_t n)
{
    b->greeted = bundle_is_greeting(bytes, n);
    if (!b->greeted) {
        link_pool_fall_back(b);
        return;
    }
    link_pool_agreed(b->pool);
    conn_request_sent_event(b->carrier->conn);
}

static void bundle_on_frame(struct link *carrier, const void *bytes, size_t n)
{
    struct link_bundle *b = carrier->carries;
    const unsigned char *at = bytes;
    if (b->pool) b->heard_ms = link_pool_now_ms(b->pool);
    if (!b->greeted) {
        bundle_on_greeting(b, bytes, n);
        return;
    }
    if (n < NUMBER) {
        link_close(carrier, E_INVALID, "received a frame without a link number");
        return;
    }
    uint32_t number = (uint32_t)at[0] << 24 | (uint32_t)at[1] << 16 | (uint32_t)at[2] << 8 | at[3];
    if (!number && b->pool && n == NUMBER + 1)
        b->held = at[NUMBER];
    else
        bundle_deliver(b, number, (const char *)bytes + NUMBER, n - NUMBER);
}

static void bundle_on_closed(struct link *carrier, const struct error *why)
{
    struct link_bundle *b = carrier->carries;
    struct list *it;
    list_remove(&b->all); /* Unlink the bundle first, so that it gets no new links. */
    while ((it = list_shift(&b->opening)) || (it = list_shift(&b->open))) list_push(&b->ended, it);
    bundle_finish_ended(b, why);
    if (b->server) link_listener_put(b->server);
    map_free(&b->by_number);
    mem_free(b);
}

struct link_bundle *bundle_new(struct link *carrier, const struct link_options *options)
{
    static const struct link_events events = {.frame = bundle_on_frame, .closed = bundle_on_closed};
    struct link_bundle *b = mem_new(struct link_bundle);
    b->carrier = carrier;
    b->options = *options;
    list_init(&b->opening);
    list_init(&b->open);
    list_init(&b->ended);
    carrier->carries = b;
    carrier->events = events;
    carrier->frame_max += NUMBER;
    return b;
}

void bundle_add(struct link_bundle *b, struct link *l)
{
    l->bundle = b;
    l->conn = b->carrier->conn;
    b->count++;
    list_push(&b->opening, &l->place);
    if (b->greeted) conn_request_sent_event(l->conn);
}

void bundle_accept(struct link *carrier, struct link_listener *from)
{
    static const struct error why = {E_CLOSED, "the connection carries many links"};
    carrier->events.closed(carrier, &why);
    struct link_bundle *b = bundle_new(carrier, &from->options);
    b->server = from;
    b->greeted = true;
    from->users++;
    list_push(&from->bundles, &b->all);
    bundle_greet(b);
    bundle_end_if_unused(b);
    if (from->held) bundle_throttle(b, true);
}
