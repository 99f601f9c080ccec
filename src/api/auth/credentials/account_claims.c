#include "api/auth/credentials/account_claims.h"

#include "actors/admission/issuers/account_tokens.h"
#include "actors/objects/world/node_revocation.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#define LEGACY_ISSUER "kubernetes/serviceaccount"

/* A pod that is being deleted may use its token slightly longer, to allow for clock skew. */
enum { LEEWAY_S = 60 };

/* The kinds that tokens can be bound to, and their names in the claims. If a token names several, the last one in this
 * table wins, because a pod's token also names the pod's node. */
static const struct {
    const struct kind *const *kind;
    const char *claim;
} bindable[] = {{.kind = &kind_node, .claim = "node"},
                {.kind = &kind_pod, .claim = "pod"},
                {.kind = &kind_secret, .claim = "secret"}};
enum { BINDABLE = COUNT_OF(bindable) };

const struct kind *account_bound_kind(struct str api_version, struct str kind)
{
    for (size_t i = 0; i < BINDABLE && str_is(api_version, "v1"); i++)
        if (str_is(kind, (*bindable[i].kind)->kind)) return *bindable[i].kind;
    return NULL;
}

static void put_legacy(const struct account_claims *c, struct str user, struct buf *out)
{
    record_write(out,
                 RECORD(FIELD_TEXT("iss", LEGACY_ISSUER),
                        FIELD_TEXT("kubernetes.io/serviceaccount/namespace", c->ns),
                        FIELD_TEXT("kubernetes.io/serviceaccount/secret.name", c->secret),
                        FIELD_TEXT("kubernetes.io/serviceaccount/service-account.name", c->name),
                        FIELD_TEXT("kubernetes.io/serviceaccount/service-account.uid", c->uid),
                        FIELD_TEXT("sub", user)));
}

#define REFERENCE(key, name, uid)                                                                  \
    FIELD_MAP(key, FIELD_TEXT("name", name), OMIT_EMPTY(FIELD_TEXT("uid", uid)))

static void put_bound(const struct account_claims *c, struct str user, struct buf *out)
{
    const char *bound = NULL;
    for (size_t i = 0; i < BINDABLE; i++)
        if (c->bound == *bindable[i].kind) bound = bindable[i].claim;
    buf_auto struct buf our_audiences = BUF_INIT;
    account_put_our_audience(&our_audiences);
    struct record_field audiences =
        FIELD_VALUE("aud", c->audiences.count ? c->audiences : mp_read_buf(&our_audiences));
    struct record_field ours = FIELD_MAP(
        "kubernetes.io", FIELD_TEXT("namespace", c->ns),
        FIELD_IF(c->bound == kind_pod && c->node.n, REFERENCE("node", c->node, c->node_uid)),
        FIELD_IF(bound, REFERENCE(bound, c->bound_name, c->bound_uid)),
        REFERENCE("serviceaccount", c->name, c->uid),
        OMIT_EMPTY(FIELD_INT("warnafter", c->warn_after_s)));
    record_write(out,
                 RECORD(audiences, FIELD_INT("exp", c->expires_s), FIELD_INT("iat", c->issued_s),
                        FIELD_TEXT("iss", account_issuer()), FIELD_TEXT("jti", c->id), ours,
                        OMIT_EMPTY(FIELD_UINT(EPOCH_ANNOTATION, c->node_epoch)),
                        FIELD_INT("nbf", c->issued_s), FIELD_TEXT("sub", user)));
}

void account_claims_username(const struct account_claims *c, struct buf *out)
{
    buf_printf(out, "system:serviceaccount:%.*s:%.*s", STR_ARGS(c->ns), STR_ARGS(c->name));
}

void account_claims_write(const struct account_claims *c, struct buf *out)
{
    buf_auto struct buf packed = BUF_INIT, user = BUF_INIT;
    account_claims_username(c, &user);
    if (c->secret.n)
        put_legacy(c, buf_str(&user), &packed);
    else
        put_bound(c, buf_str(&user), &packed);
    json_write(mp_read_buf(&packed), out);
}

static void read_legacy(struct mp root, struct account_claims *out)
{
    out->ns = mp_str(mp_get(root, "kubernetes.io/serviceaccount/namespace"));
    out->name = mp_str(mp_get(root, "kubernetes.io/serviceaccount/service-account.name"));
    out->uid = mp_str(mp_get(root, "kubernetes.io/serviceaccount/service-account.uid"));
    out->secret = mp_str(mp_get(root, "kubernetes.io/serviceaccount/secret.name"));
}

