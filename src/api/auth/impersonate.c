#include "api/auth/impersonate.h"

#include "api/auth/authorize.h"
#include "api/auth/credentials/account_claims.h"
#include "api/auth/delegation.h"
#include "api/auth/oidc/authentication_config.h"
#include "api/auth/user_info.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "base/hex.h"
#include "base/map.h"
#include "base/mem.h"
#include "proto/node/join_token.h"
#include "proto/record/record.h"

#include <ctype.h>
#include <strings.h>

#define EXTRA   "Impersonate-Extra-"
#define ACCOUNT "system:serviceaccount:"

struct header {
    struct str name, value;
};

static bool header_is(struct str name, const char *header)
{
    return name.n == strlen(header) && strncasecmp(name.p, header, name.n) == 0;
}

static bool header_is_extra(struct str name)
{
    size_t n = sizeof EXTRA - 1;
    return name.n > n && strncasecmp(name.p, EXTRA, n) == 0;
}

static bool header_is_impersonation(struct str name)
{
    return header_is(name, "Impersonate-User") || header_is(name, "Impersonate-Group") ||
           header_is(name, "Impersonate-Uid") || header_is_extra(name);
}

static bool impersonate_refuse(struct request *r, int code, const char *why, struct str what)
{
    reply_error(r, code, NULL, why, STR_ARGS(what));
    return false;
}

/* Appends the key of an Impersonate-Extra header, lowercased and percent-decoded. */
static void extra_key(struct str name, struct buf *out)
{
    for (size_t i = sizeof EXTRA - 1; i < name.n; i++) {
        bool coded = name.p[i] == '%' && i + 2 < name.n && hex_digit(name.p[i + 1]) >= 0 &&
                     hex_digit(name.p[i + 2]) >= 0;
        if (coded)
            buf_putc(out, (char)(hex_digit(name.p[i + 1]) * 16 + hex_digit(name.p[i + 2])));
        else
            buf_putc(out, (char)tolower((unsigned char)name.p[i]));
        i += coded ? 2 : 0;
    }
}

/* --- authorization --- */

/* Splits a user name of the form "system:serviceaccount:ns:name". For any other user, returns false and leaves `ns` and
 * `name` unchanged. */
static bool split_account(struct str user, struct str *ns, struct str *name)
{
    if (!str_starts(user, ACCOUNT)) return false;
    struct str rest = {user.p + sizeof ACCOUNT - 1, user.n - sizeof ACCOUNT + 1}, first = {0};
    str_split(&rest, ':', &first);
    if (!first.n || !rest.n || memchr(rest.p, ':', rest.n)) return false;
    *ns = first;
    *name = rest;
    return true;
}

/* A mode is one way to permit an impersonation. The classic verb `impersonate` permits every request. The constrained
 * modes each apply to one type of user, and need a second permission for the request itself. */
enum mode { ASSOCIATED_NODE, ARBITRARY_NODE, SERVICE_ACCOUNT, USER_INFO, CLASSIC };

static const char *const mode_verbs[] = {[ASSOCIATED_NODE] = "impersonate:associated-node",
                                         [ARBITRARY_NODE] = "impersonate:arbitrary-node",
                                         [SERVICE_ACCOUNT] = "impersonate:serviceaccount",
                                         [USER_INFO] = "impersonate:user-info",
                                         [CLASSIC] = "impersonate"};

struct impersonation {
    struct request *r;
    uint32_t verb;
    struct str user;
    unsigned headers;
    bool names_masters;
    bool needs_classic; /* A group or extra is one that no constrained mode permits. */
};

typedef bool permission_fn(struct request *r, const struct rbac_access *a);

static bool mode_is_for_nodes(enum mode mode)
{
    return mode == ASSOCIATED_NODE || mode == ARBITRARY_NODE;
}

static struct str node_named_by(struct str user)
{
    size_t n = strlen(NODE_USER_PREFIX);
    return str_starts(user, NODE_USER_PREFIX) ? (struct str){user.p + n, user.n - n}
                                              : (struct str){0};
}

/* Returns the node to which the client's service account token is bound, if any. */
static struct str node_of_token(const struct request *r)
{
    struct mp extra = mp_get(mp_read_buf(&r->account), "extra");
    struct mp names = mp_get(extra, "authentication.kubernetes.io/node-name");
    return r->is_account ? mp_str(mp_at(names, 0)) : (struct str){0};
}

