#include "api/auth/caller.h"

#include "api/auth/credentials/auth.h"
#include "api/auth/user_info.h"
#include "api/server/request_audit.h"
#include "base/map.h"
#include "base/mem.h"

/* Users choose their agents and the groups that they act with, and the log keeps these for good. */
enum { CACHED_MAX = 1024, AGENT_MAX = 200, GROUP_BYTES_MAX = 1024 };

struct caller_cache {
    struct map by_bytes; /* the document's bytes -> struct doc */
};

struct caller_cache *caller_cache_new(void)
{
    return mem_new(struct caller_cache);
}

static void cache_clear(struct caller_cache *c)
{
    struct doc *d;
    for (size_t i = 0; (d = map_next(&c->by_bytes, &i));) doc_unref(d);
    map_free(&c->by_bytes);
    c->by_bytes = (struct map){0};
}

void caller_cache_free(struct caller_cache *c)
{
    if (!c) return;
    cache_clear(c);
    mem_free(c);
}

static struct doc *cache_doc(struct caller_cache *c, const struct buf *bytes)
{
    struct doc *d = map_get(&c->by_bytes, bytes->data, bytes->len);
    if (d) return doc_ref(d);
    if (c->by_bytes.count >= CACHED_MAX) cache_clear(c);
    d = doc_new(bytes->data, bytes->len);
    map_put(&c->by_bytes, d->bytes, d->len, d);
    return doc_ref(d);
}

static uint32_t put_text(struct buf *out, const char *key, struct str value)
{
    if (!value.n) return 0;
    mp_put_z(out, key);
    mp_put_str(out, value);
    return 1;
}

/* Appends those that fit, and says how many do not. */
static uint32_t put_groups(struct buf *out, const char *key, struct mp groups)
{
    if (!groups.count) return 0;
    mp_put_z(out, key);
    size_t mark = mp_begin(out), bytes = 0;
    uint32_t count = 0;
    for (struct mp_iter it = mp_items(groups); mp_iter_next(&it); count++) {
        bytes += it.value.s.n;
        if (bytes > GROUP_BYTES_MAX) break;
        mp_put(out, it.value);
    }
    if (count < groups.count) {
        buf_auto struct buf more = BUF_INIT;
        buf_printf(&more, "(%u more)", groups.count - count);
        mp_put_str(out, buf_str(&more));
        count++;
    }
    mp_end_array(out, mark, count);
    return 1;
}

/* "10.0.0.7" of "10.0.0.7:52110": the port would make every connection another caller. */
static struct str without_port(struct str address)
{
    for (size_t n = address.n; n; n--)
        if (address.p[n - 1] == ':') return (struct str){address.p, n - 1};
    return address;
}

/* Headers may hold any bytes: those that are not UTF-8 are not recorded. */
static struct str agent_of(struct request *r)
{
    struct str agent = http_header(r->x, "User-Agent");
    if (agent.n > AGENT_MAX) agent.n = AGENT_MAX;
    for (int cut = 0; cut < 4 && agent.n && !str_is_utf8(agent); cut++) agent.n--;
    return str_is_utf8(agent) ? agent : (struct str){0};
}

static void credential_of(struct request *r, struct buf *out)
{
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    const struct tls_peer *peer = http_peer(r->x);
    if (r->credential)
        buf_puts(out, r->credential);
    else if (token.n && r->api->options.tls)
        buf_printf(out, "TokensFile=%u", auth_token_line(r->api->auth, token));
    else if (peer)
        buf_printf(out, "X509SHA256=%s", peer->fingerprint);
}

/* The user, with the credential where Kubernetes has it. */
static void put_user(struct request *r, const struct account_user *account, struct buf *out)
{
    buf_auto struct buf user = BUF_INIT, credential = BUF_INIT;
    struct str token = auth_bearer_token(http_header(r->x, "Authorization"));
    user_info_put(r, r->user, account, token, &user);
    credential_of(r, &credential);
    struct mp info = mp_read_buf(&user), extra = mp_get(info, "extra");
    if (!credential.len || mp_get(extra, USER_CREDENTIAL_ID).type != MP_END) {
        mp_put(out, info);
        return;
    }
    size_t mark = mp_begin(out);
    uint32_t fields = 1;
    for (struct mp_iter it = mp_items(info); mp_iter_next(&it);) {
        if (str_is(it.key, "extra")) continue;
        mp_put_str(out, it.key);
        mp_put(out, it.value);
        fields++;
    }
    mp_put_z(out, "extra");
    mp_put_map(out, (extra.type == MP_MAP ? extra.count : 0) + 1);
    mp_put_z(out, USER_CREDENTIAL_ID);
    mp_put_array(out, 1);
    mp_put_str(out, buf_str(&credential));
    for (struct mp_iter it = mp_items(extra); mp_iter_next(&it);) {
        mp_put_str(out, it.key);
        mp_put(out, it.value);
    }
    mp_end_map(out, mark, fields);
}

/* Whoever reads what everybody may read. */
static void put_anonymous(struct buf *out)
{
    mp_put_map(out, 2);
    put_text(out, "username", STR("system:anonymous"));
    mp_put_z(out, "groups");
    mp_put_array(out, 1);
    mp_put_z(out, "system:unauthenticated");
}

void caller_audit(struct request *r, const struct account_user *account,
                  const struct rbac_access *access, bool open)
{
    buf_auto struct buf user = BUF_INIT;
    struct audit_subject subject = {.verb = access->verb,
                                    .path = access->path,
                                    .group = access->group,
                                    .resource = access->resource,
                                    .subresource = access->subresource,
                                    .ns = access->ns,
                                    .name = access->name};
    if (r->user)
        put_user(r, account, &user);
    else if (open)
        put_anonymous(&user);
    request_audit_begin(r, &subject, mp_read_buf(&user));
}

void caller_record(struct request *r, struct str verb)
{
    buf_auto struct buf doc = BUF_INIT, groups = BUF_INIT, credential = BUF_INIT;
    uint32_t fields = 0;
    size_t mark = mp_begin(&doc);
    user_put_groups(r, &groups);
    credential_of(r, &credential);
    struct mp own = mp_read_buf(&groups), acting = {0};
    if (r->impersonates) {
        acting = own;
        own = mp_read_buf(&r->own_groups);
    }
    fields += put_text(&doc, "verb", verb);
    fields += put_text(&doc, "subresource", str_of(r->route.sub ? r->route.sub->name : NULL));
    fields += put_text(&doc, "user", istr_str(r->impersonates ? r->own_user : r->user));
    fields += put_groups(&doc, "groups", own);
    fields += put_groups(&doc, "actingGroups", acting);
    fields += put_text(&doc, "credential", buf_str(&credential));
    fields += put_text(&doc, "address", without_port(str_of(http_peer_address(r->x))));
    fields += put_text(&doc, "agent", agent_of(r));
    mp_end_map(&doc, mark, fields);
    doc_unref(r->client);
    r->client = cache_doc(r->api->callers, &doc);
}
