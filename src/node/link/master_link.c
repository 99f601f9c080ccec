#include "node/link/master_link.h"

#include "base/backoff.h"
#include "base/trace.h"
#include "node/link/link_sites.h"
#include "node/link/link_tunnels.h"
#include "proto/node/join_token.h"

#include <sodium.h>

enum {
    ATTEMPT_SLOW_MS = 2000,
    /* The limit on concurrent attempts to join for nodes that share connections. */
    JOINING_MAX = 1000,
    RETRY_FIRST_MS = 50,
    RETRY_MAX_MS = 2000,
    /* The timeout of a TLS handshake doubles after a timeout, so that a node keeps its place with a busy leader. */
    HANDSHAKE_FIRST_MS = 5000,
    HANDSHAKE_MAX_MS = 20 * 1000,
    REFUSED_RETRY_MS = 15 * 1000,
    /* A silent master is detected at the third heartbeat, which leaves time to find another master. */
    HEARTBEATS_MISSED = 2,
    /* The longest interval between heartbeats. It is limited because heartbeats carry the CPU and memory usage. */
    USAGE_MS = 10 * 1000,
    /* Masters cannot reach a node through a NAT that has dropped its mapping, and only the node's next heartbeat
     * reveals the loss. A relay also acknowledges bytes for a master that is dead. Such links use these times. */
    FRAGILE_HEARTBEAT_MS = 2000,
    FRAGILE_SILENCE_MS = 9000,
};

static void masters_set_leader(struct masters *m, const char *leader, size_t n)
{
    mem_free(m->leader);
    m->leader = n ? mem_strndup(leader, n) : NULL;
}

static void master_link_connect(struct master_link *l);

/* Starts connection attempts for waiting links, as far as the limit allows. */
static void masters_connect_waiting(struct masters *m)
{
    unsigned most = m->pool && link_pool_shares(m->pool) ? JOINING_MAX : m->window;
    while (m->connecting < most) {
        struct list *first = list_shift(&m->waiting);
        if (!first) return;
        master_link_connect(container_of(first, struct master_link, waiting));
    }
}

static void master_link_attempt_done(struct master_link *l)
{
    if (!l->counted) return;
    l->counted = false;
    struct masters *m = l->masters;
    m->connecting--;
    if (uv_now(m->loop) - l->heard_ms < ATTEMPT_SLOW_MS)
        m->window += m->window < MASTERS_WINDOW_MAX;
    else
        m->window -= m->window > MASTERS_WINDOW_MIN;
}

void master_link_send(struct master_link *l, const struct node_message *m)
{
    if (!l->link || (!l->welcomed && m->type != NODE_MESSAGE_HELLO)) return;
    struct buf *frame = &l->masters->frame;
    buf_clear(frame);
    node_message_write(m, frame);
    link_send(l->link, frame->data, frame->len, NULL, NULL);
}

static void master_link_on_open(struct link *link)
{
    struct master_link *l = link_data(link);
    struct node_message hello = {
        .type = NODE_MESSAGE_HELLO,
        .version = NODE_MESSAGE_VERSION,
        .token = str_of(node_token_current(&l->masters->token, uv_now(l->masters->loop))),
        .name = str_of(l->name),
        .boot = str_of(l->masters->boot),
    };
    char ip[IP_TEXT];
    mem_auto char *own = address_join(str_of(ip_text(l->masters->path.own_ip, ip)), 0);
    if (l->masters->path.route.relay[0]) hello.address = str_of(own);
    l->events->hello(l, &hello);
    /* The masters send the API access message again when the masters or keys change, which wakes the identity
     * thread. */
    if (l->masters->identity) hello.wants_api = true;
    master_link_send(l, &hello);
}

static void master_link_check_renewal(struct master_link *l)
{
    struct masters *m = l->masters;
    char now[IDENTITY_PROBLEM];
    if (!m->identity) return;
    node_identity_problem(m->identity, now);
    if (strcmp(now, m->renewal) == 0) return;
    memcpy(m->renewal, now, sizeof now);
    l->events->renewal_changed(l);
}

static void master_link_on_heartbeat(uv_timer_t *timer)
{
    struct master_link *l = timer->data;
    if (!l->link || link_sites_move(l)) return;
    /* Any traffic on the connection counts as a sign of life. When nodes share a connection, a reply can be queued
     * behind many messages for other nodes. */
    uint64_t heard = link_last_received_ms(l->link);
    uint64_t silent = uv_now(l->masters->loop) - (heard > l->heard_ms ? heard : l->heard_ms);
    if (silent > (uint64_t)HEARTBEATS_MISSED * l->heartbeat_ms ||
        (l->is_fragile && silent > FRAGILE_SILENCE_MS)) {
        link_close(l->link, E_TIMEOUT, "the master stopped responding");
        return;
    }
    struct node_message beat = {.type = NODE_MESSAGE_HEARTBEAT};
    l->events->beat(l, &beat);
    master_link_send(l, &beat);
    master_link_check_renewal(l);
    masters_learn(l->masters);
    link_spares_refill(l);
}

