#include "net/link/link_internal.h"

#include "base/wipe.h"
#include "net/conn/conn_session.h"

#include <assert.h>

enum {
    LINK_FRAME_MAX = 16 * 1024 * 1024,
    LINK_HEAD = 4,
    /* The largest buffer for reassembling frames that is kept for reuse. A larger one is freed after its frame. */
    LINK_ASSEMBLY_KEPT = 64 * 1024,
};

struct link_done {
    struct link_done *next;
    uint64_t end; /* The value of the link's `written` counter at the end of the frame. */
    void (*done)(void *arg, int status);
    void *arg;
};

static size_t link_size(const char *head)
{
    const unsigned char *b = (const unsigned char *)head;
    return (size_t)b[0] << 24 | (size_t)b[1] << 16 | (size_t)b[2] << 8 | b[3];
}

static bool link_accepts(struct link *l, size_t n)
{
    if (n <= l->frame_max) return true;
    mem_auto char *why = mem_printf("%s: a frame of %zu bytes exceeds the limit of %zu",
                                    conn_address(l->conn), n, l->frame_max);
    link_close(l, E_TOOBIG, why);
    return false;
}

/* Delivers a frame to the link's owner, unless it is a first frame that switches the connection to multiplexing. */
static void link_deliver(struct link *l, const char *bytes, size_t n)
{
    struct link_listener *from = l->accepted_by;
    l->accepted_by = NULL;
    if (from && bundle_is_greeting(bytes, n))
        bundle_accept(l, from);
    else
        l->events.frame(l, bytes, n);
    if (from) link_listener_put(from);
}

/* Appends bytes to the partially received frame, and delivers the frame once it is complete. Returns the number of
 * bytes consumed. */
static size_t link_assemble(struct link *l, const char *bytes, size_t n)
{
    size_t used = 0;
    while (used < n && l->in.len < LINK_HEAD) buf_putc(&l->in, bytes[used++]);
    if (l->in.len < LINK_HEAD) return used;
    size_t size = link_size(l->in.data);
    if (!link_accepts(l, size)) return n;
    size_t missing = LINK_HEAD + size - l->in.len;
    size_t take = n - used < missing ? n - used : missing;
    buf_append(&l->in, bytes + used, take);
    if (take == missing) {
        /* Detach the buffer first, because the callback may close the link. */
        struct buf whole = l->in;
        l->in = BUF_INIT;
        link_deliver(l, whole.data + LINK_HEAD, size);
        if (whole.cap <= LINK_ASSEMBLY_KEPT && !l->in.data) {
            buf_wipe(&whole);
            l->in = whole;
        } else {
            buf_free(&whole);
        }
    }
    return used + take;
}

static void link_free(struct link *l)
{
    if (l->accepted_by) link_listener_put(l->accepted_by);
    buf_free(&l->in);
    mem_free(l);
}

static void link_on_data(struct conn *c, const char *bytes, size_t n)
{
    struct link *l = conn_owner(c);
    l->receiving = true;
    while (n && !l->closing) {
        size_t size = n >= LINK_HEAD ? link_size(bytes) : 0;
        size_t used;
        if (!l->in.len && n >= LINK_HEAD && size <= l->frame_max && n - LINK_HEAD >= size) {
            /* The input holds the whole frame, so it is delivered without a copy. */
            link_deliver(l, bytes + LINK_HEAD, size);
            used = LINK_HEAD + size;
        } else {
            used = link_assemble(l, bytes, n);
        }
        bytes += used;
        n -= used;
    }
    l->receiving = false;
    if (!l->conn) link_free(l);
}

static void link_on_open(struct conn *c)
{
    struct link *l = conn_owner(c);
    if (l->events.open) l->events.open(l);
}

static void link_complete_sends(struct link *l, uint64_t taken, int status)
{
    struct link_done *d;
    while ((d = l->waiting) && d->end <= taken) {
        l->waiting = d->next;
        if (!l->waiting) l->last = &l->waiting;
        d->done(d->arg, status);
        mem_free(d);
    }
}

static void link_on_sent(struct conn *c)
{
    struct link *l = conn_owner(c);
    link_complete_sends(l, l->written - conn_queued(c), 0);
    if (l->carries) bundle_on_sent(l->carries);
    if (!conn_queued(c) && !l->closing && l->events.drained) l->events.drained(l);
}

static void link_on_closed(struct conn *c, const struct error *reason)
{
    struct link *l = conn_owner(c);
    l->closing = true;
    link_complete_sends(l, UINT64_MAX, reason->code ? reason->code : E_CLOSED);
    l->events.closed(l, reason);
    link_free(l);
}

static const struct conn_events link_conn_events = {
    .open = link_on_open,
    .data = link_on_data,
    .sent = link_on_sent,
    .closed = link_on_closed,
};

struct link *link_new(const struct link_options *options, void *data)
{
    struct link *l = mem_new(struct link);
    l->events = options->events;
    l->frame_max = options->frame_max ? options->frame_max : LINK_FRAME_MAX;
    l->data = data;
    l->last = &l->waiting;
    return l;
}

void link_dial(struct link *l, struct uv_loop_s *loop, const char *address,
               const struct link_options *options)
{
    struct conn_target target = {.address = address,
                                 .tls = options->tls,
                                 .handshake_ms = options->handshake_ms,
                                 .connect_ms = options->connect_ms,
                                 .unacked_ms = options->unacked_ms};
    l->conn = conn_connect(loop, &target, &link_conn_events, l);
}