/* Logship's own paths reach many resources at once, so the permission for a path would not constrain them. */
static bool mode_applies(const struct impersonation *m, enum mode mode)
{
    struct str node = node_named_by(m->user), ns, name;
    if (m->needs_classic || str_starts(str_of(m->r->path), "/logship") ||
        delegation_is_enabled(m->r->api))
        return false;
    if (node.n)
        return m->headers == 1 && (mode == ARBITRARY_NODE ||
                                   (mode == ASSOCIATED_NODE && str_eq(node, node_of_token(m->r))));
    if (split_account(m->user, &ns, &name)) return m->headers == 1 && mode == SERVICE_ACCOUNT;
    return mode == USER_INFO;
}

static bool header_is_allowed(struct request *r, const struct header *h, enum mode mode,
                              permission_fn *allows)
{
    struct rbac_access a = {.verb = str_of(mode_verbs[mode]),
                            .group = mode == CLASSIC ? STR("") : STR("authentication.k8s.io"),
                            .name = h->value};
    buf_auto struct buf key = BUF_INIT;
    if (mode_is_for_nodes(mode)) {
        a.resource = STR("nodes");
        a.name = mode == ASSOCIATED_NODE ? STR("*") : node_named_by(h->value);
    } else if (header_is(h->name, "Impersonate-User")) {
        a.resource = STR("users");
        if (split_account(h->value, &a.ns, &a.name)) a.resource = STR("serviceaccounts");
    } else if (header_is(h->name, "Impersonate-Group")) {
        a.resource = STR("groups");
    } else {
        a.group = STR("authentication.k8s.io");
        a.resource = header_is_extra(h->name) ? STR("userextras") : STR("uids");
        if (header_is_extra(h->name)) extra_key(h->name, &key);
        a.subresource = buf_str(&key);
    }
    return allows(r, &a);
}

static bool mode_allows_identity(const struct impersonation *m, enum mode mode,
                                 permission_fn *allows)
{
    struct header h;
    for (unsigned i = 0; http_header_at(m->r->x, i, &h.name, &h.value); i++)
        if (header_is_impersonation(h.name) && !header_is_allowed(m->r, &h, mode, allows))
            return false;
    return true;
}

/* A constrained mode needs a verb such as "impersonate-on:user-info:list" on what the request names. */
static bool mode_allows_request(const struct impersonation *m, enum mode mode,
                                permission_fn *allows)
{
    char word[METHOD_TEXT];
    if (mode == CLASSIC) return true;
    struct rbac_access a = access_of_request(m->r, m->verb, word);
    mem_auto char *verb =
        mem_printf("impersonate-on%s:%.*s", strchr(mode_verbs[mode], ':'), STR_ARGS(a.verb));
    a.verb = str_of(verb);
    return allows(m->r, &a);
}

static bool is_not_denied(struct request *r, const struct rbac_access *a)
{
    return !authorize_is_denied(r, a);
}

/* Returns the first mode that permits the impersonation. If none does, it returns the one with the best denial, which
 * is a constrained mode only if the client has half of its permissions. Legacy behavior prefers the classic mode, which
 * gives a node no group. */
static enum mode mode_choose(const struct impersonation *m)
{
    enum mode nearest = CLASSIC;
    bool classic = mode_allows_identity(m, CLASSIC, is_not_denied);
    if (classic && legacy_setting_is_enabled(m->r->api)) return CLASSIC;
    for (enum mode mode = 0; mode < CLASSIC; mode++) {
        if (!mode_applies(m, mode)) continue;
        bool request = mode_allows_request(m, mode, is_not_denied);
        bool identity = mode_allows_identity(m, mode, is_not_denied);
        if (request && identity) return mode;
        if ((request || identity) && nearest == CLASSIC) nearest = mode;
    }
    return classic ? CLASSIC : nearest;
}

static void impersonation_note(struct impersonation *m, const struct header *h)
{
    buf_auto struct buf key = BUF_INIT;
    m->headers++;
    if (header_is(h->name, "Impersonate-Group")) {
        m->names_masters |= str_is(h->value, "system:masters");
        m->needs_classic |= m->names_masters || !h->value.n;
    } else if (header_is_extra(h->name)) {
        extra_key(h->name, &key);
        m->needs_classic |= !h->value.n || extra_key_form_mistake(buf_str(&key));
    }
}

