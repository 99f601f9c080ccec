/* `logship address` shows and changes the address at which clients reach the API, and the names in the masters'
 * certificates. */
#include "cli/commands/commands.h"

#include "setup/machine/api_address.h"

static const char about_address[] =
    "Give the API one address that outlives any master, in a cluster that was created with\n"
    "'logship init'. A change applies to all masters, including those that join later, and\n"
    "nothing is restarted.\n\n"
    "admin.conf, 'logship kubeconfig' and new join commands use the address. Its port defaults\n"
    "to the masters' API port.";

static const char about_address_set[] =
    "Set the API's address. Specify either a floating IP address or --load-balancer. A floating\n"
    "address is an unused address in the masters' network, which one master holds at a time.";

int cmd_address_show(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = cli_parse(c, about_address, NULL, 0);
    if (!rc) rc = cli_connect(c, err);
    if (rc) return rc;
    if (!c->output) return api_address_change(c->session, &(struct address_change){0}, err);
    rc = api_address_fetch(c->session, &a, err);
    if (!rc) cli_print_document(c, mp_read_buf(&a.packed));
    return rc;
}

static int address_apply(struct invocation *c, struct address_change change, struct error *err)
{
    int rc = cli_connect(c, err);
    return rc ? rc : api_address_change(c->session, &change, err);
}

int cmd_address_set(struct invocation *c, struct error *err)
{
    struct address_change change = {0};
    const struct option_row rows[] = {
        {.name = "load-balancer",
         OPTION_IN(change.address),
         .help = "HOST[:PORT]  load balancer that forwards TCP connections to the masters"},
        {.name = "force",
         OPTION_IN(change.unchecked),
         .help = "accept --load-balancer even if this machine cannot reach the masters through it"},
    };
    int rc = CLI_PARSE(c, about_address_set, rows);
    if (rc) return rc;
    change.floating = !change.address;
    if (change.floating != (c->operand_count == 1))
        return cli_usage(c, "specify either an IP address or --load-balancer HOST");
    if (change.floating && change.unchecked)
        return cli_usage(c, "--force requires --load-balancer");
    if (change.floating) change.address = c->operands[0];
    if (api_address_check(&change, false, err)) return cli_usage(c, "%s", err->text);
    return address_apply(c, change, err);
}

int cmd_address_unset(struct invocation *c, struct error *err)
{
    int rc = cli_parse(c, "Stop using the floating address or the load balancer.", NULL, 0);
    return rc ? rc : address_apply(c, (struct address_change){.unsets = true}, err);
}

int cmd_address_add_name(struct invocation *c, struct error *err)
{
    int rc = cli_parse(c, "Add DNS names or IP addresses to the masters' certificates.", NULL, 0);
    if (rc) return rc;
    struct address_change change = {
        .added = {(const char **)c->operands, (size_t)c->operand_count}};
    if (api_address_check(&change, false, err)) return cli_usage(c, "%s", err->text);
    return address_apply(c, change, err);
}

int cmd_address_remove_name(struct invocation *c, struct error *err)
{
    int rc = cli_parse(c, "Remove names that were added to the masters' certificates.", NULL, 0);
    struct option_list names = {(const char **)c->operands, (size_t)c->operand_count};
    return rc ? rc : address_apply(c, (struct address_change){.removed = names}, err);
}
