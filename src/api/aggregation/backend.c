#include "api/aggregation/backend.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/aggregation/api_service.h"
#include "net/http_client/http_client.h"
#include "net/tls/derived_ca.h"
#include "proto/codec/base64.h"

#include <uv.h>

enum {
    IDLE_MAX = 16,                 /* The maximum number of idle connections to one server. */
    CONNECTION_MS = 10 * 1000,     /* How long a connection is reused. */
    UNUSED_MS = 60 * 1000,         /* How long an unused server stays in the pool. */
    ANSWER_MAX = 32 * 1024 * 1024, /* The maximum size of a response, in bytes. */
};

struct backend_key {
    struct doc *body; /* The body of the APIService. */
    const struct derived_ca *front_proxy;
};

struct backend {
    struct backends *all;
    struct backend_key key;
    struct tls_config *tls;
    struct backend_lease idle[IDLE_MAX];
    unsigned idle_count, leases;
    uint64_t used_ms;
};

struct backends {
    uv_timer_t timer;
    struct service_dialer *dialer;
    const struct derived_ca *front_proxy;
    struct map by_key;
    void (*closed)(void *arg); /* This callback is set once the pool is closing. */
    void *closed_arg;
};

/* --- servers --- */

static bool is_worn(const struct backend_lease *l)
{
    const struct backends *all = l->backend->all;
    return all->closed || uv_now(all->timer.loop) >= l->opened_ms + CONNECTION_MS;
}

static void close_worn(struct backend *b)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < b->idle_count; i++) {
        if (is_worn(&b->idle[i]))
            http_client_close(b->idle[i].client);
        else
            b->idle[kept++] = b->idle[i];
    }
    b->idle_count = kept;
}

static void backends_on_closed(uv_handle_t *handle)
{
    struct backends *all = container_of((uv_timer_t *)handle, struct backends, timer);
    all->closed(all->closed_arg);
    service_dialer_free(all->dialer);
    map_free(&all->by_key);
    mem_free(all);
}

static void backends_sweep(uv_timer_t *timer)
{
    struct backends *all = container_of(timer, struct backends, timer);
    struct backend *b;
    for (size_t i = 0; (b = map_next(&all->by_key, &i));) {
        close_worn(b);
        if (b->leases || (!all->closed && uv_now(timer->loop) < b->used_ms + UNUSED_MS)) continue;
        map_del(&all->by_key, &b->key, sizeof b->key);
        tls_config_free(b->tls);
        doc_unref(b->key.body);
        mem_free(b);
    }
    if (all->by_key.count) return;
    uv_timer_stop(timer);
    if (all->closed) uv_close((uv_handle_t *)timer, backends_on_closed);
}

struct backends *backends_new(const struct service_dialer_options *options,
                              const struct derived_ca *front_proxy)
{
    struct backends *all = mem_new(struct backends);
    all->dialer = service_dialer_new(options);
    all->front_proxy = front_proxy;
    uv_timer_init(options->loop, &all->timer);
    return all;
}

void backends_close(struct backends *all, void (*closed)(void *arg), void *arg)
{
    all->closed = closed;
    all->closed_arg = arg;
    uv_timer_start(&all->timer, backends_sweep, 0, 10);
}

/* Without a caBundle, the system's CAs are trusted. */
static int load_tls(const struct derived_ca *front_proxy, struct mp spec, struct tls_config **out,
                    struct error *err)
{
    buf_auto struct buf pem = BUF_INIT;
    struct str bundle = mp_str(mp_get(spec, "caBundle"));
    if (bundle.n && !base64_decode(bundle, &pem))
        return error_set(err, E_INVALID, "spec.caBundle is not valid base64");
    const struct tls_client_texts texts = {
        .ca = buf_str(&pem),
        .cert = buf_str(&front_proxy->certificate),
        .key = buf_str(&front_proxy->key),
        .insecure = mp_bool(mp_get(spec, "insecureSkipTLSVerify"), false)};
    int rc = tls_config_from_texts(out, &texts, err);
    return rc ? error_wrap(err, rc, "spec.caBundle") : 0;
}

