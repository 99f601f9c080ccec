/* `logship site` lists and removes the sites of a cluster, and changes which of them leads. */
#include "cli/commands/commands.h"

#include "proto/scalar/time_zone.h"
#include "setup/sites/site_access.h"
#include "setup/sites/site_removal.h"
#include "setup/sites/sites_text.h"
#include "setup/sites/takeover.h"
#include "terminal/local_time.h"

static const char about_switch[] =
    "Make a standby site the leading one, without losing a change. The leading site commits a\n"
    "last entry and stops accepting writes, the other site takes over once a majority of its\n"
    "masters has that entry, and the old site becomes a standby. Both sites must be running.\n\n"
    "Nodes find the new site themselves, but clients must be pointed to it. If the leading\n"
    "site is lost, use 'logship site promote' instead.";
static const char about_promote[] =
    "Make a standby site the leading one after the leading site was lost. Run it on a master of\n"
    "the standby site. Changes that had not reached this site are lost, so the command shows how\n"
    "current the site is, and asks for confirmation. It refuses while the leading site still "
    "runs.\n\n"
    "The old masters stop accepting writes as soon as they learn of the promotion. They save "
    "their\n"
    "lost changes for 'logship log --lost', and become standby masters. 'logship site switch' "
    "goes\n"
    "back. A promotion is never a rehearsal: practice with 'logship site switch'.";
static const char about_site[] =
    "List the sites of a cluster. One site leads, and the standby sites copy its log.\n"
    "'logship token create --standby' prints the command that starts a standby master.";
static const char about_site_remove[] =
    "Remove a standby site by its name, or one standby master by the address of its API.";
static const char about_yield[] =
    "Resolve a split brain after two sites were promoted. This site discards its own changes,\n"
    "and becomes a standby of the other.";

struct site_args {
    bool force;
    enum takeover_consent consent;
};

static enum takeover_consent site_consent(const struct invocation *c, bool dry_run)
{
    return dry_run ? TAKEOVER_DRY_RUN : c->yes ? TAKEOVER_CONFIRMED : TAKEOVER_ASKS;
}

/* Scripts may pass the same options to list, remove and yield. */
static int site_connect(struct invocation *c, const char *text, struct site_args *w,
                        struct error *err)
{
    bool dry_run = false;
    const struct option_row rows[] = {
        {.name = "yes", .letter = 'y', OPTION_IN(c->yes), .help = "do not ask before a change"},
        {.name = "dry-run", OPTION_IN(dry_run), .help = "only show what would change"},
        {.name = "force",
         OPTION_IN(w->force),
         .help = "for 'site remove': remove a site even if it has taken over"}};
    int rc = CLI_PARSE(c, text, rows);
    w->consent = site_consent(c, dry_run);
    return rc ? rc : cli_connect(c, err);
}

int cmd_site_list(struct invocation *c, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf text = BUF_INIT;
    int rc = site_connect(c, about_site, &(struct site_args){0}, err);
    if (!rc) rc = sites_fetch(c->session, &a, err);
    if (rc || cli_print_document(c, mp_read_buf(&a.packed))) return rc;
    struct time_zone *zone = local_zone();
    sites_put_screen(mp_read_buf(&a.packed), zone, false, &text);
    time_zone_free(zone);
    fwrite(text.data, 1, text.len, stdout);
    return 0;
}

int cmd_site_remove(struct invocation *c, struct error *err)
{
    struct site_args w = {0};
    int rc = site_connect(c, about_site_remove, &w, err);
    return rc ? rc
              : site_removal_run(c->session, &c->access, c->operands[0], w.force, w.consent, err);
}

int cmd_site_yield(struct invocation *c, struct error *err)
{
    struct site_args w = {0};
    int rc = site_connect(c, about_yield, &w, err);
    return rc ? rc : takeover_yield(c->session, &c->access, w.consent, err);
}

int cmd_site_switch(struct invocation *c, struct error *err)
{
    const char *to = NULL;
    bool dry_run = false;
    const struct option_row rows[] = {
        {.name = "to",
         OPTION_IN(to),
         .help = "SITE  the new leading site (default: this machine's site if it is a standby, and "
                 "otherwise the only standby site)"},
        {.name = "dry-run",
         OPTION_IN(dry_run),
         .help = "only check that the site could take over"}};
    int rc = CLI_PARSE(c, about_switch, rows);
    if (!rc) rc = cli_connect(c, err);
    return rc ? rc : takeover_switch(c->session, &c->access, to, dry_run, err);
}

int cmd_site_promote(struct invocation *c, struct error *err)
{
    bool dry_run = false;
    const struct option_row rows[] = {
        {.name = "dry-run", OPTION_IN(dry_run), .help = "only show what would happen"}};
    int rc = CLI_PARSE(c, about_promote, rows);
    if (!rc) rc = cli_connect(c, err);
    return rc ? rc : takeover_promote(c->session, &c->access, site_consent(c, dry_run), err);
}
