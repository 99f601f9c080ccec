/* `logship address` shows and changes the address at which clients reach the API, and the names in the masters'
 * certificates. */
#include "cli/commands/commands.h"

#include "setup/machine/api_address.h"

#include <stdio.h>

static const char about_address[] =
    "Give the API one address that outlives any master, in a cluster that was created with\n"
    "'logship init'. A change applies to all masters, including those that join later, and\n"
    "nothing is restarted.\n\n"
    "  logship address                        show the address and the certificate names\n"
    "  logship address set IP[:PORT]          use a floating address, which one master holds\n"
    "                                         at a time: an unused address in their network\n"
    "  logship address set --load-balancer HOST[:PORT]\n"
    "                                         use a load balancer that forwards TCP connections\n"
    "  logship address unset                  use only the masters' own addresses\n"
    "  logship address add-name NAME...       add DNS names or IP addresses to the certificates\n"
    "  logship address remove-name NAME...    remove such names\n\n"
    "admin.conf, 'logship kubeconfig' and new join commands use the address. Its port defaults\n"
    "to the masters' API port.";

/* Returns false if the words and options are not one of the forms in the help text. */
static bool address_read_words(struct option_list words, const char *balancer,
                               struct address_change *c)
{
    struct str verb = str_of(words.count ? words.items[0] : "show");
    struct option_list rest = {words.items + 1, words.count ? words.count - 1 : 0};
    if (c->unchecked && !balancer) return false;
    if (str_is(verb, "set")) {
        c->floating = !balancer;
        c->address = rest.count ? rest.items[0] : balancer;
        return rest.count == (balancer ? 0 : 1);
    }
    c->unsets = str_is(verb, "unset");
    if (str_is(verb, "add-name")) c->added = rest;
    if (str_is(verb, "remove-name")) c->removed = rest;
    return !balancer &&
           (rest.count ? c->added.count || c->removed.count : c->unsets || str_is(verb, "show"));
}

static int cmd_address(int argc, char **argv)
{
    struct access_options access = {0};
    struct address_change change = {0};
    const char *balancer = NULL;
    int count = 0;
    const struct option_row rows[] = {
        {.name = "load-balancer",
         OPTION_IN(balancer),
         .help = "HOST[:PORT]  for set: address of the load balancer"},
        {.name = "force",
         OPTION_IN(change.unchecked),
         .help =
             "accept --load-balancer even if this machine does not reach the masters through it"},
        ACCESS_OPTIONS(access),
    };
    int rc = OPTIONS_PARSE("address", about_address, rows, argc, argv, &count);
    if (rc) return rc > 0 ? 0 : 2;
    if (!address_read_words((struct option_list){(const char **)argv + 1, (size_t)count}, balancer,
                            &change)) {
        fputs("logship address: say 'set IP', 'set --load-balancer HOST', 'unset', 'add-name NAME' "
              "or 'remove-name NAME'\nTry 'logship address --help'.\n",
              stderr);
        return 2;
    }
    struct session *s = NULL;
    struct error err = {0};
    rc = session_open(&access, "logship-address", &s, &err);
    if (!rc) rc = api_address_change(s, &change, &err);
    session_close(s);
    return rc ? cli_fail("address", &err) : 0;
}

const struct verb verb_address = {
    .name = "address",
    .summary = "Give the API a floating or load-balanced address, or more certificate names",
    .run = cmd_address};