struct link *link_connect(struct uv_loop_s *loop, const char *address,
                          const struct link_options *options, void *data)
{
    struct link *l = link_new(options, data);
    if (!options->pool || !link_pool_join(options->pool, l, address, options))
        link_dial(l, loop, address, options);
    return l;
}

struct link *link_adopt(struct conn *c, const struct link_options *options, void *data)
{
    struct link *l = link_new(options, data);
    l->conn = c;
    conn_set_owner(c, &link_conn_events, l);
    return l;
}

struct conn *link_detach(struct link *l)
{
    struct conn *c = l->conn;
    if (l->bundle) return NULL;
    assert(!l->waiting);
    l->conn = NULL;
    l->closing = true;
    if (!l->receiving) link_free(l);
    return c;
}

void *link_data(struct link *l)
{
    return l->data;
}

const struct tls_peer *link_peer(const struct link *l)
{
    return l->conn ? conn_peer(l->conn) : NULL;
}

uint64_t link_last_received_ms(const struct link *l)
{
    return l->bundle ? l->bundle->heard_ms : 0;
}

const char *link_address(const struct link *l)
{
    return conn_address(l->conn);
}

bool link_is_current(const struct link *l, struct tls_config *tls, int64_t now_s)
{
    return !l->bundle && conn_is_current(l->conn, tls, now_s);
}

int link_descriptor(const struct link *l)
{
    return conn_descriptor(l->conn);
}

void link_flush_all(struct link *l)
{
    conn_flush_all(l->conn);
}

size_t link_queued(const struct link *l)
{
    return l->bundle ? bundle_queued(l) : conn_queued(l->conn);
}

void link_write(struct link *l, struct str head, struct str bytes)
{
    size_t n = head.n + bytes.n;
    assert(n <= UINT32_MAX);
    char size[LINK_HEAD] = {(char)(n >> 24), (char)(n >> 16), (char)(n >> 8), (char)n};
    if (l->closing) return;
    struct buf *out = conn_output(l->conn);
    buf_append(out, size, sizeof size);
    buf_append(out, head.p, head.n);
    buf_append(out, bytes.p, bytes.n);
    l->written += sizeof size + n;
}

void link_send(struct link *l, const void *bytes, size_t n, void (*done)(void *arg, int status),
               void *arg)
{
    if (l->bundle) {
        assert(!done);
        bundle_send(l, bytes, n);
        return;
    }
    link_write(l, (struct str){0}, (struct str){bytes, n});
    if (!done) return;
    struct link_done *d = mem_new(struct link_done);
    d->end = l->closing ? UINT64_MAX : l->written;
    d->done = done;
    d->arg = arg;
    *l->last = d;
    l->last = &d->next;
}

void link_close(struct link *l, int code, const char *why)
{
    if (l->closing) return;
    l->closing = true;
    if (l->bundle)
        bundle_close(l, code, why ? why : error_string(code));
    else
        conn_close(l->conn, code, "%s", why ? why : error_string(code));
}

void link_listener_put(struct link_listener *ll)
{
    if (--ll->users) return;
    if (ll->closed) ll->closed(ll->closed_arg);
    mem_free(ll);
}

static bool link_on_accepted(void *arg, struct conn *c)
{
    struct link_listener *ll = arg;
    struct link *l = link_adopt(c, &ll->options, NULL);
    /* No link resumes a session, and a ticket is a quarter of the server's work in a handshake. */
    conn_omit_ticket(c);
    if (ll->options.shared) {
        l->accepted_by = ll;
        ll->users++;
    }
    l->data = ll->accepted(ll->arg, l);
    return true;
}

int link_listen(struct link_listener **out, struct uv_loop_s *loop, const char *address,
                bool reuse_port, const struct link_options *options,
                void *(*accepted)(void *arg, struct link *l), void *arg, struct error *err)
{
    struct link_listener *ll = mem_new(struct link_listener);
    ll->options = *options;
    ll->accepted = accepted;
    ll->arg = arg;
    ll->users = 1;
    list_init(&ll->bundles);
    struct conn_listener_options listen = {
        .loop = loop,
        .address = address,
        .reuse_port = reuse_port,
        .tls = options->tls,
        .handshake_ms = options->handshake_ms,
        .accepted = link_on_accepted,
        .arg = ll,
    };
    int result = conn_listen(&ll->listener, &listen, err);
    if (result != 0) {
        mem_free(ll);
        return result;
    }
    *out = ll;
    return 0;
}

const char *link_listener_address(const struct link_listener *ll)
{
    return conn_listener_address(ll->listener);
}

void link_listener_throttle(struct link_listener *ll, bool hold)
{
    if (ll->held == hold) return;
    ll->held = hold;
    list_each(it, &ll->bundles) bundle_throttle(container_of(it, struct link_bundle, all), hold);
}

static void link_listener_on_closed(void *arg)
{
    link_listener_put(arg);
}

void link_listener_close(struct link_listener *ll, void (*closed)(void *arg), void *arg)
{
    ll->closed = closed;
    ll->closed_arg = arg;
    ll->closing = true;
    list_each(it, &ll->bundles) bundle_end_if_unused(container_of(it, struct link_bundle, all));
    conn_listener_close(ll->listener, link_listener_on_closed, ll);
}
