#include "node/network/announce/announce.h"

#include "base/mem.h"
#include "base/trace.h"
#include "node/network/announce/neighbours.h"

enum {
    LOOK_MS = 2000,
    /* Announcing stops after this long without contact with the masters, which is before they consider the node
     * lost. */
    SILENCE_MS = 15 * 1000,
    TELLS = 3, /* Each announcement is sent this many times, because packets may be lost. */
};

struct announcement {
    struct ip ip;
    /* The interface on which the address is announced. It is empty if announcing failed, for example because the
     * address is in none of this node's networks. */
    char interface[INTERFACE_NAME];
    unsigned tells; /* The number of announcements still to send. */
    bool wanted;
};

struct announcer {
    struct view *view;
    const struct network_self *self;
    struct view_listener listener;
    struct map own; /* Maps each struct ip that this node owns to its struct announcement. */
    /* The first view_settle has happened. That one only delivers the view saved by an earlier run, so it does not count
     * as contact with the masters. */
    bool begun;
    /* The view has changed in a way that may affect which addresses this node owns. */
    bool changed;
    /* When the masters were last heard from, or 0 if they have not been yet. */
    uint64_t heard_ms;
    uv_timer_t look;
};

static void announcement_begin(struct announcer *a, struct announcement *n)
{
    struct error err;
    char text[IP_TEXT];
    n->tells = TELLS;
    int rc = neighbours_interface(n->ip, n->interface, &err);
    if (!rc) rc = neighbours_answer(n->ip, n->interface, a->self->device, &err);
    if (!rc) {
        trace_info("network", "this node announces %s on %s", ip_text(n->ip, text), n->interface);
        return;
    }
    trace_warn("network", "cannot announce the load balancer address %s: %s", ip_text(n->ip, text),
               err.text);
    n->interface[0] = '\0';
}

static void announcement_end(struct announcer *a, struct announcement *n)
{
    char text[IP_TEXT];
    map_del(&a->own, &n->ip, sizeof n->ip);
    if (*n->interface) {
        neighbours_stop(n->ip, n->interface, a->self->device);
        trace_info("network", "this node no longer announces %s", ip_text(n->ip, text));
    }
    mem_free(n);
}

static void want_service(struct announcer *a, const struct view_service *s)
{
    for (unsigned i = 0; i < s->balancer_ip_count; i++) {
        struct ip ip = s->balancer_ips[i];
        if (announce_node(a->view, s, ip) != view_own_node(a->view)) continue;
        struct announcement *n = map_get(&a->own, &ip, sizeof ip);
        if (!n) {
            n = mem_new(struct announcement);
            n->ip = ip;
            map_put(&a->own, &n->ip, sizeof n->ip, n);
            announcement_begin(a, n);
        }
        n->wanted = true;
    }
}

static void choose(struct announcer *a, bool connected)
{
    const struct view_service *s;
    struct announcement *n;
    for (size_t i = 0; (n = map_next(&a->own, &i));) n->wanted = false;
    for (size_t i = 0; connected && (s = view_next_service(a->view, &i));)
        if (s->exists && s->announced) want_service(a, s);
    for (size_t i = 0; (n = map_next(&a->own, &i));)
        if (!n->wanted) announcement_end(a, n);
}

static void on_look(uv_timer_t *timer)
{
    struct announcer *a = timer->data;
    struct announcement *n;
    struct error err;
    bool connected = a->heard_ms && uv_now(timer->loop) - a->heard_ms < SILENCE_MS;
    if (a->changed || (!connected && a->own.count)) choose(a, connected);
    a->changed = !connected;
    for (size_t i = 0; (n = map_next(&a->own, &i));)
        if (*n->interface && n->tells && n->tells--) neighbours_announce(n->ip, n->interface, &err);
}

/* --- the view --- */

static void on_node(struct view_listener *l, struct view_node *n)
{
    (void)n;
    container_of(l, struct announcer, listener)->changed = true;
}

static void on_service(struct view_listener *l, struct view_service *s)
{
    struct announcer *a = container_of(l, struct announcer, listener);
    if (s->announced || a->own.count) a->changed = true;
}

/* The masters send a heartbeat at least every 10 s, which also triggers this callback, so it shows that they are
 * reachable. */
static void on_settled(struct view_listener *l)
{
    struct announcer *a = container_of(l, struct announcer, listener);
    if (a->begun) a->heard_ms = uv_now(a->look.loop);
    if (a->begun && a->changed) on_look(&a->look);
    a->begun = true;
}

struct announcer *announcer_open(uv_loop_t *loop, struct view *view,
                                 const struct network_self *self)
{
    struct announcer *a = mem_new(struct announcer);
    a->view = view;
    a->self = self;
    a->listener =
        (struct view_listener){.node = on_node, .service = on_service, .settled = on_settled};
    neighbours_stop_all(self->device);
    uv_timer_init(loop, &a->look);
    a->look.data = a;
    uv_timer_start(&a->look, on_look, LOOK_MS, LOOK_MS);
    view_listen(view, &a->listener);
    return a;
}

static void on_closed(uv_handle_t *handle)
{
    mem_free(handle->data);
}

void announcer_close(struct announcer *a)
{
    struct announcement *n;
    if (!a) return;
    for (size_t i = 0; (n = map_next(&a->own, &i));) announcement_end(a, n);
    map_free(&a->own);
    list_remove(&a->listener.link);
    uv_close((uv_handle_t *)&a->look, on_closed);
}
