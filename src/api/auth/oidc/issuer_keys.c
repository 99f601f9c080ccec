#include "api/auth/oidc/issuer_keys.h"

#include "api/auth/oidc/provider_client.h"
#include "base/mem.h"
#include "base/trace.h"
#include "proto/codec/json.h"

#include <uv.h>

enum {
    /* A key that the issuer has withdrawn is accepted for at most this long, provided that the issuer responds. */
    KEYS_REFRESH_MS = 5 * 60 * 1000,
    KEYS_RETRY_MS = 5000,
    KEYS_PAUSE_MS = 1000,
    KEYS_FIRST_MS = 900,       /* A first fetch that takes longer is a problem until it ends. */
    KEYS_FETCH_MS = 10 * 1000, /* The time limit for both requests of a fetch together. */
    KEYS_REDIRECTS_MAX = 5,
    KEYS_RESPONSE_MAX = 1 << 20,
    KEYS_WAITING_BYTES_MAX = 32 << 20,
};

struct issuer_keys {
    uv_loop_t *loop;
    char *issuer, *discovery_url, *ca;
    struct tls_config *tls;
    char *endpoints[PROVIDER_ENDPOINTS];
    enum secret_method secret_method;
    struct jwks *keys;
    struct buf published; /* The response that `keys` was parsed from. */
    uint64_t version;
    struct error problem;
    uint64_t began_ms, due_ms;
    /* The waiters that need a later fetch, and those that the running one will resume. */
    struct list waiting, covered;
    size_t waiting_bytes;
    bool is_wanted; /* A token had an unknown key after the last fetch began. */
    bool closed;
    /* The remaining fields describe the running request. There is none if `client` is NULL. */
    struct http_client *client;
    struct http_call *call;
    struct http_proxy proxy;
    char *url, *location;
    bool discovered; /* The request is for the keys, and no longer for the discovery document. */
    unsigned redirects;
    int status;
    struct buf response;
    struct error canceled; /* The reason for which the request was canceled, if it was. */
};

static void keys_free(struct issuer_keys *k)
{
    http_proxy_free(&k->proxy);
    mem_free(k->issuer);
    mem_free(k->discovery_url);
    mem_free(k->ca);
    for (size_t i = 0; i < PROVIDER_ENDPOINTS; i++) mem_free(k->endpoints[i]);
    mem_free(k->url);
    mem_free(k->location);
    tls_config_free(k->tls);
    jwks_free(k->keys);
    buf_free(&k->published);
    buf_free(&k->response);
    mem_free(k);
}

static void waiters_move(struct list *from, struct list *to)
{
    for (struct list *it; (it = list_shift(from));) list_push(to, it);
}

/* The waiters are taken out of their list first, because one of them may start a fetch that fills it again. */
static void keys_resume(struct issuer_keys *k, struct list *waiters)
{
    struct list due;
    list_init(&due);
    waiters_move(waiters, &due);
    for (struct list *it; (it = list_shift(&due));) {
        struct key_waiter *w = container_of(it, struct key_waiter, link);
        k->waiting_bytes -= w->bytes;
        w->resume(w);
    }
}

static int keys_install(struct issuer_keys *k, struct str published, struct error *err)
{
    struct jwks *keys;
    int rc = jwks_parse(published, &keys, err);
    if (rc) return rc;
    jwks_free(k->keys);
    k->keys = keys;
    k->version++;
    buf_clear(&k->published);
    buf_append(&k->published, published.p, published.n);
    return 0;
}

/* --- one fetch --- */

static int fetch_request(struct issuer_keys *k, struct str url, struct error *err);

static void fetch_end(struct issuer_keys *k, const struct error *err)
{
    if (err->code && strcmp(err->text, k->problem.text) != 0)
        trace_warn("oidc", "cannot get the keys of %s: %s", k->issuer, err->text);
    k->problem = *err;
    k->due_ms = uv_now(k->loop) + (err->code ? KEYS_RETRY_MS : KEYS_REFRESH_MS);
    keys_resume(k, &k->covered);
}

static void fetch_read_endpoints(struct issuer_keys *k, struct mp discovery)
{
    static const char *const fields[PROVIDER_ENDPOINTS] = {
        [ENDPOINT_AUTHORIZATION] = "authorization_endpoint", [ENDPOINT_TOKEN] = "token_endpoint"};
    for (size_t i = 0; i < PROVIDER_ENDPOINTS; i++) {
        mem_auto char *url = mem_printf("%.*s", STR_ARGS(mp_str(mp_get(discovery, fields[i]))));
        mem_free(k->endpoints[i]);
        k->endpoints[i] = provider_url_is_valid(url) ? mem_strdup(url) : NULL;
    }
}

