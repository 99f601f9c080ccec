#include "node/link/master_link.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/open_files.h"
#include "net/conn/conn.h"

#include <sodium.h>

enum {
    SPARES_MAX = 7,
    SPARES_NEW_BEATS = 6,
    SPARES_PAUSE_MAX_BEATS = 6,
    SPARES_SKIP_MS = 50,   /* The pause before the node considers the next address. */
    SPARES_DIALS_MAX = 32, /* The limit on concurrent attempts for all nodes of a process. */
};

struct spare {
    struct master_link *owner;
    istr address;
    /* A spare first waits in masters->waiting_spares, then has a dial, and then a link. */
    struct list waiting;
    struct master_dial *dial;
    struct link *link;
    struct master_path path;
    unsigned failures, pause_beats;
    bool is_called;
};

static void spares_dial_waiting(struct masters *m);

static void spare_close(struct spare *s)
{
    struct masters *m = s->owner->masters;
    list_remove(&s->waiting);
    m->spare_dials -= s->dial != NULL;
    m->sockets -= s->dial || s->link;
    if (s->dial) master_dial_cancel(s->dial);
    if (s->link) conn_discard(link_detach(s->link));
    s->dial = NULL;
    s->link = NULL;
    s->is_called = false;
}

/* The first failure causes no pause, because it usually means that the master is restarting. */
static void spare_back_off(struct spare *s)
{
    uint64_t beats = backoff_delay(1, SPARES_PAUSE_MAX_BEATS, s->failures++) - 1;
    s->pause_beats = beats ? (unsigned)backoff_jitter(beats, randombytes_random()) : 0;
}

static void spare_forget_link(struct spare *s)
{
    s->owner->masters->sockets--;
    s->link = NULL;
    s->is_called = false;
}

static void spare_on_closed(struct link *link, const struct error *why)
{
    (void)why;
    spare_forget_link(link_data(link));
    spare_back_off(link_data(link));
}

static void spare_on_frame(struct link *link, const void *bytes, size_t n)
{
    struct spare *s = link_data(link);
    struct node_message m;
    s->is_called = !node_message_read(bytes, n, &m, NULL) && m.type == NODE_MESSAGE_SPARE_CALL;
    struct master_link *l = s->owner;
    if (!s->is_called)
        link_close(link, E_DENIED, "the master keeps no spare connection");
    else if (!l->link || strcmp(link_address(l->link), s->address) != 0)
        l->spares.called(l);
}

static void spare_on_dialed(void *arg, const char *address, struct conn *c,
                            const struct master_path *path, const struct error *err)
{
    static const struct link_options options = {
        .events = {.frame = spare_on_frame, .closed = spare_on_closed}};
    struct spare *s = arg;
    struct masters *m = s->owner->masters;
    (void)address;
    s->dial = NULL;
    m->spare_dials--;
    if (c) {
        struct node_message first = {.type = NODE_MESSAGE_SPARE,
                                     .token =
                                         str_of(node_token_current(&m->token, uv_now(m->loop))),
                                     .name = str_of(s->owner->name)};
        s->path = *path;
        s->link = link_adopt(c, &options, s);
        buf_clear(&m->frame);
        node_message_write(&first, &m->frame);
        link_send(s->link, m->frame.data, m->frame.len, NULL, NULL);
    } else {
        m->sockets--;
        /* An attempt to reach a master that is down costs that master nothing. */
        if (err->code != E_IO) spare_back_off(s);
    }
    spares_dial_waiting(m);
}

/* Nodes of this process that have no leader go first. The next heartbeat of any node resumes the queue. */
static void spares_dial_waiting(struct masters *m)
{
    struct list *it;
    if (uv_now(m->loop) < m->spares_paused_ms) return;
    while (!m->connecting && m->spare_dials < SPARES_DIALS_MAX &&
           (it = list_shift(&m->waiting_spares))) {
        struct spare *s = container_of(it, struct spare, waiting);
        if (m->sockets >= open_files_for_connections()) continue;
        struct master_dial_options options = {.loop = m->loop,
                                              .tls = m->tls,
                                              .address = s->address,
                                              .done = spare_on_dialed,
                                              .arg = s};
        master_routes_plan(NULL, &m->routes, s->address, &options.routes);
        m->spare_dials++;
        m->sockets++;
        s->dial = master_dial_start(&options);
    }
}

static bool spare_is_usable(const struct spare *s)
{
    return s->link && link_is_current(s->link, s->owner->masters->tls, clock_wall_s());
}

