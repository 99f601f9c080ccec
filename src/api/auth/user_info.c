#include "api/auth/user_info.h"

#include "api/auth/credentials/account_claims.h"
#include "api/auth/credentials/auth.h"
#include "api/auth/impersonate.h"
#include "proto/record/record.h"

/* Appends the groups from the service account or node token, the token in the tokens file, or the client certificate.
 * Returns their number. */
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
    if (peer && !peer->fingerprint[0] && str_is(istr_str(r->user), "system:anonymous")) {
        mp_put_z(out, "system:unauthenticated");
        return 1;
    }
    if (peer) return auth_put_peer_groups(peer, out);
    mp_put_z(out, "system:masters"); /* Without TLS, every client is the administrator. */
    return 1;
}

static struct str uid_of(struct request *r, struct str token)
{
    const struct tls_peer *peer = http_peer(r->x);
    return token.n ? auth_token_uid(r->api->auth, token) : str_of(peer ? peer->uid : NULL);
}

#define EXTRA(key, value) OMIT_EMPTY(FIELD_ARRAY(key, OMIT_EMPTY(FIELD_TEXT(NULL, value))))

/* The `extra` field identifies the token and the objects that it is bound to. */
void user_info_put(struct request *r, istr name, const struct account_user *account,
                   struct str token, struct buf *out)
{
    buf_auto struct buf id = BUF_INIT;
    record_list_auto struct record_list groups = {0};
    if (account && account->info) {
        mp_put(out, doc_root(account->info));
        return;
    }
    groups.count = put_groups(r, account, token, &groups.items);
    auth_add_authenticated(istr_str(name), &groups);
    struct str uid = account ? account->uid : uid_of(r, token);
    if (account && account->token.n) buf_printf(&id, "JTI=%.*s", STR_ARGS(account->token));
    struct record_field extra =
        FIELD_IF(account && (account->pod.n || account->token.n),
                 FIELD_MAP("extra", EXTRA(USER_CREDENTIAL_ID, &id),
                           EXTRA("authentication.kubernetes.io/node-name", account->node),
                           EXTRA("authentication.kubernetes.io/node-uid", account->node_uid),
                           EXTRA("authentication.kubernetes.io/pod-name", account->pod),
                           EXTRA("authentication.kubernetes.io/pod-uid", account->pod_uid)));
    record_write(out, RECORD(FIELD_TEXT("username", name), OMIT_EMPTY(FIELD_TEXT("uid", uid)),
                             FIELD_LIST("groups", &groups), extra));
}

static const struct account_user a_node = {.is_node = true};

void user_put_groups(struct request *r, struct buf *out)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    record_list_auto struct record_list groups = {0};
    if (r->oidc_user && !r->impersonates) {
        mp_put(out, doc_path(r->oidc_user, "groups"));
        return;
    }
    if (r->impersonates || r->is_account) {
        groups.count = impersonate_put_groups(r, istr_str(r->user), &groups.items);
    } else {
        groups.count = put_groups(r, r->is_node ? &a_node : NULL, token, &groups.items);
        auth_add_authenticated(istr_str(r->user), &groups);
    }
    record_write(out, FIELD_LIST(NULL, &groups));
}

void user_info_put_requester(struct request *r, struct buf *out)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    if (r->impersonates || r->is_account)
        impersonate_put_user(r, out);
    else if (r->oidc_user)
        mp_put(out, doc_root(r->oidc_user));
    else
        user_info_put(r, r->user, r->is_node ? &a_node : NULL, token, out);
}

void user_info_put_writer(struct request *r, struct buf *out)
{
    buf_auto struct buf user = BUF_INIT, id = BUF_INIT;
    bool has_token = auth_bearer_token(http_header(r->x, "Authorization")).n;
    const struct tls_peer *peer = has_token || r->impersonates ? NULL : http_peer(r->x);
    if (r->account.len && !r->impersonates) {
        mp_put(out, mp_read_buf(&r->account));
        return;
    }
    user_info_put_requester(r, &user);
    if (peer && !peer->fingerprint[0]) peer = NULL;
    if (peer) buf_printf(&id, "X509SHA256=%s", peer->fingerprint);
    record_write(out,
                 FIELD_EDIT(NULL, mp_read_buf(&user),
                            FIELD_IF(peer, FIELD_MAP("extra", EXTRA(USER_CREDENTIAL_ID, &id)))));
}
