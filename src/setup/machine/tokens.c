#include "setup/machine/tokens.h"

#include "base/clock.h"
#include "base/mem.h"
#include "proto/node/join_token.h"
#include "proto/scalar/timefmt.h"
#include "terminal/print.h"

#include <inttypes.h>
#include <stdio.h>

#define TOKEN_SECRETS "/api/v1/namespaces/" JOIN_NAMESPACE "/secrets"

int managed_ask(struct session *s, const struct session_call *call, struct session_answer *out,
                struct error *err)
{
    int rc = session_request(s, call, out, err);
    if (rc || out->status == 200) return rc;
    struct mp answer = mp_read_buf(&out->packed);
    if (session_lacks_path(out))
        return error_set(
            err, E_UNSUPPORTED,
            "%s does not manage keys and tokens. If its cluster runs on machines of its "
            "own and was not made by 'logship init', run 'logship init --adopt' on each master",
            session_server(s));
    rc = session_refusal(s, out, NULL, err);
    return out->status == 503 || mp_is(mp_get(answer, "reason"), "Busy") ? E_BUSY : rc;
}

int tokens_create(struct session *s, const char *role, uint64_t seconds, const char *indent,
                  struct error *err)
{
    struct session_answer session_answer_auto a = {0};
    mem_auto char *path =
        mem_printf("/logship/join-tokens?role=%s&seconds=%" PRIu64, role, seconds);
    int rc = managed_ask(s, &(struct session_call){.method = "POST", .path = path}, &a, err);
    if (rc) return rc;
    struct str token = mp_str(mp_get(mp_read_buf(&a.packed), "token")),
               address = mp_str(mp_get(mp_read_buf(&a.packed), "address"));
    if (!token.n || !address.n) return error_set(err, E_INVALID, "the answer has no token");
    printf("%slogship %s %.*s@%.*s\n", indent, strcmp(role, "follower") == 0 ? "follow" : "join",
           STR_ARGS(token), STR_ARGS(address));
    return 0;
}

static void print_token(struct mp metadata)
{
    buf_auto struct buf end = BUF_INIT;
    struct mp notes = mp_get(metadata, "annotations");
    struct str name = mp_str(mp_get(metadata, "name")), role = mp_str(mp_get(notes, JOIN_ROLE)),
               user = mp_str(mp_get(notes, JOIN_USED_BY));
    int64_t expires_s = time_parse_s(mp_str(mp_get(notes, JOIN_EXPIRES)));
    int skipped = (int)strlen(JOIN_TOKEN_PREFIX);
    if (!str_starts(name, JOIN_TOKEN_PREFIX) || !role.n) return;
    buf_puts(&end, !expires_s ? "never" : expires_s > clock_wall_s() ? "in " : "expired");
    if (expires_s > clock_wall_s()) time_put_age(expires_s - clock_wall_s(), &end);
    if (!user.n) user = STR("-");
    print_line(stdout, "%-10.*s %-8.*s %-10s %.*s", (int)name.n - skipped, name.p + skipped,
               STR_ARGS(role), end.data, STR_ARGS(user));
}

int tokens_list(struct session *s, struct error *err)
{
    struct session_answer session_answer_auto a = {0};
    const struct session_call call = {
        .method = "GET", .path = TOKEN_SECRETS "?fieldSelector=type%3D" JOIN_TOKEN_TYPE};
    int rc = managed_ask(s, &call, &a, err);
    if (rc) return rc;
    printf("%-10s %-8s %-10s %s\n", "ID", "FOR", "EXPIRES", "USED BY");
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&a.packed), "items")); mp_iter_next(&it);)
        print_token(mp_get(it.value, "metadata"));
    return 0;
}

int tokens_revoke(struct session *s, const char *id_or_token, struct error *err)
{
    struct session_answer session_answer_auto a = {0};
    struct join_token token;
    const char *id = join_token_parse(str_of(id_or_token), &token, NULL) ? id_or_token : token.id;
    if (strlen(id) != JOIN_TOKEN_ID || strspn(id, "0123456789abcdef") != JOIN_TOKEN_ID)
        return error_set(err, E_INVALID,
                         "give a token, or its id as 'logship token list' shows it");
    mem_auto char *path = mem_printf(TOKEN_SECRETS "/" JOIN_TOKEN_PREFIX "%s", id);
    int rc = managed_ask(s, &(struct session_call){.method = "DELETE", .path = path}, &a, err);
    if (a.status == 404)
        return error_set(err, E_NOTFOUND, "there is no token %s: see 'logship token list'", id);
    if (!rc) printf("token %s is revoked; machines that have joined with it stay\n", id);
    return rc;
}