/* A random first delay spreads the heartbeats of many nodes over the period. */
static void master_link_start_heartbeats(struct master_link *l, bool at_once)
{
    unsigned period = l->spares.period_ms;
    uv_timer_start(&l->timer, master_link_on_heartbeat, at_once ? 0 : randombytes_uniform(period),
                   period);
}

/* Records the route on which the leader has accepted the node. `seen_from` is the node's address as the leader sees it,
 * which older masters do not send. */
static void master_link_note_route(struct master_link *l, struct str seen_from)
{
    struct masters *m = l->masters;
    const char *relay = m->path.route.relay;
    mem_auto char *seen = mem_strndup(seen_from.n ? seen_from.p : "", seen_from.n);
    struct ip ip;
    bool translated = m->path.own_ip.size && ip_parse(address_host(seen), &ip) &&
                      ip.size == m->path.own_ip.size && !ip_equal(ip, m->path.own_ip);
    l->is_fragile = relay[0] || translated;
    m->routes.direct_works = !relay[0];
    m->routes.failures = 0;
    if (relay[0])
        trace_info("node", "%s cannot connect to %s directly, and is relayed by the API at %s",
                   l->name, link_address(l->link), relay);
    else
        m->routes.relay[0] = '\0';
}

static void master_link_welcomed(struct master_link *l, const struct node_message *m)
{
    l->welcomed = true;
    l->tries = l->timeouts = 0;
    l->heartbeat_ms =
        m->heartbeat_ms && m->heartbeat_ms < 3600 * 1000 ? (unsigned)m->heartbeat_ms : 10 * 1000;
    const char *address = link_address(l->link);
    masters_set_leader(l->masters, address, strlen(address));
    master_link_note_route(l, m->address);
    uint64_t longest = l->is_fragile ? FRAGILE_HEARTBEAT_MS : USAGE_MS;
    uint64_t period = l->heartbeat_ms < longest ? l->heartbeat_ms : longest;
    link_spares_note_welcome(l, m->keeps_spares && !l->is_fragile && !l->masters->pool,
                             (unsigned)period);
    /* On a spare, the first heartbeat brings a new API token. That is urgent after a long absence, or if the node has
     * ignored the tokens of its last leader. */
    bool needs_token = l->masters->is_distrusted || l->heard_ms > l->spares.from_ms + period;
    master_link_start_heartbeats(l, l->was_spare && needs_token);
    l->events->welcome(l, m);
    if (!l->was_spare || !l->masters->is_trusted) node_identity_wake(l->masters->identity);
}

static void master_link_on_frame(struct link *link, const void *bytes, size_t n)
{
    struct master_link *l = link_data(link);
    struct node_message m;
    struct error err = {0};
    master_link_attempt_done(l);
    l->heard_ms = uv_now(l->masters->loop);
    if (l->stopping) return;
    if (node_message_read(bytes, n, &m, &err) < 0) {
        link_close(link, E_INVALID, err.text);
        return;
    }
    l->failures = 0;
    if (l->is_doubted && l->welcomed) master_link_start_heartbeats(l, false);
    l->is_doubted = false;
    switch (m.type) {
    case NODE_MESSAGE_WELCOME:
        master_link_welcomed(l, &m);
        break;
    case NODE_MESSAGE_REDIRECT:
        masters_set_leader(l->masters, m.address.p, m.address.n);
        if (m.address.n) l->tries = l->tries > 1 ? 1 : 0;
        link_close(link, E_NOTLEADER, "this master is not the leader");
        break;
    case NODE_MESSAGE_REFUSE: {
        mem_auto char *why = mem_strndup(m.text.p, m.text.n);
        if (link_problem_is_due(&l->masters->problem, why, uv_now(l->masters->loop)))
            trace_error("node", "%s: master %s refuses the connection: %s", l->name,
                        link_address(link), why);
        l->refused = true;
        l->refused_ms = m.retry_ms < REFUSED_RETRY_MS ? (unsigned)m.retry_ms : 0;
        link_close(link, E_DENIED, why);
        break;
    }
    case NODE_MESSAGE_HEARTBEAT:
        if (m.text.n)
            trace_warn("node", "%s: master %s: %.*s", l->name, link_address(link),
                       STR_ARGS(m.text));
        break;
    case NODE_MESSAGE_TUNNEL_DIAL:
        if (l->welcomed && l->events->tunnel) link_tunnels_dial(l, &m.uid);
        break;
    default:
        if (m.type == NODE_MESSAGE_POD) link_spares_note_pod(l);
        if (m.type == NODE_MESSAGE_API_ACCESS) node_identity_wake(l->masters->identity);
        if (l->welcomed) l->events->message(l, &m);
        break;
    }
    masters_connect_waiting(l->masters);
}