/* OpenID Connect Discovery makes client_secret_basic the default. */
static enum secret_method secret_method_of(struct mp discovery)
{
    struct mp methods = mp_get(discovery, "token_endpoint_auth_methods_supported");
    if (!methods.count || mp_list_has(methods, STR("client_secret_basic"))) return SECRET_BY_BASIC;
    return mp_list_has(methods, STR("client_secret_post")) ? SECRET_BY_POST : SECRET_NOT_ACCEPTED;
}

static int fetch_read_discovery(struct issuer_keys *k, struct error *err)
{
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(str_not_null(k->response.data), k->response.len, &packed, NULL))
        return error_set(err, E_INVALID, "the response is not JSON");
    struct str issuer = mp_str(mp_get(mp_read_buf(&packed), "issuer"));
    if (!str_is(issuer, k->issuer))
        return error_set(
            err, E_INVALID,
            "the provider reports the issuer '%.*s', which must match the configured URL exactly",
            STR_ARGS(issuer));
    k->discovered = true;
    fetch_read_endpoints(k, mp_read_buf(&packed));
    k->secret_method = secret_method_of(mp_read_buf(&packed));
    return fetch_request(k, mp_str(mp_get(mp_read_buf(&packed), "jwks_uri")), err);
}

/* Even an empty set replaces the keys, because that is how an issuer withdraws its last one. */
static int fetch_read_keys(struct issuer_keys *k, struct error *err)
{
    if (!k->keys || !str_eq(buf_str(&k->response), buf_str(&k->published))) {
        int rc = keys_install(k, buf_str(&k->response), err);
        if (rc) return rc;
        trace_info("oidc", "loaded %zu signing keys of %s", jwks_count(k->keys), k->issuer);
    }
    return jwks_count(k->keys)
               ? 0
               : error_set(err, E_INVALID, "the response has no RSA or ECDSA signing key");
}

static int fetch_follow(struct issuer_keys *k, struct error *err)
{
    if (++k->redirects > KEYS_REDIRECTS_MAX) return error_set(err, E_INVALID, "too many redirects");
    int origin = *k->location == '/' ? (int)(server_url_target(k->url) - k->url) : 0;
    mem_auto char *url = mem_printf("%.*s%s", origin, k->url, k->location);
    return fetch_request(k, str_of(url), err);
}

static int fetch_read(struct issuer_keys *k, struct error *err)
{
    if (k->status / 100 == 3 && k->location) return fetch_follow(k, err);
    if (k->status != 200) return error_set(err, E_IO, "HTTP status %d", k->status);
    return k->discovered ? fetch_read_keys(k, err) : fetch_read_discovery(k, err);
}

static void fetch_cancel(struct issuer_keys *k, int code, const char *why)
{
    if (k->canceled.code) return;
    error_set(&k->canceled, code, "%s", why);
    http_call_cancel(k->call);
}

static void fetch_on_status(struct http_call *c, int status, struct str content_type)
{
    struct issuer_keys *k = http_call_data(c);
    struct str location = http_headers_find(http_call_headers(c), "Location");
    (void)content_type;
    k->status = status;
    mem_free(k->location);
    k->location = location.n ? mem_strndup(location.p, location.n) : NULL;
}

static void fetch_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct issuer_keys *k = http_call_data(c);
    if (k->response.len + n <= KEYS_RESPONSE_MAX)
        buf_append(&k->response, bytes, n);
    else
        fetch_cancel(k, E_TOOBIG, "the response is larger than 1 MiB");
}

static void fetch_on_done(struct http_call *c, const struct error *outcome)
{
    struct issuer_keys *k = http_call_data(c);
    struct error err = k->canceled.code ? k->canceled : *outcome;
    http_client_close(k->client);
    k->client = NULL;
    if (k->closed) {
        keys_free(k);
        return;
    }
    if (err.code || fetch_read(k, &err)) error_wrap(&err, err.code, "%s", k->url);
    if (!k->client) fetch_end(k, &err);
}

