/* `logship token` creates, lists and revokes the tokens with which machines join a cluster. */
#include "cli/commands/commands.h"

#include "proto/scalar/duration.h"
#include "setup/machine/tokens.h"

#include <stdio.h>

static const char about[] =
    "Manage the tokens that machines use to join a cluster created with 'logship init'.\n\n"
    "  logship token create             print a join command for any number of nodes\n"
    "  logship token create --master    print a single-use join command for a master\n"
    "  logship token create --follower  print a single-use command for a master at another site\n"
    "  logship token list               list tokens; their secret values are not stored\n"
    "  logship token revoke ID          revoke a token; machines that already joined stay\n\n"
    "A node token grants a certificate for a new node, but none of the cluster's keys. A master\n"
    "or follower token grants all keys. 'logship log --kind secrets' shows who created and used\n"
    "tokens.";

struct token_args {
    struct access_options access;
    const char *ttl;
    unsigned count;
    bool master, follower;
};

static int token_create(const struct token_args *w, struct session *s, struct error *err)
{
    enum { COUNT_MAX = 100, SECOND_NS = 1000000000 };
    int64_t ns = (int64_t)(w->master || w->follower ? MASTER_TOKEN_S : NODE_TOKEN_S) * SECOND_NS;
    if (w->ttl && (duration_parse(str_of(w->ttl), &ns, NULL) || ns < 0 || (ns && ns < SECOND_NS)))
        return error_set(err, E_INVALID, "--ttl must be a time like 30m or 48h, or 0");
    if (w->count > COUNT_MAX) return error_set(err, E_INVALID, "--count is at most %d", COUNT_MAX);
    if (w->master && w->follower)
        return error_set(err, E_INVALID, "give either --master or --follower");
    const char *role = w->follower ? "follower" : w->master ? "master" : "node";
    int rc = 0;
    for (unsigned i = 0; !rc && i < w->count; i++)
        rc = tokens_create(s, role, (uint64_t)(ns / SECOND_NS), "", err);
    return rc;
}

static int cmd_token(int argc, char **argv)
{
    struct token_args w = {.count = 1};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "master", OPTION_IN(w.master), .help = "for create: create a master token"},
        {.name = "follower",
         OPTION_IN(w.follower),
         .help = "for create: create a token for 'logship follow'"},
        {.name = "ttl",
         OPTION_IN(w.ttl),
         .help = "TIME  for create: lifetime of the token, or 0 for no expiry (default: 24h; for a "
                 "master or follower 15m, and at most 1h)"},
        {.name = "count",
         OPTION_IN(w.count),
         .help = "N  for create: number of tokens (default: 1)"},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("token", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    struct str verb = str_of(words ? argv[1] : "");
    bool creates = words == 1 && str_is(verb, "create"), lists = words == 1 && str_is(verb, "list");
    bool revokes = words == 2 && (str_is(verb, "revoke") || str_is(verb, "delete"));
    if (!creates && (!(lists || revokes) || w.master || w.follower || w.ttl || w.count != 1)) {
        fputs("logship token: say 'create' with its options, 'list' or 'revoke ID'\nTry 'logship "
              "token --help'.\n",
              stderr);
        return 2;
    }
    struct session *s = NULL;
    struct error err = {0};
    rc = session_open(&w.access, "logship-token", &s, &err);
    if (!rc)
        rc = creates ? token_create(&w, s, &err)
             : lists ? tokens_list(s, &err)
                     : tokens_revoke(s, argv[2], &err);
    session_close(s);
    return rc ? cli_fail("token", &err) : 0;
}

const struct verb verb_token = {.name = "token",
                                .summary = "Create, list and revoke tokens for 'logship join'",
                                .run = cmd_token};
