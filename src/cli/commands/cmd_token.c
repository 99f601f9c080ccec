/* `logship token` creates, lists and revokes the tokens with which machines join a cluster. */
#include "cli/commands/commands.h"

#include "proto/node/join_token.h"
#include "setup/machine/tokens.h"

const char about_token[] =
    "Manage the tokens that machines use to join a cluster created with 'logship init'.\n"
    "'logship log --kind secrets' shows who created and used tokens.";
static const char about_token_create[] =
    "Create a token, and print the command that joins another machine with it.\n\n"
    "By default, the token is for any number of nodes. It grants a node certificate, but none of\n"
    "the cluster's keys. A token for a master or a standby master works once, and grants all keys.";

int cmd_token_create(struct invocation *c, struct error *err)
{
    enum { COUNT_MAX = 100 };
    struct option_duration ttl = {0};
    unsigned count = 1;
    bool master = false, standby = false;
    const struct option_row rows[] = {
        {.name = "master", OPTION_IN(master), .help = "create a token for a master"},
        {.name = "standby",
         .aliases = "follower",
         OPTION_IN(standby),
         .help = "create a token for a standby master at another site"},
        {.name = "ttl",
         OPTION_IN(ttl),
         .help = "DURATION  lifetime of the token, or 0 for no expiry (default: 24h; with --master "
                 "or --standby 15m, and at most 1h)"},
        {.name = "count", OPTION_IN(count), .help = "N  number of tokens (default: 1)"},
    };
    int rc = CLI_PARSE(c, about_token_create, rows);
    if (rc) return rc;
    if (ttl.ms && ttl.ms < 1000) return cli_usage(c, "--ttl must be at least 1s, or 0");
    if (count > COUNT_MAX) return cli_usage(c, "--count can be at most %d", COUNT_MAX);
    if (master && standby) return cli_usage(c, "--master and --standby cannot be used together");
    const char *role = standby ? "follower" : master ? "master" : "node";
    uint64_t seconds = ttl.text ? ttl.ms / 1000 : master || standby ? MASTER_TOKEN_S : NODE_TOKEN_S;
    rc = cli_connect(c, err);
    for (unsigned i = 0; !rc && i < count; i++)
        rc = tokens_create(c->session, role, seconds, "", err);
    return rc;
}

int cmd_token_list(struct invocation *c, struct error *err)
{
    buf_auto struct buf list = BUF_INIT;
    int rc = cli_parse(c, "List the join tokens. Their secret values are not stored.", NULL, 0);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = tokens_list(c->session, &list, err);
    if (!rc && !cli_print_document(c, mp_read_buf(&list))) tokens_print(mp_read_buf(&list));
    return rc;
}

int cmd_token_revoke(struct invocation *c, struct error *err)
{
    struct join_token token;
    int rc = cli_parse(c, "Revoke a join token. Machines that have already joined stay.", NULL, 0);
    if (rc) return rc;
    const char *id = c->operands[0];
    if (!join_token_parse(str_of(id), &token, NULL)) id = token.id;
    if (strlen(id) != JOIN_TOKEN_ID || strspn(id, "0123456789abcdef") != JOIN_TOKEN_ID)
        return cli_usage(c, "expected a token, or an ID from 'logship token list'");
    rc = cli_connect(c, err);
    return rc ? rc : tokens_revoke(c->session, id, err);
}