static int fetch_request(struct issuer_keys *k, struct str url, struct error *err)
{
    static const struct http_call_events events = {
        .status = fetch_on_status, .body = fetch_on_body, .done = fetch_on_done};
    buf_auto struct buf target = BUF_INIT;
    mem_auto char *text = mem_printf("%.*s", STR_ARGS(url));
    if (!provider_url_is_valid(text))
        return error_set(err, E_INVALID, "it refers to '%s', which is not an https URL", text);
    mem_free(k->url);
    k->url = mem_strdup(text);
    k->canceled.code = 0;
    buf_clear(&k->response);
    k->client = provider_client_new(k->loop, text, k->tls, &k->proxy, &target);
    k->call = http_call(k->client, "GET", target.data, provider_headers, NULL, 0, KEYS_FETCH_MS,
                        &events, k);
    return 0;
}

static void fetch_begin(struct issuer_keys *k)
{
    struct error err = {0};
    const struct tls_client_texts trust = {.ca = str_of(*k->ca ? k->ca : NULL)};
    waiters_move(&k->waiting, &k->covered);
    k->is_wanted = false;
    k->began_ms = uv_now(k->loop);
    k->discovered = false;
    k->redirects = 0;
    int rc = k->tls ? 0 : tls_config_from_texts(&k->tls, &trust, &err);
    if (rc || fetch_request(k, str_of(k->discovery_url), &err)) fetch_end(k, &err);
}

/* --- the interface --- */

struct issuer_keys *issuer_keys_new(uv_loop_t *loop, const struct jwt_authenticator *a)
{
    struct issuer_keys *k = mem_new(struct issuer_keys);
    *k = (struct issuer_keys){.loop = loop,
                              .issuer = mem_strdup(a->issuer),
                              .discovery_url = mem_strdup(a->discovery_url),
                              .ca = mem_strdup(a->ca)};
    list_init(&k->waiting);
    list_init(&k->covered);
    fetch_begin(k);
    return k;
}

void issuer_keys_close(struct issuer_keys *k)
{
    k->closed = true;
    keys_resume(k, &k->covered);
    keys_resume(k, &k->waiting);
    if (k->client)
        fetch_cancel(k, E_CLOSED, "closed");
    else
        keys_free(k);
}

void issuer_keys_inherit(struct issuer_keys *k, const struct issuer_keys *old)
{
    if (!k->keys && old->keys && strcmp(k->issuer, old->issuer) == 0)
        keys_install(k, buf_str(&old->published), NULL);
}

bool issuer_keys_are_for(const struct issuer_keys *k, const struct jwt_authenticator *a)
{
    return strcmp(k->issuer, a->issuer) == 0 && strcmp(k->discovery_url, a->discovery_url) == 0 &&
           strcmp(k->ca, a->ca) == 0;
}

void issuer_keys_tick(struct issuer_keys *k)
{
    uint64_t now_ms = uv_now(k->loop);
    bool is_awaited = k->is_wanted && now_ms >= k->began_ms + KEYS_PAUSE_MS;
    if (k->client && now_ms >= k->began_ms + KEYS_FETCH_MS)
        fetch_cancel(k, E_TIMEOUT, "no response in time");
    if (!k->client && (is_awaited || now_ms >= k->due_ms)) fetch_begin(k);
}

const struct jwks *issuer_keys_get(const struct issuer_keys *k)
{
    return k->keys;
}

uint64_t issuer_keys_version(const struct issuer_keys *k)
{
    return k->version;
}

const char *issuer_keys_endpoint(const struct issuer_keys *k, enum provider_endpoint which)
{
    return k->endpoints[which];
}

enum secret_method issuer_keys_secret_method(const struct issuer_keys *k)
{
    return k->secret_method;
}

struct tls_config *issuer_keys_tls(const struct issuer_keys *k)
{
    return k->tls;
}

const char *issuer_keys_problem(const struct issuer_keys *k)
{
    if (!k->due_ms && uv_now(k->loop) >= k->began_ms + KEYS_FIRST_MS) return "no response yet";
    return k->problem.code ? k->problem.text : NULL;
}

void issuer_keys_want(struct issuer_keys *k)
{
    k->is_wanted = true;
}

bool issuer_keys_await(struct issuer_keys *k, struct key_waiter *w)
{
    k->is_wanted = true;
    if (k->waiting_bytes + w->bytes > KEYS_WAITING_BYTES_MAX) return false;
    k->waiting_bytes += w->bytes;
    list_push(&k->waiting, &w->link);
    /* Without a TLS configuration, the fetch could fail at once and resume the waiter before this call returns. */
    if (k->tls) issuer_keys_tick(k);
    return true;
}
