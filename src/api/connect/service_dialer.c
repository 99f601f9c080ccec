#include "api/connect/service_dialer.h"

#include "actors/system/gate.h"
#include "api/connect/service_place.h"
#include "base/mem.h"
#include "net/conn/conn.h"
#include "net/http_client/http_client.h"
#include "net/http_client/http_dial.h"

#include <sodium.h>

enum { SERVICE_TRIES = 3 }; /* The chosen endpoint may have just disappeared. */

struct service_dialer {
    struct service_dialer_options options;
    struct http_dialer http;
    unsigned users; /* The reference count, which covers the owner and each dial in progress. */
};

/* One connection that is being opened. */
struct service_dial {
    struct gate_query query;
    struct service_dialer *dialer;
    struct http_dial *dial;
    char *ns, *name;
    unsigned port, tries;
    uint32_t choice;
    struct service_place place;
    struct error err;
};

static void dialer_unref(struct service_dialer *d)
{
    if (--d->users == 0) mem_free(d);
}

static void dial_free(struct service_dial *s)
{
    dialer_unref(s->dialer);
    service_place_free(&s->place);
    mem_free(s->ns);
    mem_free(s->name);
    mem_free(s);
}

static void dial_give_up(struct service_dial *s)
{
    http_dial_fail(s->dial, s->err.code, s->err.text);
    dial_free(s);
}

static void dial_next(struct service_dial *s);

static void dial_explain(struct service_dial *s, const struct http_dial_result *result)
{
    const char *node = s->place.through.len ? s->place.node.client.node : NULL;
    /* A 404 means that the node does not know the path. */
    bool old = node && result->status == 404;
    if (old)
        error_set(&s->err, E_UNSUPPORTED,
                  "node \"%s\" runs an older version of Logship, which cannot forward connections "
                  "from masters to Services: upgrade it",
                  node);
    else if (node)
        error_set(&s->err, result->err.code, "error trying to reach service: node \"%s\": %s", node,
                  result->err.text);
    else
        error_set(&s->err, result->err.code, "error trying to reach service: %s", result->err.text);
}

static void dial_on_result(void *arg, const struct http_dial_result *result)
{
    struct service_dial *s = arg;
    if (result->open) {
        dial_free(s);
        return;
    }
    dial_explain(s, result);
    dial_next(s);
}

static void dial_on_node(void *arg, struct conn *c, const struct error *err)
{
    struct service_dial *s = arg;
    if (!c) {
        dial_on_result(s, &(struct http_dial_result){.err = *err});
    } else if (!http_dial_is_wanted(s->dial)) {
        conn_discard(c);
        dial_give_up(s);
    } else {
        struct http_route way = {
            .address = s->place.address.data, .through = s->place.through.data, .conn = c};
        http_dial_try(s->dial, &way, dial_on_result, s);
    }
}

/* --- resolving the service on the core thread --- */

static void place_on_core(struct gate_query *q, struct system *system)
{
    struct service_dial *s = container_of(q, struct service_dial, query);
    s->err.code = service_place_find(system_world(system), str_of(s->ns), str_of(s->name), s->port,
                                     s->choice++, &s->place, &s->err);
}

static void place_done(struct gate_query *q, int status)
{
    struct service_dial *s = container_of(q, struct service_dial, query);
    if (status && !s->err.code) error_set(&s->err, status, "%s", error_string(status));
    bool certain = status || s->tries > 1; /* Another query could not give a better result. */
    if (!http_dial_is_wanted(s->dial) || (s->err.code && certain)) {
        dial_give_up(s);
    } else if (s->err.code) {
        dial_next(s);
    } else if (s->place.through.len) {
        node_dial(&s->dialer->options, &s->place.node, http_dial_attempt_ms(s->dial), dial_on_node,
                  s);
    } else {
        http_dial_try(s->dial, &(struct http_route){.address = s->place.address.data},
                      dial_on_result, s);
    }
}

/* This master's state may be stale, so every attempt after the first uses a linearizable read. */
static void dial_next(struct service_dial *s)
{
    struct service_dialer *d = s->dialer;
    if (s->tries == SERVICE_TRIES || !http_dial_is_wanted(s->dial)) {
        dial_give_up(s);
        return;
    }
    service_place_free(&s->place);
    s->query = (struct gate_query){.home = d->options.home,
                                   .freshness = s->tries++ ? FRESH_LINEARIZABLE : FRESH_ANY,
                                   .on_core = place_on_core,
                                   .done = place_done};
    gate_query(d->options.gate, &s->query);
}

/* --- clients --- */

/* The address has the form NAME.NS.svc:PORT. */
static void dialer_dial(void *ctx, struct http_dial *dial)
{
    struct service_dialer *d = ctx;
    struct service_dial *s = mem_new(struct service_dial);
    struct str rest = str_of(http_dial_address(dial)), name, ns, svc;
    uint64_t port = 0;
    str_split(&rest, '.', &name);
    str_split(&rest, '.', &ns);
    str_split(&rest, ':', &svc);
    if (!str_to_u64(rest, &port)) error_set(&s->err, E_INVALID, "the Service port is not a number");
    s->dialer = d;
    s->dial = dial;
    s->name = mem_strndup(name.p, name.n);
    s->ns = mem_strndup(ns.p, ns.n);
    s->port = (unsigned)port;
    s->choice = randombytes_random() / 2; /* Halving it keeps later increments from wrapping. */
    d->users++;
    if (!str_is(svc, "svc")) error_set(&s->err, E_INVALID, "a Service name must not contain dots");
    (s->err.code ? dial_give_up : dial_next)(s);
}

struct service_dialer *service_dialer_new(const struct service_dialer_options *options)
{
    struct service_dialer *d = mem_new(struct service_dialer);
    d->options = *options;
    d->http = (struct http_dialer){dialer_dial, d};
    d->users = 1;
    return d;
}

void service_dialer_free(struct service_dialer *d)
{
    if (d) dialer_unref(d);
}

char *service_dialer_address(struct str ns, struct str name, unsigned port)
{
    return mem_printf("%.*s.%.*s.svc:%u", STR_ARGS(name), STR_ARGS(ns), port);
}

struct http_client *service_dialer_client(struct service_dialer *d, struct str ns, struct str name,
                                          unsigned port, struct tls_config *tls)
{
    mem_auto char *address = service_dialer_address(ns, name, port);
    struct http_client *client = http_client_new(d->options.loop, address, tls);
    http_client_set_dialer(client, &d->http);
    return client;
}