static void master_link_on_timer(uv_timer_t *timer)
{
    struct master_link *l = timer->data;
    if (l->link || l->dial || !list_empty(&l->waiting)) return;
    list_push(&l->masters->waiting, &l->waiting);
    masters_connect_waiting(l->masters);
}

static void master_link_retry(struct master_link *l)
{
    uint64_t wait = backoff_delay(RETRY_FIRST_MS, RETRY_MAX_MS, l->tries);
    if (l->refused) wait = l->refused_ms ? l->refused_ms : REFUSED_RETRY_MS;
    wait = backoff_jitter(wait, randombytes_random());
    if (l->away_ms) wait = l->away_ms;
    l->away_ms = 0;
    l->refused = false;
    l->tries++;
    uv_timer_start(&l->timer, master_link_on_timer, wait, 0);
}

static void master_link_on_timer_closed(uv_handle_t *handle)
{
    struct master_link *l = handle->data;
    if (l->events->stopped) l->events->stopped(l);
}

/* Forgets the failed address as the leader's, and continues with the address after it, so that the failed one is tried
 * last. An unreachable master costs a full connect timeout. */
static void master_link_try_last(struct master_link *l, const char *address)
{
    struct masters *m = l->masters;
    if (m->leader && strcmp(m->leader, address) == 0) masters_set_leader(m, NULL, 0);
    for (unsigned i = 0; i < m->address_count; i++)
        if (strcmp(m->addresses[i], address) == 0) l->turn = i + 1;
}

/* Handles a failed attempt. It warns only after as many failures as there are masters, because one master being down is
 * not a problem while others respond. */
static void master_link_failed(struct master_link *l, const char *address, const struct error *why)
{
    struct masters *m = l->masters;
    trace_debug("node", "%s: master %s: %s", l->name, address, why->text);
    if (l->refused || l->stopping || why->code == E_NOTLEADER) return;
    /* The identity thread's query costs a handshake, which a node that expects a call can do without. */
    if (uv_now(m->loop) >= l->spares.patient_ms) node_identity_wake(m->identity);
    m->routes.failures++;
    /* A follower's redirect resets the backoff, which must not speed up the attempts to reach an overloaded leader. */
    if (why->code == E_TIMEOUT) l->tries += 2 * l->timeouts++;
    if (++l->failures < m->address_count) return;
    struct error cause;
    if (node_identity_explain(m->identity, why, &cause)) why = &cause;
    link_problem_report(&m->problem, l->name, address, why, uv_now(m->loop));
}

static void master_link_lost(struct master_link *l, const char *address, const struct error *why)
{
    struct masters *m = l->masters;
    bool keeps_leader = why->code == E_NOTLEADER;
    /* A node that must stay away must not follow a call either. */
    if (l->refused || l->away_ms) link_spares_close(l);
    if (l->welcomed) {
        trace_info("node", "%s: link to master %s lost: %s", l->name, address, why->text);
        link_sites_note_loss(l, why);
        /* No call comes if only the connection has failed, so the node tries the same master once before it waits. */
        keeps_leader |= link_spares_note_loss(l) && why->code != E_TIMEOUT;
    } else {
        master_link_failed(l, address, why);
    }
    if (why->code == E_NOTLEADER) link_spares_note_redirect(l, str_of(m->leader));
    if (!keeps_leader) master_link_try_last(l, address);
    l->link = NULL;
    l->welcomed = l->was_spare = false;
    master_link_attempt_done(l);
    if (l->stopping) {
        uv_close((uv_handle_t *)&l->timer, master_link_on_timer_closed);
    } else {
        master_link_retry(l);
    }
    masters_connect_waiting(m);
}

static void master_link_on_closed(struct link *link, const struct error *why)
{
    master_link_lost(link_data(link), link_address(link), why);
}

static struct link_options master_link_options(const struct masters *m)
{
    return (struct link_options){.tls = m->tls,
                                 .frame_max = NODE_MESSAGE_FRAME_MAX,
                                 .connect_ms = ROUTE_CONNECT_MS,
                                 .unacked_ms = ROUTE_UNACKED_MS,
                                 .pool = m->pool,
                                 .events = {.open = master_link_on_open,
                                            .frame = master_link_on_frame,
                                            .closed = master_link_on_closed}};
}

