/* `logship switch` and `logship promote` change which site leads the cluster, and `logship site` manages the sites. */
#include "cli/commands/commands.h"

#include "proto/scalar/time_zone.h"
#include "setup/sites/site_access.h"
#include "setup/sites/sites_text.h"
#include "setup/sites/takeover.h"
#include "terminal/confirm.h"
#include "terminal/local_time.h"
#include "terminal/print.h"

#include <unistd.h>

static const char about_switch[] =
    "Make another site the leading one, without losing a change. The leading site commits a\n"
    "last entry and stops accepting writes, the other site takes over once a majority of its\n"
    "masters has that entry, and the old site then follows it. Both sites must be running.\n\n"
    "  logship switch              switch to this machine's site if it follows, and otherwise\n"
    "                              to the only site that follows\n"
    "  logship switch --to SITE    switch to this site\n\n"
    "Nodes find the new site themselves, but clients must be pointed to it. If the leading\n"
    "site is lost, use 'logship promote' instead.";
static const char about_promote[] =
    "Make a follower site the leading one after the leading site was lost. Run it on a master\n"
    "of the site that is to take over. Changes that had not reached this site are lost, so the\n"
    "command first says what it has, and asks. It refuses while the leading site still runs.\n\n"
    "The old masters stop accepting writes as soon as they hear of the promotion. They then keep\n"
    "their lost changes for 'logship log --lost', and follow this site. 'logship switch' goes\n"
    "back. A promotion is never a rehearsal: practice with 'logship switch'.";
static const char about_site[] =
    "Manage the sites of a cluster. One site leads, and the others follow its log. 'logship\n"
    "token create --follower' prints the command that starts a follower.\n\n"
    "  logship site list              list the masters of all sites, with their lag\n"
    "  logship site remove SITE       remove a site that follows\n"
    "  logship site remove ADDRESS    remove one follower, by the address of its API\n"
    "  logship site yield             if two sites were promoted, make this one follow the\n"
    "                                 other and give up its changes";

struct site_args {
    struct access_options access;
    const char *to;
    bool yes, dry_run, force;
};

#define CONSENT_OPTIONS(w)                                                                         \
    {.name = "yes", OPTION_IN((w).yes), .help = "do not ask for confirmation"},                    \
    {                                                                                              \
        .name = "dry-run", OPTION_IN((w).dry_run), .help = "only show what would happen"           \
    }

static enum takeover_consent consent_of(const struct site_args *w)
{
    return w->dry_run ? TAKEOVER_DRY_RUN : w->yes ? TAKEOVER_CONFIRMED : TAKEOVER_ASKS;
}

