/* `logship master list`, `add`, `remove`, `move` and `replace` manage the masters of a running cluster. */
#include "base/intern.h"
#include "base/mem.h"
#include "base/printable.h"
#include "cli/commands/commands.h"
#include "setup/procedures/members.h"

static const char about_list[] =
    "List the masters of a cluster with their peer addresses, whether they respond, and whether\n"
    "they are voting members.\n\n"
    "  logship master list\n"
    "  logship master list --dir /tmp/ship";
static const char about_add[] =
    "Add a master to a running cluster, without restarts and without interrupting writes. In a\n"
    "cluster created with 'logship init', run 'logship join' with a master token instead, which\n"
    "performs all of these steps.\n\n"
    "  logship master add 192.0.2.4:6543       # the new master's peer address\n"
    "  logship master add --dir /tmp/ship      # add a master process to a local cluster\n\n"
    "The first form prints the new master's ID. Then start the master on its machine with an\n"
    "empty --dir, a certificate for logship-master-ID, and the same keys as the other masters:\n\n"
    "  logship master --join --id ID --peer 192.0.2.4:6543 --node-port-of 192.0.2.4:6643 ...\n\n"
    "The new master receives the data first, and starts voting when it has caught up. Use an\n"
    "odd number of masters: with two, writes block whenever one of them is down.";
static const char about_remove[] =
    "Permanently remove a master from a running cluster. The master exits when it learns that\n"
    "it has been removed.\n\n"
    "  logship master remove m4\n"
    "  logship master remove m4 --dir /tmp/ship\n\n"
    "Give the master's name as 'logship status' shows it, not the name of its machine. To run a\n"
    "master on that machine again, add a new one, which gets a new ID.";
static const char about_move[] =
    "Change a master's peer address. From then on, the other masters connect to the new\n"
    "address.\n\n"
    "  logship master move m2 192.0.2.7:6543\n\n"
    "Then start m2 at its new address, with the same --dir.";

static const char about_replace[] =
    "Replace a master that has lost its data, or whose data was rejected as an outdated copy,\n"
    "with an empty master that has a new ID:\n\n"
    "  logship master replace --dir DIR m2\n\n"
    "If the command is interrupted, run it again. The old ID is never reused.\n\n"
    "In a cluster created with 'logship init', run 'logship join' with a master token on the\n"
    "affected machine instead. If the master's data is damaged, first stop the master and move\n"
    "its directory out of /var/lib/logship.\n\n"
    "For manually configured masters, send this request to each master until the leader\n"
    "responds with the new ID:\n\n"
    "  curl -X POST --cacert ca.crt --cert admin.crt --key admin.key \\\n"
    "    'https://SERVER/logship/masters?replace=m2'\n\n"
    "Then start 'logship master --id ID' with an empty --dir, a certificate for\n"
    "logship-master-ID, and the addresses of the lost master. Nodes and clients need no\n"
    "changes.";

/* In these commands, --dir takes precedence over --kubeconfig, because they also change that directory. */
static int masters_parse(struct invocation *c, const char *about)
{
    const char *dir = NULL;
    const struct option_row rows[] = {
        {.name = "dir",
         OPTION_IN(dir),
         .help = "DIR  directory of a local cluster; overrides --kubeconfig"}};
    int rc = CLI_PARSE(c, about, rows);
    if (rc || !dir) return rc;
    c->dir = dir;
    c->access.kubeconfig = istr_printf("%s/kubeconfig", dir);
    return 0;
}

int cmd_master_list(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = masters_parse(c, about_list);
    if (!rc) rc = cli_connect(c, err);
    if (!rc) rc = session_fetch(c->session, SESSION_CALL(.path = MEMBERS_PATH), &a, err);
    struct mp list = mp_read_buf(&a.packed);
    if (rc || cli_print_document(c, list)) return rc;
    struct str leader = mp_str(mp_get(list, "leader"));
    printf("%-6s %-24s %-6s %-6s %s\n", "NAME", "ADDRESS", "VOTES", "UP", "ROLE");
    mp_each(it, mp_get(list, "members")) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   address = mp_str(mp_get(it.value, "address"));
        bool votes = mp_bool(mp_get(it.value, "votes"), false);
        printf("%-6.*s %-24.*s %-6s %-6s %s\n", STR_ARGS(name), STR_ARGS(address),
               votes ? "yes" : "no", mp_bool(mp_get(it.value, "up"), false) ? "yes" : "no",
               str_eq(name, leader) ? "leader"
               : votes              ? "follower"
                                    : "learner");
    }
    return 0;
}

int cmd_master_add(struct invocation *c, struct error *err)
{
    unsigned long long id = 0;
    int rc = masters_parse(c, about_add);
    if (!rc && !c->operand_count && !c->dir)
        rc = cli_usage(c, "give the address of the new master, HOST:PORT, or --dir");
    if (rc) return rc;
    if (!c->operand_count) return members_add_local(&c->access, c->dir, err);
    rc = cli_connect(c, err);
    if (!rc) rc = members_send_change(c->session, "add", c->operands[0], NULL, &id, err);
    if (rc) return rc;
    mem_auto char *command =
        printable_command("logship master --join --id %llu --peer %s --node-port-of HOST:PORT ...",
                          id, c->operands[0]);
    printf("m%llu may join. Start it on its machine, with an empty --dir and the same keys as the "
           "other masters:\n  %s\n",
           id, command);
    return 0;
}

int cmd_master_remove(struct invocation *c, struct error *err)
{
    int rc = masters_parse(c, about_remove);
    return rc ? rc : members_remove(&c->access, c->dir, c->operands[0], err);
}

int cmd_master_move(struct invocation *c, struct error *err)
{
    int rc = masters_parse(c, about_move);
    if (!rc) rc = cli_connect(c, err);
    return rc ? rc : members_move(c->session, c->operands[0], c->operands[1], err);
}

int cmd_master_replace(struct invocation *c, struct error *err)
{
    const char *dir = NULL;
    const struct option_row rows[] = {
        {.name = "dir", OPTION_IN(dir), .help = "DIR  directory of a local cluster"},
        {.name = "",
         .type = OPTION_ROWS,
         .value = passed_options_rows(PASSED_BY_REPLACE),
         .help = ""},
    };
    int rc = CLI_PARSE(c, about_replace, rows);
    if (rc) return rc;
    uint64_t lost = 0;
    if (c->operands[0][0] != 'm' || !str_to_u64(str_of(c->operands[0] + 1), &lost) || !lost)
        return cli_usage(c, "name the master that has lost its data, such as m2");
    if (!dir)
        return cli_usage(c,
                         "--dir is required, because this command is for clusters created with "
                         "'logship up'.\n\n%s",
                         about_replace);
    const struct passed_options given = passed_options_given();
    return members_replace_local(dir, lost, &given, err);
}
