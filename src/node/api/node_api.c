#include "node/api/node_api.h"

#include "base/clock.h"
#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "node/api/api_cache.h"
#include "node/host/counters.h"
#include "proto/codec/json.h"

#include <pthread.h>
#include <stdio.h>

struct node_api {
    struct tls_config *tls;
    struct api_cache *cache;
    pthread_mutex_t lock; /* Protects all following fields. */
    /* The masters' API addresses as a msgpack array. It is empty until the node has been granted access. */
    struct buf addresses;
    struct buf headers; /* The Authorization header line with the token. */
    struct buf signer;  /* The token's JWT header, which identifies the signing key. */
    uint32_t first;     /* The index of the address to try first. */
};

/* A copy of the lock-protected fields of struct node_api, for use during one call. */
struct access {
    struct buf addresses, headers;
    uint32_t first;
};

struct node_api *node_api_new(struct tls_config *tls)
{
    struct node_api *api = mem_new(struct node_api);
    api->tls = tls;
    api->cache = api_cache_new();
    pthread_mutex_init(&api->lock, NULL);
    return api;
}

void node_api_free(struct node_api *api)
{
    if (!api) return;
    pthread_mutex_destroy(&api->lock);
    api_cache_free(api->cache);
    buf_free(&api->addresses);
    buf_free(&api->headers);
    buf_free(&api->signer);
    mem_free(api);
}

static struct str signer_of(struct str token)
{
    struct str header = {0};
    str_split(&token, '.', &header);
    return token.p ? header : (struct str){0};
}

bool node_api_token_is_outdated(struct node_api *api, struct str token)
{
    struct str signer = signer_of(token);
    pthread_mutex_lock(&api->lock);
    bool outdated = signer.n && api->signer.len && !str_eq(signer, buf_str(&api->signer));
    pthread_mutex_unlock(&api->lock);
    return outdated;
}

bool node_api_welcome(struct node_api *api, struct str addresses, struct str token)
{
    struct str signer = signer_of(token);
    pthread_mutex_lock(&api->lock);
    bool is_new = !str_eq(signer, buf_str(&api->signer));
    buf_clear(&api->signer);
    buf_append(&api->signer, signer.p, signer.n);
    buf_clear(&api->addresses);
    buf_append(&api->addresses, addresses.p, addresses.n);
    buf_clear(&api->headers);
    buf_printf(&api->headers, "Authorization: Bearer %.*s\r\n", STR_ARGS(token));
    pthread_mutex_unlock(&api->lock);
    return is_new;
}

static struct access access_copy(struct node_api *api)
{
    struct access a = {0};
    pthread_mutex_lock(&api->lock);
    buf_append(&a.addresses, api->addresses.data, api->addresses.len);
    buf_append(&a.headers, api->headers.data, api->headers.len);
    a.first = api->first;
    pthread_mutex_unlock(&api->lock);
    return a;
}

static void access_free(struct access *a)
{
    buf_free(&a->addresses);
    buf_free(&a->headers);
}

static void api_prefer(struct node_api *api, uint32_t first)
{
    pthread_mutex_lock(&api->lock);
    api->first = first;
    pthread_mutex_unlock(&api->lock);
}

bool node_api_access(struct node_api *api, unsigned turn, struct buf *address, struct buf *headers)
{
    struct access a = access_copy(api);
    struct mp addresses = mp_read_buf(&a.addresses);
    uint32_t count = addresses.type == MP_ARRAY ? addresses.count : 0;
    struct str text = count ? mp_str(mp_at(addresses, turn % count)) : (struct str){0};
    buf_append(address, text.p, text.n);
    buf_append(headers, a.headers.data, a.headers.len);
    access_free(&a);
    return text.n > 0;
}

struct tls_config *node_api_tls(struct node_api *api)
{
    return api->tls;
}

struct api_cache *node_api_cache(struct node_api *api)
{
    return api->cache;
}

static void put_content_type(const char *method, struct buf *headers)
{
    bool patches = strcmp(method, "PATCH") == 0;
    buf_printf(headers, "Content-Type: application/%sjson\r\n", patches ? "merge-patch+" : "");
}

/* Returns whether the request may be retried on another master. A master without a leader responds with 503, but it may
 * already have forwarded a write, so only a GET is retried in that case. */
static bool may_ask_another(const char *method, int rc)
{
    if (rc < 0) return rc != E_UNKNOWN;
    return rc == 503 && strcmp(method, "GET") == 0;
}

static int parse_answer(const struct buf *json, struct buf *out, struct error *err)
{
    if (!out || !json->len) return 0;
    int rc = json_parse(json->data, json->len, out, err);
    return rc ? error_wrap(err, rc, "the master's response") : 0;
}

/* `rc` is the status of the response, or a negative error code if there was none. */
static void count_request(const char *address, const char *method, int rc, uint64_t began_us)
{
    char code[16] = "<error>";
    if (rc >= 0) snprintf(code, sizeof code, "%d", rc);
    counter_add(COUNTER_API_REQUESTS, 1, "code=\"%s\",host=\"%s\",method=\"%s\"", code, address,
                method);
    counter_add(COUNTER_API_REQUEST_US, clock_now_us() - began_us, "host=\"%s\",verb=\"%s\"",
                address, method);
}

int node_api_call(struct node_api *api, const char *method, const char *path, struct str json_body,
                  unsigned timeout_ms, struct buf *answer_msgpack, struct error *err)
{
    struct access a = access_copy(api);
    struct mp addresses = mp_read_buf(&a.addresses);
    uint32_t count = addresses.type == MP_ARRAY ? addresses.count : 0;
    buf_auto struct buf json = BUF_INIT;
    int rc =
        count ? 0
              : error_set(err, E_BUSY,
                          "the masters have not given this node access to their API yet; masters "
                          "without --account-key, and older ones, never do");
    if (json_body.n) put_content_type(method, &a.headers);
    for (uint32_t i = 0; i < count; i++) {
        uint32_t at = (a.first + i) % count;
        struct str text = mp_str(mp_at(addresses, at));
        mem_auto char *address = mem_strndup(text.p ? text.p : "", text.n);
        buf_clear(&json);
        uint64_t began_us = clock_now_us();
        rc = http_fetch(address, api->tls, method, path, a.headers.data, json_body.p, json_body.n,
                        timeout_ms, &json, err);
        count_request(address, method, rc, began_us);
        if (may_ask_another(method, rc)) continue;
        api_prefer(api, at + (rc == 503));
        break;
    }
    access_free(&a);
    if (rc < 0) return error_wrap(err, rc, "%s %s", method, path);
    int parsed = parse_answer(&json, answer_msgpack, err);
    return parsed ? parsed : rc;
}