/* Nothing else would end a link soon whose master hangs, or dies between the hello and its response. */
static void master_link_on_silence(uv_timer_t *timer)
{
    struct master_link *l = timer->data;
    link_close(l->link, E_TIMEOUT,
               l->welcomed ? "the master stopped responding" : "the handshake timed out");
}

static void master_link_on_dialed(void *arg, const char *address, struct conn *c,
                                  const struct master_path *path, const struct error *err)
{
    struct master_link *l = arg;
    struct masters *m = l->masters;
    struct link_options options = master_link_options(m);
    l->dial = NULL;
    if (!c) {
        master_link_lost(l, address, err);
        return;
    }
    m->path = *path;
    if (path->route.relay[0]) {
        memcpy(m->routes.relay, path->route.relay, sizeof m->routes.relay);
        uv_timer_start(&l->timer, master_link_on_silence, FRAGILE_SILENCE_MS, 0);
    }
    l->link = link_adopt(c, &options, l);
    master_link_on_open(l->link);
}

static void master_link_cancel_attempt(struct master_link *l)
{
    list_remove(&l->waiting);
    if (!l->dial) return;
    master_dial_cancel(l->dial);
    l->dial = NULL;
    master_link_attempt_done(l);
}

static bool master_link_use_spare(struct master_link *l)
{
    struct master_path path;
    struct conn *c = link_spares_take(l, &path);
    if (!c) return false;
    master_link_cancel_attempt(l);
    l->was_spare = true;
    uv_timer_start(&l->timer, master_link_on_silence, HANDSHAKE_MAX_MS, 0);
    master_link_on_dialed(l, NULL, c, &path, NULL);
    return true;
}

/* A call does not end a link that works, because it may come from a site that no longer leads. An early heartbeat shows
 * whether the link works. */
static void master_link_on_called(struct master_link *l)
{
    if (l->link) {
        if (l->welcomed) master_link_on_heartbeat(&l->timer);
        l->is_doubted = true;
        uv_timer_start(&l->timer, master_link_on_silence, l->spares.period_ms / 5, 0);
    } else if (master_link_use_spare(l)) {
        masters_connect_waiting(l->masters);
    }
}

static void master_link_connect(struct master_link *l)
{
    struct masters *m = l->masters;
    if (master_link_use_spare(l)) return;
    masters_learn(m);
    const char *address = m->leader ? m->leader : m->addresses[l->turn++ % m->address_count];
    uint64_t wait_ms = link_spares_wait_ms(l, address);
    if (wait_ms) {
        uv_timer_start(&l->timer, master_link_on_timer, wait_ms, 0);
        return;
    }
    l->counted = true;
    m->connecting++;
    l->heard_ms = uv_now(m->loop);
    if (m->pool) {
        struct link_options options = master_link_options(m);
        l->link = link_connect(m->loop, address, &options, l);
        return;
    }
    unsigned handshake_ms = backoff_delay(HANDSHAKE_FIRST_MS, HANDSHAKE_MAX_MS, l->timeouts);
    struct master_dial_options options = {.loop = m->loop,
                                          .tls = m->tls,
                                          .address = address,
                                          .handshake_ms = handshake_ms,
                                          .done = master_link_on_dialed,
                                          .arg = l};
    master_routes_plan(m->known ? &m->known->masters : NULL, &m->routes, address, &options.routes);
    l->dial = master_dial_start(&options);
}

void master_link_start(struct master_link *l, struct masters *masters, const char *name,
                       const struct master_link_events *events)
{
    *l = (struct master_link){.masters = masters, .name = name, .events = events};
    l->spares.called = master_link_on_called;
    masters->sockets++;
    list_init(&l->waiting);
    uv_timer_init(masters->loop, &l->timer);
    l->timer.data = l;
    list_push(&masters->waiting, &l->waiting);
    masters_connect_waiting(masters);
}

void master_link_leave(struct master_link *l, unsigned ms)
{
    if (!l->link || l->stopping) return;
    l->away_ms = ms;
    link_close(l->link, E_CLOSED, "simulating the loss of the node");
}

void master_link_stop(struct master_link *l)
{
    if (l->stopping) return;
    l->stopping = true;
    uv_timer_stop(&l->timer);
    link_tunnels_cancel(l->masters);
    link_spares_close(l);
    master_link_cancel_attempt(l);
    if (l->link) {
        link_close(l->link, E_CLOSED, "the node is stopping");
    } else {
        uv_close((uv_handle_t *)&l->timer, master_link_on_timer_closed);
    }
}
