/* Real requests that no handler has seen yet, so that a test can apply one step of authentication or authorization to
 * them. The API's timer does nothing here, so only the test decides when periodic work runs. */
#pragma once

#include "api/api_change.h"
#include "api/auth/authorizer.h"
#include "api/auth/credentials/account_token.h"
#include "api/auth/documents.h"
#include "api/auth/user_info.h"
#include "api/local_roles.h"
#include "api/server/api_internal.h"
#include "api/server/request.h"
#include "base/trace.h"
#include "net/tls/jwt.h"

enum { HELD_MAX = 256, HOUR_MS = 3600 * 1000 };

static struct local_cluster *cluster;
static struct api *api;

static inline void run_once(struct deadline until, const char *awaited)
{
    if (deadline_has_passed(until)) fail_msg("never true: %s", awaited);
    uv_run(&cluster->loop, UV_RUN_ONCE);
}

#define RUN_UNTIL(condition)                                                                       \
    for (struct deadline until = deadline_new(); !(condition);) run_once(until, #condition)

/* Completes the queries and feed batches that are under way, including those that they start. */
static inline void settle(void)
{
    for (unsigned i = 0; i < 4; i++) inbox_drain(&cluster->inbox);
}

/* --- a server that leaves its responses to the test --- */

struct holder {
    struct http_server *server;
    struct http_exchange *exchanges[HELD_MAX];
    unsigned received, taken;
};

static inline void holder_receive(void *ctx, struct http_exchange *x)
{
    struct holder *h = ctx;
    h->exchanges[h->received++ % HELD_MAX] = x;
}

static inline void holder_start(struct holder *h, struct tls_config *tls)
{
    const struct http_server_options options = {.loop = &cluster->loop,
                                                .address = "127.0.0.1:0",
                                                .tls = tls,
                                                .handle = holder_receive,
                                                .ctx = h};
    *h = (struct holder){0};
    assert_int_equal(http_server_start(&h->server, &options, NULL), 0);
}

static inline struct http_exchange *holder_next(struct holder *h)
{
    RUN_UNTIL(h->taken < h->received);
    return h->exchanges[h->taken++ % HELD_MAX];
}

static inline void holder_stopped(void *holder)
{
    ((struct holder *)holder)->server = NULL;
}

static inline void holder_stop(struct holder *h)
{
    http_server_stop(h->server, holder_stopped, h);
    RUN_UNTIL(!h->server);
}

static inline void respond(struct http_exchange *x, int status, const char *body)
{
    http_reply(x, status, "application/json", NULL, body, strlen(body));
}

/* --- requests --- */

static struct holder front;
static struct {
    struct request *request;
    struct response *response;
} held[HELD_MAX];
static unsigned held_count;

/* Returns a request of the user ann, who is in the group dev. */
static inline struct request *hold_with(const char *method, const char *target, const char *headers,
                                        const char *body)
{
    static const struct http_call_events events = {response_status, response_body, response_done};
    struct response *a = mem_new(struct response);
    a->client =
        http_client_new(&cluster->loop, http_server_address(front.server), cluster->client_tls);
    a->call = http_call(a->client, method, target, headers, body, str_of(body).n, 0, &events, a);
    struct request *r = request_ref(request_new(api, holder_next(&front)));
    r->user = istr_of("ann");
    assert_true(held_count < HELD_MAX);
    held[held_count].request = r;
    held[held_count++].response = a;
    return r;
}

#define AS_ANN "Authorization: Bearer ann-token\r\n"

static inline struct request *hold(const char *method, const char *target)
{
    return hold_with(method, target, AS_ANN, NULL);
}

static inline struct response *response_to(const struct request *r)
{
    unsigned i = 0;
    while (held[i].request != r) i++;
    response_wait(cluster, held[i].response);
    return held[i].response;
}

/* Returns the body of a response that has already been sent. */
static inline struct mp answer_to(const struct request *r, int status)
{
    assert_true(!r->x || http_response_status(r->x));
    const struct response *a = response_to(r);
    if (a->status != status) fail_msg("%d is not %d: %s", a->status, status, a->body.data);
    return yaml(a->body.data);
}

static inline void assert_failure(const struct request *r, int status, const char *part)
{
    assert_contains(keep(mp_str(mp_get(answer_to(r, status), "message"))), part);
}

static inline void assert_unanswered(const struct request *r)
{
    assert_non_null(r->x);
    assert_int_equal(http_response_status(r->x), 0);
}

static inline void disconnect(struct request *r)
{
    http_abort(r->x);
    RUN_UNTIL(!r->x);
}

/* --- callbacks that note their calls --- */

static unsigned proceeded;

static inline void proceed(struct request *r)
{
    assert_non_null(r->x);
    proceeded++;
}

/* The last result of an authentication. The name is empty after a rejection. */
static struct identified {
    unsigned calls;
    const char *name, *issuer, *audiences;
    struct mp info;
} identified;

static inline void note_user(struct request *r, const struct account_user *user)
{
    buf_auto struct buf info = BUF_INIT;
    identified = (struct identified){.calls = identified.calls + 1, .name = ""};
    if (!user) return;
    user_info_put(r, user->name, user, (struct str){0}, &info);
    identified.name = user->name;
    identified.issuer = keep(user->issuer);
    identified.audiences = json_of(user->audiences);
    identified.info = keep_document(&info);
}

/* --- the cluster --- */

static inline struct object *create(const struct kind *kind, const char *ns, const char *name,
                                    const char *body)
{
    local_create(cluster, kind, ns, name, doc_of(body), NULL);
    settle();
    return world_get(cluster->world, kind, ns ? istr_of(ns) : NULL, str_of(name));
}

/* Gives a group one rule, in a namespace or, if `ns` is NULL, everywhere. */
static inline void grant_to(const char *group, const char *ns, const char *rule)
{
    const char *name = TEXT("r%u", (unsigned)world_count(cluster->world, kind_clusterrole));
    create(kind_clusterrole, NULL, name, TEXT("{metadata: {}, rules: [{%s}]}", rule));
    local_bind(cluster, ns, name, name, "Group", group);
    settle();
}

static inline void grant(const char *ns, const char *verb, const char *resource)
{
    grant_to("dev", ns, TEXT("verbs: [%s], apiGroups: [''], resources: [%s]", verb, resource));
}

static inline void turn_authorization_off(void)
{
    api->unused_authorizer = api->authorizer;
    api->authorizer = NULL;
}

/* Makes the current roles those of an earlier state. */
static inline void load_past_roles(void)
{
    if (!api->past_authorizer) api->past_authorizer = authorizer_new(api);
    authorizer_load(api->past_authorizer);
    settle();
}

static inline void forget_roles(void)
{
    cluster->leaderless = true;
    authorizer_load(api->authorizer);
    settle();
    cluster->leaderless = false;
}

static inline void skip_tick(uv_timer_t *timer)
{
    (void)timer;
}

static inline int held_setup(void **state)
{
    assert_int_equal(local_setup(state), 0);
    cluster = *state;
    api = cluster->api;
    uv_timer_start(&api->tick, skip_tick, 5, 5);
    assert_int_equal(api_change_tokens(api, STR("ann-token,ann,7,dev\n"), NULL), 0);
    api->authorizer = authorizer_new(api);
    authorizer_load(api->authorizer);
    settle();
    holder_start(&front, NULL);
    proceeded = identified.calls = 0;
    trace_level = TRACE_ERROR;
    return 0;
}

static inline int held_teardown(void **state)
{
    for (unsigned i = 0; i < held_count; i++) response_free(cluster, held[i].response);
    holder_stop(&front);
    settle();
    while (held_count) {
        struct request *r = held[--held_count].request;
        assert_int_equal(r->refs, 1);
        request_unref(r);
    }
    local_teardown(state);
    return documents_free(state);
}

/* --- certificates, and two ECDSA keys that sign tokens --- */

static struct jwt_key *signing_key, *other_key;

static inline int keys_setup(void **state)
{
    (void)state;
    tls_files_make("");
    assert_int_equal(jwt_key_load(&signing_key, tls_file("server.key"), NULL), 0);
    return jwt_key_load(&other_key, tls_file("ca.key"), NULL);
}

static inline int keys_teardown(void **state)
{
    (void)state;
    jwt_key_free(signing_key);
    jwt_key_free(other_key);
    tls_files_remove();
    return 0;
}

static inline struct str signed_by(const struct jwt_key *key, const char *claims)
{
    buf_auto struct buf token = BUF_INIT;
    jwt_sign(key, str_of(claims), &token);
    return str_of(keep(buf_str(&token)));
}

static inline const char *key_set(const struct jwt_key *key)
{
    buf_auto struct buf json = BUF_INIT;
    jwt_put_public(key, &json);
    return TEXT("{\"keys\":[%s]}", json.data);
}