bool impersonate(struct request *r, uint32_t verb)
{
    struct header h, last = {0};
    struct impersonation m = {.r = r, .verb = verb};
    for (unsigned i = 0; http_header_at(r->x, i, &h.name, &h.value); i++) {
        if (!header_is_impersonation(h.name)) continue;
        last = h;
        if (!str_is_utf8(h.name) || !str_is_utf8(h.value))
            return impersonate_refuse(r, 400, "the header %.*s is not UTF-8", h.name);
        impersonation_note(&m, &h);
    }
    if (!last.name.n) return true;
    m.user = http_header(r->x, "Impersonate-User");
    if (!m.user.n)
        return impersonate_refuse(r, 400, "requested %.*s without impersonating a user", last.name);
    enum mode mode = mode_choose(&m);
    if (!mode_allows_request(&m, mode, authorize) || !mode_allows_identity(&m, mode, authorize))
        return false;
    r->own_user = r->user;
    user_put_groups(r, &r->own_groups);
    r->user = istr_get(m.user);
    r->has_past_roles = r->masters && r->api->past_authorizer;
    /* Without an authorizer, only a member of system:masters may impersonate that group. */
    r->masters = m.names_masters && (r->masters || r->api->authorizer);
    r->impersonates = true;
    r->impersonates_node = mode_is_for_nodes(mode);
    if (r->audited) {
        buf_auto struct buf info = BUF_INIT;
        impersonate_put_user(r, &info);
        request_audit_acts_as(r, mp_read_buf(&info), mode == CLASSIC ? NULL : mode_verbs[mode]);
    }
    return true;
}

/* --- the UserInfo --- */

static bool group_is_about_authentication(struct str group)
{
    return str_is(group, "system:authenticated") || str_is(group, "system:unauthenticated");
}

/* The result always includes system:authenticated or system:unauthenticated. */
uint32_t impersonate_put_groups(struct request *r, struct str user, struct buf *out)
{
    struct header h;
    uint32_t count = 0;
    bool anonymous = str_is(user, "system:anonymous"), stated = false;
    for (unsigned i = 0; r->impersonates && http_header_at(r->x, i, &h.name, &h.value); i++) {
        if (!header_is(h.name, "Impersonate-Group")) continue;
        stated |= anonymous ? str_is(h.value, "system:unauthenticated")
                            : group_is_about_authentication(h.value);
        mp_put_str(out, h.value);
        count++;
    }
    struct str ns, name;
    if (!count && split_account(user, &ns, &name)) count = account_put_groups(ns, out);
    if (r->impersonates_node) {
        mp_put_z(out, "system:nodes");
        count++;
    }
    if (stated) return count;
    mp_put_z(out, anonymous ? "system:unauthenticated" : "system:authenticated");
    return count + 1;
}

struct extra {
    struct buf key;
    struct record_list values;
    struct extra *next; /* Extras are listed in the order in which their keys first appear. */
};

static void list_extras(struct request *r, struct record_list *out)
{
    struct header h;
    struct map by_key = {0};
    struct extra *first = NULL, **end = &first;
    for (unsigned i = 0; http_header_at(r->x, i, &h.name, &h.value); i++) {
        buf_auto struct buf key = BUF_INIT;
        if (!header_is_extra(h.name)) continue;
        extra_key(h.name, &key);
        if (!str_is_utf8(buf_str(&key))) continue;
        struct extra *e = map_get(&by_key, key.data, key.len);
        if (!e) {
            *end = e = mem_new(struct extra);
            end = &e->next;
            buf_append(&e->key, key.data, key.len);
            map_put(&by_key, e->key.data, e->key.len, e);
        }
        record_list_add(&e->values, FIELD_TEXT(NULL, h.value));
    }
    map_free(&by_key);
    for (struct extra *e = first, *next; e; e = next) {
        next = e->next;
        record_list_add_pair(out, buf_str(&e->key), FIELD_LIST(NULL, &e->values));
        buf_free(&e->key);
        buf_free(&e->values.items);
        mem_free(e);
    }
}

void impersonate_put_user(struct request *r, struct buf *out)
{
    record_list_auto struct record_list groups = {0}, extras = {0};
    groups.count = impersonate_put_groups(r, istr_str(r->user), &groups.items);
    list_extras(r, &extras);
    record_write(out, RECORD(FIELD_TEXT("username", r->user),
                             OMIT_EMPTY(FIELD_TEXT("uid", http_header(r->x, "Impersonate-Uid"))),
                             FIELD_LIST("groups", &groups),
                             OMIT_EMPTY(FIELD_MAP("extra", FIELD_PAIRS(&extras)))));
}
