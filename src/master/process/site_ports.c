#include "master/process/site_ports.h"

#include "master/sites/site_message.h"
#include "net/conn/conn.h"

#include <stdio.h>

/* A single failure may be a lost packet, so it decides nothing. */
enum { PORT_PERIOD_MS = 500, PORT_TIMEOUT_MS = 1500, PORT_FAILURES = 2, PORT_VISITORS_MAX = 64 };

struct site_port {
    char address[MEMBER_ADDRESS_MAX]; /* It is "" if there is nothing to probe. */
    struct conn *probe;               /* The probe that is running, or NULL. */
    unsigned failures;                /* The number of consecutive failures. */
    /* When the last probe began, and when the last one that was conclusive did. */
    uint64_t began_ms, checked_ms;
};

struct site_ports {
    struct core *core;
    struct uv_loop_s *loop;
    istr address;
    struct conn_listener *listener; /* It is NULL until the port has been opened. */
    uint64_t listened_ms;           /* The time of the last attempt to open it. */
    struct error failure;
    unsigned visitors;
    struct site_port others[SITE_MASTERS_MAX]; /* These are in the order of the view. */
};

/* --- This master's port --- */

/* The visitor closes first, because an immediate reset could make its connect fail. */
static void visitor_on_open(struct conn *c)
{
    conn_set_deadline(c, PORT_TIMEOUT_MS);
}

static void visitor_dismiss(struct conn *c)
{
    conn_abort(c, E_CLOSED, "this master does not vote");
}

static void visitor_on_data(struct conn *c, const char *bytes, size_t n)
{
    (void)bytes, (void)n;
    visitor_dismiss(c);
}

static void visitor_on_closed(struct conn *c, const struct error *reason)
{
    (void)reason;
    ((struct site_ports *)conn_owner(c))->visitors--;
}

static bool visitor_accept(void *arg, struct conn *c)
{
    static const struct conn_events events = {.open = visitor_on_open,
                                              .data = visitor_on_data,
                                              .timeout = visitor_dismiss,
                                              .closed = visitor_on_closed};
    struct site_ports *w = arg;
    if (w->visitors == PORT_VISITORS_MAX) return false;
    w->visitors++;
    conn_set_owner(c, &events, w);
    return true;
}

static void ports_listen(struct site_ports *w)
{
    const struct conn_listener_options options = {
        .loop = w->loop, .address = w->address, .accepted = visitor_accept, .arg = w};
    w->listened_ms = core_now_ms(w->core);
    if (conn_listen(&w->listener, &options, &w->failure)) w->listener = NULL;
}

struct site_ports *site_ports_new(struct core *core, struct uv_loop_s *loop, const char *address)
{
    struct site_ports *w = mem_new(struct site_ports);
    w->core = core;
    w->loop = loop;
    w->address = istr_of(address);
    ports_listen(w);
    return w;
}

/* --- The other masters' ports --- */

static void port_on_open(struct conn *c)
{
    struct site_port *p = conn_owner(c);
    p->probe = NULL;
    p->failures = 0;
    p->checked_ms = p->began_ms;
    conn_discard(c);
}

static void port_on_closed(struct conn *c, const struct error *reason)
{
    struct site_port *p = conn_owner(c);
    (void)reason;
    p->probe = NULL;
    if (++p->failures >= PORT_FAILURES) p->checked_ms = p->began_ms;
}

static void port_watch(struct site_ports *w, struct site_port *p, const char *address)
{
    static const struct conn_events events = {.open = port_on_open, .closed = port_on_closed};
    uint64_t now_ms = core_now_ms(w->core);
    if (strcmp(p->address, address) != 0) {
        conn_discard(p->probe);
        *p = (struct site_port){0};
        snprintf(p->address, sizeof p->address, "%s", address);
    }
    if (!*address || p->probe || now_ms - p->began_ms < PORT_PERIOD_MS) return;
    p->began_ms = now_ms;
    p->probe = conn_connect(
        w->loop, &(struct conn_target){.address = p->address, .handshake_ms = PORT_TIMEOUT_MS},
        &events, p);
}

/* A voter is not probed, because it would log each probe as a failed handshake. */
void site_ports_tick(struct site_ports *w)
{
    if (!w) return;
    struct sites *s = w->core->sites;
    const struct site_view *v = sites_view(s);
    const char *site = sites_own_site(s);
    if (!w->listener && core_now_ms(w->core) - w->listened_ms >= PORT_PERIOD_MS) ports_listen(w);
    for (unsigned i = 0; i < SITE_MASTERS_MAX; i++) {
        const struct site_master *m = &v->masters[i];
        bool is_probed = i < v->master_count && strcmp(m->site, site) == 0 &&
                         strcmp(m->api, w->core->members.own.api_address) != 0 &&
                         !sites_master_votes(s, m);
        port_watch(w, &w->others[i], is_probed ? m->peer : "");
    }
}

void site_ports_describe(const struct site_ports *w, struct site_fitness *out)
{
    if (!w) return;
    buf_auto struct buf unreached = BUF_INIT;
    uint64_t now_ms = core_now_ms(w->core);
    if (w->listener)
        out->listening_ms = now_ms - w->listened_ms + 1;
    else
        snprintf(out->obstacle, sizeof out->obstacle, "it cannot listen at %.60s: %.110s",
                 w->address, w->failure.text);
    for (const struct site_port *p = w->others; p < w->others + SITE_MASTERS_MAX; p++) {
        if (!p->address[0]) continue;
        if (p->failures >= PORT_FAILURES) buf_printf(&unreached, "%s ", p->address);
        if (now_ms - p->checked_ms > out->checked_ms) out->checked_ms = now_ms - p->checked_ms;
    }
    snprintf(out->unreached, sizeof out->unreached, "%s", str_not_null(unreached.data));
}