static int cmd_switch(int argc, char **argv)
{
    struct site_args w = {0};
    struct error err = {0};
    const struct option_row rows[] = {
        {.name = "to", OPTION_IN(w.to), .help = "SITE  the site that is to lead"},
        {.name = "dry-run",
         OPTION_IN(w.dry_run),
         .help = "only check that the site could take over"},
        ACCESS_OPTIONS(w.access)};
    int rc = OPTIONS_PARSE("switch", about_switch, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    return takeover_switch(&w.access, w.to, w.dry_run, &err) ? cli_fail("switch", &err) : 0;
}

static int cmd_promote(int argc, char **argv)
{
    struct site_args w = {0};
    struct error err = {0};
    const struct option_row rows[] = {CONSENT_OPTIONS(w), ACCESS_OPTIONS(w.access)};
    int rc = OPTIONS_PARSE("promote", about_promote, rows, argc, argv, NULL);
    if (rc) return rc > 0 ? 0 : 2;
    return takeover_promote(&w.access, consent_of(&w), &err) ? cli_fail("promote", &err) : 0;
}

static int site_list(const struct access_options *access, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    buf_auto struct buf text = BUF_INIT;
    int rc = sites_describe_at(access, (struct str){0}, &a, err);
    if (rc) return rc;
    struct time_zone *zone = local_zone();
    sites_put_screen(mp_read_buf(&a.packed), zone, false, &text);
    time_zone_free(zone);
    fwrite(text.data, 1, text.len, stdout);
    return 0;
}

/* A cut-off site takes its successor for a dead follower. Once it has removed that site, nothing can fence it. */
static int check_not_promoted(const struct access_options *access, const char *name,
                              struct error *err)
{
    session_answer_auto struct session_answer own = {0}, other = {0};
    struct error ignored;
    int rc = sites_describe_at(access, (struct str){0}, &own, err);
    if (rc) return rc;
    struct mp sites = mp_read_buf(&own.packed);
    for (struct mp_iter it = mp_items(mp_get(sites, "masters")); mp_iter_next(&it);) {
        struct str api = site_master_api(it.value);
        if ((!str_is(api, name) && !mp_is(mp_get(it.value, "site"), name)) ||
            sites_describe_at(access, api, &other, &ignored))
            continue;
        struct mp theirs = mp_read_buf(&other.packed);
        if (mp_i64(mp_path(theirs, "view.origin"), 0) == mp_i64(mp_path(sites, "view.origin"), 0) &&
            mp_i64(mp_get(theirs, "generation"), 0) > mp_i64(mp_get(sites, "generation"), 0))
            return error_set(
                err, E_CONFLICT,
                "%.*s says that site %.*s has taken over, so nothing was changed. Repair "
                "the line between the sites, or stop the masters of this one. To split the "
                "cluster for good, give --force",
                STR_ARGS(api), STR_ARGS(mp_str(mp_get(theirs, "leading"))));
    }
    return 0;
}

static int confirm_removal(const struct access_options *access, const char *name, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = sites_change_on_leader(access, "remove", name, true, &a, err);
    if (rc) return rc;
    print_line(stdout, "%s would stop copying the log, and could no longer take over.", name);
    puts("If it is only cut off, first make sure that nobody has promoted it.");
    if (confirm("Remove %s", name)) return 0;
    return error_set(err, E_DENIED, "nothing was changed. --yes skips the question");
}

/* Only a terminal is asked, because scripts run this command without --yes. */
static int site_remove(const struct site_args *w, const char *name, struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = w->force ? 0 : check_not_promoted(&w->access, name, err);
    if (!rc && consent_of(w) == TAKEOVER_ASKS && isatty(STDIN_FILENO))
        rc = confirm_removal(&w->access, name, err);
    if (!rc) rc = sites_change_on_leader(&w->access, "remove", name, w->dry_run, &a, err);
    if (rc) return rc;
    print_line(stdout, "%s %s removed.", name, w->dry_run ? "would be" : "was");
    if (!w->dry_run)
        puts(
            "Its machines still have the cluster's keys and data: run 'logship reset' on each. If\n"
            "they may be in other hands, rotate the keys.");
    return 0;
}

static int cmd_site(int argc, char **argv)
{
    struct site_args w = {0};
    struct error err = {0};
    int words = 0;
    const struct option_row rows[] = {
        CONSENT_OPTIONS(w),
        {.name = "force",
         OPTION_IN(w.force),
         .help = "for remove: remove a site even if it has taken over"},
        ACCESS_OPTIONS(w.access)};
    int rc = OPTIONS_PARSE("site", about_site, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    struct str verb = str_of(words ? argv[1] : "list");
    if (words <= 1 && str_is(verb, "list")) {
        rc = site_list(&w.access, &err);
    } else if (words == 2 && str_is(verb, "remove")) {
        rc = site_remove(&w, argv[2], &err);
    } else if (words == 1 && str_is(verb, "yield")) {
        rc = takeover_yield(&w.access, consent_of(&w), &err);
    } else {
        fputs("logship site: say 'list', 'remove NAME' or 'yield'\nTry 'logship site --help'.\n",
              stderr);
        return 2;
    }
    return rc ? cli_fail("site", &err) : 0;
}

const struct verb verb_switch = {.name = "switch",
                                 .summary = "Hand the cluster over to another site, without loss",
                                 .run = cmd_switch};
const struct verb verb_promote = {.name = "promote",
                                  .summary = "Make this site take over from a site that is lost",
                                  .run = cmd_promote};
const struct verb verb_site = {
    .name = "site", .summary = "List and remove the sites of a cluster", .run = cmd_site};
