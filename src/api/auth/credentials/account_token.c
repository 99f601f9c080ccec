#include "api/auth/credentials/account_token.h"

#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/node_claims.h"
#include "api/server/core_access.h"
#include "base/mem.h"
#include "net/tls/jwt.h"

struct identification {
    struct gate_query query;
    struct request *request;
    account_then_fn *then;
    struct buf memory, audiences;
    struct account_claims claims;
    struct node_claims node;
    bool is_node; /* The token's claims are in `node` rather than in `claims`. */
    bool audience_matches, is_valid;
    /* The token is being checked again with the latest state, because a new account, pod or node may
     * not have reached this master yet. */
    bool again;
};

/* This callback runs on the core thread. */
static void identify_on_core(struct gate_query *a, struct system *s)
{
    struct identification *i = container_of(a, struct identification, query);
    struct host *host = system_host(s);
    struct world *w = gate_live(i->request->api->options.gate, s);
    int64_t now_s = host->wall_ms(host) / 1000;
    i->is_valid = i->is_node ? node_claims_are_valid(&i->node, w, now_s)
                             : account_claims_are_valid(&i->claims, w, now_s);
}

static void identify_done(struct gate_query *a, int status)
{
    struct identification *i = container_of(a, struct identification, query);
    struct request *r = i->request;
    if (!i->is_valid && !i->again && r->x) {
        i->again = true;
        api_query(r->api, &i->query, FRESH_LINEARIZABLE);
        return;
    }
    struct account_user user = {.is_node = i->is_node,
                                .uid = i->claims.uid,
                                .ns = i->claims.ns,
                                .node = i->is_node ? i->node.name : i->claims.node,
                                .node_epoch = i->is_node ? i->node.epoch : i->claims.node_epoch,
                                .node_uid = i->claims.node_uid,
                                .token = i->claims.id,
                                .secret = i->claims.secret};
    bool good = !status && i->audience_matches && i->is_valid;
    user.audiences = mp_read_buf(&i->audiences);
    if (i->claims.bound == kind_pod) {
        user.pod = i->claims.bound_name;
        user.pod_uid = i->claims.bound_uid;
    }
    if (good) {
        buf_auto struct buf name = BUF_INIT;
        if (i->is_node)
            node_claims_username(&i->node, &name);
        else
            account_claims_username(&i->claims, &name);
        user.name = istr_get(buf_str(&name));
    }
    if (r->x) i->then(r, good ? &user : NULL);
    buf_free(&i->audiences);
    buf_free(&i->memory);
    mem_free(i);
    request_unref(r);
}

/* Decodes the claims. Returns false if they belong to neither a service account nor a node. */
static bool identification_read(struct identification *i, struct str json, struct mp audiences)
{
    if (account_claims_read(json, &i->memory, &i->claims)) {
        i->audience_matches = account_claims_audiences(&i->claims, audiences, &i->audiences) > 0;
        return true;
    }
    i->claims = (struct account_claims){0};
    i->is_node = node_claims_read(json, &i->memory, &i->node);
    i->audience_matches = account_audience_is_ours(audiences);
    account_put_wanted_audience(audiences, &i->audiences);
    return i->is_node;
}

bool account_identify(struct request *r, struct str token, struct mp audiences,
                      account_then_fn *then)
{
    const struct jwt_key *key = r->api->options.account_key;
    buf_auto struct buf json = BUF_INIT;
    if (!key || !jwt_verify(key, token, &json)) return false;
    struct identification *i = mem_new(struct identification);
    if (!identification_read(i, buf_str(&json), audiences)) {
        buf_free(&i->audiences);
        buf_free(&i->memory);
        mem_free(i);
        return false;
    }
    i->request = request_ref(r);
    i->then = then;
    i->query = (struct gate_query){.on_core = identify_on_core, .done = identify_done};
    api_query(r->api, &i->query, FRESH_ANY);
    return true;
}

bool account_token_is_signed(const struct api *a, struct str token)
{
    buf_auto struct buf json = BUF_INIT;
    return a->options.account_key && token.n && jwt_verify(a->options.account_key, token, &json);
}