static void read_bound(struct mp root, struct account_claims *out)
{
    struct mp ours = mp_get(root, "kubernetes.io"), account = mp_get(ours, "serviceaccount");
    out->ns = mp_str(mp_get(ours, "namespace"));
    out->name = mp_str(mp_get(account, "name"));
    out->uid = mp_str(mp_get(account, "uid"));
    out->issued_s = mp_i64(mp_get(root, "iat"), 0);
    out->expires_s = mp_i64(mp_get(root, "exp"), 0);
    out->audiences = mp_get(root, "aud");
    out->id = mp_str(mp_get(root, "jti"));
    out->node = mp_str(mp_path(ours, "node.name"));
    out->node_epoch = (uint64_t)mp_i64(mp_get(root, EPOCH_ANNOTATION), 0);
    out->node_uid = mp_str(mp_path(ours, "node.uid"));
    for (size_t i = 0; i < BINDABLE; i++) {
        struct mp bound = mp_get(ours, bindable[i].claim);
        if (bound.type != MP_MAP) continue;
        out->bound = *bindable[i].kind;
        out->bound_name = mp_str(mp_get(bound, "name"));
        out->bound_uid = mp_str(mp_get(bound, "uid"));
    }
}

bool account_claims_read(struct str json, struct buf *memory, struct account_claims *out)
{
    struct error err = {0};
    *out = (struct account_claims){0};
    if (json_parse(json.p, json.n, memory, &err)) return false;
    struct mp root = mp_read_buf(memory);
    if (mp_is(mp_get(root, "iss"), LEGACY_ISSUER))
        read_legacy(root, out);
    else if (account_issuer_is_ours(mp_str(mp_get(root, "iss"))))
        read_bound(root, out);
    return out->ns.n && out->name.n && out->uid.n && (out->secret.n || out->expires_s);
}

uint32_t account_claims_audiences(const struct account_claims *c, struct mp wanted, struct buf *out)
{
    record_list_auto struct record_list list = {0};
    buf_auto struct buf ours = BUF_INIT;
    if (!c->audiences.count) account_put_our_audience(&ours);
    mp_each(it, c->audiences.count ? c->audiences : mp_read_buf(&ours))
        if (wanted.count ? mp_list_has(wanted, mp_str(it.value))
                         : account_audience_denotes_us(mp_str(it.value)))
            record_list_add(&list, FIELD_VALUE(NULL, it.value));
    record_write(out, FIELD_LIST(NULL, &list));
    return list.count;
}

uint32_t account_put_groups(struct str ns, struct buf *out)
{
    buf_auto struct buf group = BUF_INIT;
    buf_printf(&group, "system:serviceaccounts:%.*s", STR_ARGS(ns));
    mp_put_z(out, "system:serviceaccounts");
    mp_put_str(out, buf_str(&group));
    return 2;
}

static bool uid_is(const struct object *o, struct str text)
{
    struct uid uid;
    return uid_parse(text, &uid) && uid_equal(&uid, &o->id->uid);
}

static bool bound_object_is_valid(const struct account_claims *c, struct world *w, istr ns,
                                  int64_t now_s)
{
    const struct object *o =
        world_get(w, c->bound, c->bound->namespaced ? ns : NULL, c->bound_name);
    if (c->bound == kind_pod && node_is_revoked(w, c->node, c->node_epoch)) return false;
    return o && uid_is(o, c->bound_uid) && (!o->deleted_s || now_s <= o->deleted_s + LEEWAY_S);
}

bool account_claims_are_valid(const struct account_claims *c, struct world *w, int64_t now_s)
{
    istr ns = istr_find(c->ns);
    const struct object *account = ns ? world_get(w, kind_serviceaccount, ns, c->name) : NULL;
    if (!account || account->deleted_s || !uid_is(account, c->uid)) return false;
    if (!c->secret.n)
        return now_s < c->expires_s && (!c->bound || bound_object_is_valid(c, w, ns, now_s));
    const struct object *secret = world_get(w, kind_secret, ns, c->secret);
    return secret && !secret->deleted_s && token_is_of(secret, account);
}