static struct backend *backend_get(struct backends *all, struct doc *body, struct error *err)
{
    const struct backend_key key = {body, derived_ca_latest(all->front_proxy)};
    struct backend *b = map_get(&all->by_key, &key, sizeof key);
    struct tls_config *tls = NULL;
    if (b || load_tls(key.front_proxy, doc_path(body, "spec"), &tls, err)) return b;
    b = mem_new(struct backend);
    *b = (struct backend){.all = all, .key = {doc_ref(body), key.front_proxy}, .tls = tls};
    if (!all->by_key.count) uv_timer_start(&all->timer, backends_sweep, 1000, 1000);
    map_put(&all->by_key, &b->key, sizeof b->key, b);
    return b;
}

int backend_lease(struct backends *all, const struct object *service, bool fresh,
                  struct backend_lease *out, struct error *err)
{
    struct mp to = doc_path(service->body, "spec.service");
    struct str ns = mp_str(mp_get(to, "namespace")), name = mp_str(mp_get(to, "name"));
    if (!ns.n || !name.n)
        return error_set(err, E_INVALID, "spec.service needs a namespace and a name");
    struct backend *b = backend_get(all, service->body, err);
    if (!b) return err->code;
    b->leases++;
    b->used_ms = uv_now(all->timer.loop);
    if (b->idle_count && !fresh) {
        *out = b->idle[--b->idle_count];
        return 0;
    }
    unsigned port = (unsigned)mp_i64(mp_get(to, "port"), 443);
    *out = (struct backend_lease){b, service_dialer_client(all->dialer, ns, name, port, b->tls),
                                  b->used_ms};
    return 0;
}

void backend_release(struct backend_lease *l)
{
    struct backend *b = l->backend;
    b->leases--;
    if (is_worn(l) || b->idle_count == IDLE_MAX)
        http_client_close(l->client);
    else
        b->idle[b->idle_count++] = *l;
}

/* --- the master's own calls --- */

static void call_on_status(struct http_call *h, int status, struct str type)
{
    (void)type;
    ((struct backend_call *)http_call_data(h))->status = status;
}

static void call_on_body(struct http_call *h, const void *bytes, size_t n)
{
    struct backend_call *c = http_call_data(h);
    if (c->why.code) return;
    buf_append(&c->answer, bytes, n);
    if (c->answer.len > ANSWER_MAX)
        error_set(&c->why, E_TOOBIG, "the response is larger than 32 MiB");
    else if (uv_now(c->lease.backend->all->timer.loop) > c->deadline_ms)
        error_set(&c->why, E_TIMEOUT, "context deadline exceeded");
    if (c->why.code) http_call_cancel(h);
}

static void call_on_done(struct http_call *h, const struct error *err)
{
    struct backend_call *c = http_call_data(h);
    const struct error why = c->why.code ? c->why : *err;
    backend_release(&c->lease);
    c->done(c, &why);
}

int backend_call(struct backends *all, const struct object *service, struct backend_call *c,
                 struct error *err)
{
    static const struct http_call_events events = {call_on_status, call_on_body, call_on_done};
    buf_auto struct buf headers = BUF_INIT;
    int rc = backend_lease(all, service, strcmp(c->method, "GET") != 0, &c->lease, err);
    if (rc) return rc;
    buf_printf(&headers, "Accept: %s\r\n" FRONT_PROXY_USER ": %s\r\n",
               c->accept ? c->accept : "application/json", c->user);
    for (const char *const *group = c->groups; *group; group++)
        buf_printf(&headers, FRONT_PROXY_GROUP ": %s\r\n", *group);
    c->deadline_ms = uv_now(all->timer.loop) + c->timeout_ms;
    http_call(c->lease.client, c->method, c->target, headers.data, NULL, 0, c->timeout_ms, &events,
              c);
    return 0;
}
