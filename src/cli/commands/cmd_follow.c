/* `logship follow` makes this machine a master of a site that copies the cluster's log. */
#include "cli/commands/commands.h"

#include "base/files.h"
#include "base/mem.h"
#include "history/sites/site_file.h"
#include "setup/join/join_steps.h"
#include "setup/machine/master_setup.h"
#include "setup/machine/service.h"

#include <stdio.h>

/* The file in the master's directory that holds the ID of the token with which it was set up. */
#define TOKEN_FILE "follower-token"

static const char about[] =
    "Start a master at another site that copies the cluster's log:\n\n"
    "  logship follow TOKEN@ADDRESS --site NAME\n\n"
    "'logship token create --follower' prints this command, which works for one machine. Pass -\n"
    "instead of TOKEN@ADDRESS to read it from standard input. Use three machines for a site that\n"
    "may have to take over, with 'logship switch' or 'logship promote'.\n\n"
    "A follower serves get, list, watch and history with the cluster's permissions, and refuses\n"
    "writes. It receives all keys of the cluster, and never slows the leading site down. If the\n"
    "command is interrupted, run it again. With a new token, a follower copies the log again.\n"
    "To run pods on the machine too, use 'logship join' with a node token afterwards.";

struct follow_args {
    struct machine machine;
    const char *site, *leading_site;
    struct join_token token;
};

/* A repeated command keeps the entries that were copied so far. */
static int follow_prepare_dir(const struct follow_args *w, struct mp sites, struct error *err)
{
    const struct machine *m = &w->machine;
    const char *dir = master_setup_dir(m, 1);
    mem_auto char *token_file = mem_printf("%s/" TOKEN_FILE, dir);
    mem_auto struct site_file *f = mem_new(struct site_file);
    buf_auto struct buf earlier = BUF_INIT;
    if (!files_read_all(token_file, &earlier, NULL) && str_is(buf_str(&earlier), w->token.id))
        return 0;
    f->follows = true;
    int rc = site_view_read(sites, &f->view, err);
    if (!rc) rc = join_clear_dir(m, 1, err);
    if (!rc) rc = files_make_dir(dir, err);
    if (!rc) rc = site_file_save(dir, f, err);
    return rc ? rc : files_update(token_file, str_of(w->token.id), 0600, err);
}

static int follow_start(struct follow_args *w, struct mp answer, struct error *err)
{
    struct machine *m = &w->machine;
    int rc = service_stop(m, &m->master, err);
    if (!rc) rc = follow_prepare_dir(w, mp_get(answer, "sites"), err);
    if (rc) return rc;
    master_setup_member(m, istr_get(mp_str(mp_get(answer, "cluster"))), 1);
    master_setup_files(m);
    join_take_options(m, answer, true);
    rc = master_setup_save_keys(m, mp_get(answer, "keys"), err);
    if (!rc) rc = master_setup_certify(m, true, err);
    return rc ? rc : master_setup_start(m, false, err);
}

static int follow_run(struct follow_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    buf_auto struct buf answer = BUF_INIT;
    struct joining j = {.master = w->token.address,
                        .token = &w->token,
                        .as_master = true,
                        .site = w->site,
                        .leading_site = w->leading_site};
    int rc = machine_open(m, err);
    if (!rc && master_setup_data(m).id)
        return error_set(err, E_EXISTS,
                         "this machine has the data of a master that votes. If it is to follow "
                         "instead, run 'logship reset' first");
    if (!rc) rc = join_prepare(m, &j, err);
    if (!rc && !m->checks_only) rc = joining_ask(m, &j, &answer, err);
    if (!rc && !m->checks_only) rc = follow_start(w, mp_read_buf(&answer), err);
    if (!rc && !m->checks_only)
        printf("%s follows the cluster as a master of site %s.\n", m->name, w->site);
    tls_config_free(j.tls);
    return rc;
}

static int follow_check_args(struct follow_args *w, struct error *err)
{
    struct machine *m = &w->machine;
    if (!w->token.follower)
        return error_set(
            err, E_INVALID,
            "this token is for 'logship join'. 'logship token create --follower' prints "
            "one for a follower");
    m->no_node = true;
    if (!w->site) w->site = "site-2";
    int rc = site_name_check(str_of(w->site), err);
    if (!rc && w->leading_site) rc = site_name_check(str_of(w->leading_site), err);
    return rc ? rc : machine_checks_take_options(m, false, err);
}

static int cmd_follow(int argc, char **argv)
{
    static struct follow_args w;
    struct error err = {0};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "site",
         OPTION_IN(w.site),
         .help = "NAME  name of this machine's site (default: site-2)"},
        {.name = "leading-site",
         OPTION_IN(w.leading_site),
         .help = "NAME  for the cluster's first follower: name to give the leading site (default: "
                 "site-1)"},
        MACHINE_MASTER_OPTIONS(w.machine)};
    int rc = OPTIONS_PARSE("follow", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = join_read_token(words == 1 ? argv[1] : "", "follow", &w.token, &err);
    if (!rc) rc = follow_check_args(&w, &err);
    if (rc) return cli_fail("follow", &err) + 1;
    return follow_run(&w, &err) ? cli_fail("follow", &err) : 0;
}

const struct verb verb_follow = {.name = "follow",
                                 .summary =
                                     "Start a master at another site that copies the cluster's log",
                                 .run = cmd_follow};
