/* `logship token` creates, lists and revokes the tokens with which machines join a cluster. */
#include "cli/commands/commands.h"

#include "cli/machine/tokens.h"
#include "proto/scalar/duration.h"

#include <stdio.h>

static const char about[] =
    "The tokens with which machines join a cluster of 'logship init'.\n"
    "  logship token create             prints the command for nodes; any number can use it\n"
    "  logship token create --master    the command for one more master; it works once\n"
    "  logship token list               without the tokens themselves, which are not kept\n"
    "  logship token revoke ID          machines that have joined with it stay\n"
    "\n"
    "A node's token yields a certificate for a new node, and no key of the cluster. A master's\n"
    "token yields all keys. 'logship log --kind secrets' shows who made and used tokens.";

struct token_args {
    struct access_options access;
    const char *ttl;
    unsigned count;
    bool master;
};

static int token_create(const struct token_args *w, struct session *s, struct error *err)
{
    enum { COUNT_MAX = 100, SECOND_NS = 1000000000 };
    int64_t ns = (int64_t)(w->master ? MASTER_TOKEN_S : NODE_TOKEN_S) * SECOND_NS;
    if (w->ttl && (duration_parse(str_of(w->ttl), &ns, NULL) || ns < 0 || (ns && ns < SECOND_NS)))
        return error_set(err, E_INVALID, "--ttl must be a time like 30m or 48h, or 0");
    if (w->count > COUNT_MAX) return error_set(err, E_INVALID, "--count is at most %d", COUNT_MAX);
    int rc = 0;
    for (unsigned i = 0; !rc && i < w->count; i++)
        rc = tokens_create(s, w->master, (uint64_t)(ns / SECOND_NS), "", err);
    return rc;
}

static int cmd_token(int argc, char **argv)
{
    struct token_args w = {.count = 1};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "master", OPTION_IN(w.master), .help = "create: for a master"},
        {.name = "ttl",
         OPTION_IN(w.ttl),
         .help = "TIME  create: how long it lasts; 0: for ever (default: 24h; for a master 15m, at "
                 "most 1h)"},
        {.name = "count", OPTION_IN(w.count), .help = "N  create: so many (default: 1)"},
        ACCESS_OPTIONS(w.access),
    };
    int rc = OPTIONS_PARSE("token", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    struct str verb = str_of(words ? argv[1] : "");
    bool creates = words == 1 && str_is(verb, "create"), lists = words == 1 && str_is(verb, "list");
    bool revokes = words == 2 && (str_is(verb, "revoke") || str_is(verb, "delete"));
    if (!creates && (!(lists || revokes) || w.master || w.ttl || w.count != 1)) {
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
                                .summary = "makes, lists and revokes tokens for 'logship join'",
                                .run = cmd_token};
