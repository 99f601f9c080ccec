#include "api/auth/credentials/auth.h"

#include "api/auth/credentials/token_line.h"
#include "base/mem.h"
#include "base/text_file.h"
#include "base/trace.h"
#include "net/tls/tls.h"
#include "proto/codec/mp.h"
#include "proto/node/join_token.h"
#include "proto/record/record.h"

#include <sodium.h>
#include <strings.h>

struct auth_token {
    unsigned char digest[32]; /* Tokens are compared by their digests, in constant time. */
    istr user;
    unsigned line;
    char *uid;
    char *groups; /* The groups, separated by commas as in the file. */
    bool masters;
};

struct auth {
    size_t count;
    struct auth_token *tokens;
};

static void auth_digest(struct str token, unsigned char out[32])
{
    crypto_generichash(out, 32, (const unsigned char *)token.p, token.n, NULL, 0);
}

static bool auth_lists_masters(struct str groups)
{
    struct str group;
    while (str_split(&groups, ',', &group))
        if (str_is(group, "system:masters")) return true;
    return false;
}

static void auth_add(struct auth *a, const struct token_line *l, unsigned number)
{
    a->tokens = mem_resize(a->tokens, (a->count + 1) * sizeof *a->tokens);
    struct auth_token *t = &a->tokens[a->count++];
    const struct buf *token = &l->fields[0], *user = &l->fields[1], *groups = &l->fields[3];
    auth_digest(buf_str(token), t->digest);
    t->user = istr_get(buf_str(user));
    t->line = number;
    t->uid = mem_printf("%.*s", STR_ARGS(buf_str(&l->fields[2])));
    t->groups = mem_strdup(groups->data);
    t->masters = auth_lists_masters(str_of(t->groups));
    if (l->says_more)
        trace_warn("api",
                   "tokens: line %u has more than one group without quotes: only the first is used",
                   number);
}

int auth_parse(struct auth **out, struct str csv, struct error *err)
{
    struct auth *a = mem_new(struct auth);
    struct str line;
    for (unsigned number = 1; text_line(&csv, &line); number++) {
        struct token_line l;
        bool names;
        int rc = token_line_read(line, number, &l, &names, err);
        if (!rc && names) auth_add(a, &l, number);
        token_line_free(&l);
        if (rc) {
            auth_free(a);
            return rc;
        }
    }
    *out = a;
    return 0;
}

int auth_load(struct auth **out, const char *tokens_file, struct error *err)
{
    if (!tokens_file) return auth_parse(out, STR(""), err);
    buf_auto struct buf text = BUF_INIT;
    int rc = text_file_read(tokens_file, &text, err);
    if (rc) return rc;
    rc = auth_parse(out, buf_str(&text), err);
    return rc ? error_wrap(err, rc, "%s", tokens_file) : 0;
}

void auth_free(struct auth *a)
{
    if (!a) return;
    for (size_t i = 0; i < a->count; i++) {
        mem_free(a->tokens[i].uid);
        mem_free(a->tokens[i].groups);
    }
    mem_free(a->tokens);
    mem_free(a);
}

static const struct auth_token *auth_find(const struct auth *a, struct str token)
{
    unsigned char digest[32];
    auth_digest(token, digest);
    const struct auth_token *found = NULL;
    for (size_t i = 0; i < a->count; i++)
        if (sodium_memcmp(digest, a->tokens[i].digest, sizeof digest) == 0) found = &a->tokens[i];
    return found;
}

istr auth_token_user(const struct auth *a, struct str token)
{
    const struct auth_token *found = auth_find(a, token);
    return found ? found->user : NULL;
}

struct str auth_token_uid(const struct auth *a, struct str token)
{
    const struct auth_token *found = auth_find(a, token);
    return str_of(found ? found->uid : NULL);
}

unsigned auth_token_line(const struct auth *a, struct str token)
{
    const struct auth_token *found = auth_find(a, token);
    return found ? found->line : 0;
}

uint32_t auth_put_token_groups(const struct auth *a, struct str token, struct buf *out)
{
    const struct auth_token *found = auth_find(a, token);
    struct str groups = str_of(found ? found->groups : ""), group;
    uint32_t count = 0;
    while (str_split(&groups, ',', &group)) {
        if (!group.n) continue;
        mp_put_str(out, group);
        count++;
    }
    return count;
}

uint32_t auth_put_peer_groups(const struct tls_peer *peer, struct buf *out)
{
    for (unsigned i = 0; i < peer->organization_count; i++) mp_put_z(out, peer->organizations[i]);
    return peer->organization_count;
}

struct str auth_bearer_token(struct str authorization)
{
    static const char bearer[] = "Bearer ";
    size_t n = sizeof bearer - 1;
    if (authorization.n <= n || strncasecmp(authorization.p, bearer, n) != 0)
        return (struct str){0};
    return (struct str){authorization.p + n, authorization.n - n};
}

bool auth_takes_certificate(const struct tls_peer *peer, struct str authorization, int64_t now_s)
{
    if (!tls_peer_is_user(peer, now_s)) return false;
    /* A node agent presents both a certificate and a token. The token wins, because only the token becomes invalid when
     * the Node is deleted. */
    return !str_starts(str_of(peer->common_name), NODE_USER_PREFIX) ||
           !auth_bearer_token(authorization).n;
}

istr auth_user(const struct auth *a, const struct tls_peer *peer, struct str authorization,
               int64_t now_s, bool *masters)
{
    if (auth_takes_certificate(peer, authorization, now_s)) {
        *masters = tls_peer_is_in(peer, "system:masters", now_s);
        return istr_of(peer->common_name);
    }
    struct str token = auth_bearer_token(authorization);
    const struct auth_token *found = token.n ? auth_find(a, token) : NULL;
    *masters = found && found->masters;
    return found ? found->user : NULL;
}

void auth_add_authenticated(struct str name, struct record_list *groups)
{
    struct mp_cursor c = {groups->items.data, groups->items.len
                                                  ? groups->items.data + groups->items.len
                                                  : groups->items.data};
    if (str_is(name, "system:anonymous")) return;
    for (struct mp group; groups->count && mp_next(&c, &group);)
        if (mp_is(group, "system:authenticated") || mp_is(group, "system:unauthenticated")) return;
    record_list_add(groups, FIELD_TEXT(NULL, "system:authenticated"));
}
