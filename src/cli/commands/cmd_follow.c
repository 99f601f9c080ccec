/* `logship site follow` makes this machine a master of a site that copies the cluster's log. */
#include "cli/commands/commands.h"

#include "history/sites/site_file.h"
#include "setup/join/join_steps.h"
#include "setup/sites/standby_setup.h"

static const char about_follow[] =
    "Start a standby master: a master at another site that copies the cluster's log.\n\n"
    "'logship token create --standby' prints this command, which works for one machine. Pass -\n"
    "instead of TOKEN@ADDRESS to read it from standard input. Use three machines for a site that\n"
    "may have to take over, with 'logship site switch' or 'logship site promote'.\n\n"
    "A standby master serves get, list, watch and history with the cluster's permissions, and\n"
    "refuses writes. It receives all keys of the cluster, and never slows the leading site down.\n"
    "If the command is interrupted, run it again. With a new token, the log is copied again.\n"
    "To run pods on the machine too, use 'logship join' with a node token afterwards.";

static int follow_check_args(struct standby_setup *w, struct error *err)
{
    struct machine *m = &w->machine;
    if (!w->token.follower)
        return error_set(err, E_INVALID,
                         "this token is for 'logship join'. 'logship token create --standby' "
                         "prints one for a standby master");
    m->no_node = true;
    if (!w->site) w->site = "site-2";
    int rc = site_name_check(str_of(w->site), err);
    if (!rc && w->leading_site) rc = site_name_check(str_of(w->leading_site), err);
    return rc ? rc : machine_checks_take_options(m, false, err);
}

int cmd_site_follow(struct invocation *c, struct error *err)
{
    static struct standby_setup w;
    const struct option_row rows[] = {
        {.name = "site",
         OPTION_IN(w.site),
         .help = "NAME  name of this machine's site (default: site-2)"},
        {.name = "leading-site",
         OPTION_IN(w.leading_site),
         .help =
             "NAME  for the first standby master: name to give the leading site (default: site-1)"},
        MACHINE_MASTER_OPTIONS(w.machine)};
    int rc = CLI_PARSE(c, about_follow, rows);
    if (rc) return rc;
    if (join_read_token(c->operands[0], "follow", &w.token, err) || follow_check_args(&w, err))
        return cli_usage(c, "%s", err->text);
    return standby_setup_run(&w, err);
}
