#include "api/auth/user_info.h"

#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/auth.h"
#include "api/auth/impersonate.h"

/* From the token of a service account or node, the token in the tokens file, or the client
 * certificate. */
static uint32_t put_groups(struct request *r, const struct account_user *account, struct str token,
                           struct buf *out)
{
    const struct tls_peer *peer = http_peer(r->x);
    if (account && account->is_node) {
        mp_put_z(out, "system:nodes");
        return 1;
    }
    if (account) return account_put_groups(account->ns, out);
    if (token.n) return auth_put_token_groups(r->api->auth, token, out);
    if (peer) return auth_put_peer_groups(peer, out);
    mp_put_z(out, "system:masters"); /* without TLS every client is the administrator */
    return 1;
}

static uint32_t put_extra(struct buf *out, const char *key, struct str value)
{
    if (!value.n) return 0;
    mp_put_z(out, key);
    mp_put_array(out, 1);
    mp_put_str(out, value);
    return 1;
}

/* Which token it is, and what it is bound to. */
static void put_extras(const struct account_user *account, struct buf *out)
{
    buf_auto struct buf id = BUF_INIT;
    if (account->token.n) buf_printf(&id, "JTI=%.*s", STR_ARGS(account->token));
    size_t mark = mp_begin(out);
    uint32_t count = put_extra(out, USER_CREDENTIAL_ID, buf_str(&id));
    count += put_extra(out, "authentication.kubernetes.io/node-name", account->node);
    count += put_extra(out, "authentication.kubernetes.io/node-uid", account->node_uid);
    count += put_extra(out, "authentication.kubernetes.io/pod-name", account->pod);
    count += put_extra(out, "authentication.kubernetes.io/pod-uid", account->pod_uid);
    mp_end_map(out, mark, count);
}

void user_info_put(struct request *r, istr name, const struct account_user *account,
                   struct str token, struct buf *out)
{
    bool has_extras = account && (account->pod.n || account->token.n);
    bool has_uid = account && account->uid.n;
    mp_put_map(out, 2u + has_uid + has_extras);
    mp_put_z(out, "username");
    mp_put_z(out, name);
    if (has_uid) {
        mp_put_z(out, "uid");
        mp_put_str(out, account->uid);
    }
    mp_put_z(out, "groups");
    size_t mark = mp_begin(out);
    uint32_t count = put_groups(r, account, token, out);
    mp_put_z(out, "system:authenticated");
    mp_end_array(out, mark, count + 1);
    if (!has_extras) return;
    mp_put_z(out, "extra");
    put_extras(account, out);
}

static const struct account_user a_node = {.is_node = true};

void user_put_groups(struct request *r, struct buf *out)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    size_t mark = mp_begin(out);
    uint32_t count;
    if (r->impersonates || r->is_account) {
        count = impersonate_put_groups(r, istr_str(r->user), out);
    } else {
        count = put_groups(r, r->is_node ? &a_node : NULL, token, out) + 1;
        mp_put_z(out, "system:authenticated");
    }
    mp_end_array(out, mark, count);
}

void user_info_put_requester(struct request *r, struct buf *out)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    if (r->impersonates || r->is_account)
        impersonate_put_user(r, out);
    else
        user_info_put(r, r->user, r->is_node ? &a_node : NULL, token, out);
}