static void spare_refill(struct spare *s, istr address)
{
    if (s->address != address || s->link) s->failures = s->pause_beats = 0;
    if (s->address != address || (s->link && !spare_is_usable(s))) spare_close(s);
    s->address = address;
    if (!address || s->link || s->dial || !list_empty(&s->waiting)) return;
    if (s->pause_beats)
        s->pause_beats--;
    else
        list_push(&s->owner->masters->waiting_spares, &s->waiting);
}

void link_spares_refill(struct master_link *l)
{
    struct masters *m = l->masters;
    if (!l->spares.are_wanted || uv_now(m->loop) < l->spares.from_ms) return;
    if (!l->spares.at) {
        if (m->address_count < 2) return;
        l->spares.at = mem_zalloc(SPARES_MAX * sizeof *l->spares.at);
        for (unsigned i = 0; i < SPARES_MAX; i++) {
            l->spares.at[i].owner = l;
            list_init(&l->spares.at[i].waiting);
        }
    }
    for (unsigned i = 0; i < SPARES_MAX; i++) {
        bool is_other = i < m->address_count && strcmp(m->addresses[i], link_address(l->link)) != 0;
        spare_refill(&l->spares.at[i], is_other ? istr_of(m->addresses[i]) : NULL);
    }
    spares_dial_waiting(m);
}

void link_spares_note_welcome(struct master_link *l, bool are_wanted, unsigned period_ms)
{
    l->spares.are_wanted = are_wanted;
    l->spares.period_ms = period_ms;
    /* Nodes that start together should all have joined before any of them opens spares. */
    if (!l->spares.from_ms) {
        uint64_t now_ms = uv_now(l->masters->loop);
        l->spares.from_ms = now_ms + period_ms;
        l->spares.new_until_ms = now_ms + (uint64_t)SPARES_NEW_BEATS * period_ms;
        link_spares_note_pod(l);
    }
    if (!are_wanted) link_spares_close(l);
}

void link_spares_note_pod(struct master_link *l)
{
    uint64_t now_ms = uv_now(l->masters->loop);
    if (now_ms < l->spares.new_until_ms)
        l->masters->spares_paused_ms = now_ms + l->spares.period_ms / 2;
}

bool link_spares_note_loss(struct master_link *l)
{
    uint64_t now_ms = uv_now(l->masters->loop);
    bool may_be_called = false;
    /* New spares must not compete with the nodes that are still returning. */
    l->spares.from_ms = now_ms + l->spares.period_ms / 2;
    l->spares.new_until_ms = 0;
    for (unsigned i = 0; l->spares.at && i < SPARES_MAX; i++) {
        list_remove(&l->spares.at[i].waiting);
        may_be_called |= l->spares.at[i].link != NULL;
    }
    l->spares.patient_ms = may_be_called ? l->spares.from_ms : 0;
    l->spares.quiet_ms = now_ms + backoff_jitter(l->spares.period_ms / 8, randombytes_random());
    return may_be_called;
}

static bool spares_reach(const struct master_link *l, struct str address)
{
    for (unsigned i = 0; l->spares.at && i < SPARES_MAX; i++)
        if (l->spares.at[i].link && str_is(address, l->spares.at[i].address)) return true;
    return false;
}

void link_spares_note_redirect(struct master_link *l, struct str leader)
{
    if (spares_reach(l, leader)) l->spares.patient_ms = l->spares.quiet_ms;
}

uint64_t link_spares_wait_ms(const struct master_link *l, const char *address)
{
    uint64_t now_ms = uv_now(l->masters->loop);
    bool may_call = spares_reach(l, str_of(address));
    if (now_ms >= l->spares.patient_ms || (address == l->masters->leader && !may_call)) return 0;
    if (now_ms < l->spares.quiet_ms) return l->spares.quiet_ms - now_ms;
    return may_call ? SPARES_SKIP_MS : 0;
}

struct conn *link_spares_take(struct master_link *l, struct master_path *path)
{
    for (unsigned i = 0; l->spares.at && i < SPARES_MAX; i++) {
        struct spare *s = &l->spares.at[i];
        if (s->is_called && !spare_is_usable(s)) spare_close(s);
        if (!s->is_called) continue;
        struct conn *c = link_detach(s->link);
        spare_forget_link(s);
        *path = s->path;
        return c;
    }
    return NULL;
}

void link_spares_close(struct master_link *l)
{
    for (unsigned i = 0; l->spares.at && i < SPARES_MAX; i++) spare_close(&l->spares.at[i]);
    mem_free(l->spares.at);
    l->spares.at = NULL;
}
