#include "setup/sites/site_removal.h"

#include "setup/sites/site_access.h"
#include "terminal/confirm.h"
#include "terminal/print.h"

#include <unistd.h>

/* A cut-off site takes its successor for a dead standby master. Once it has removed that site, nothing can fence it. */
static int check_not_promoted(struct session *s, const struct access_options *access,
                              const char *name, struct error *err)
{
    session_answer_auto struct session_answer own = {0}, other = {0};
    int rc = sites_fetch(s, &own, err);
    if (rc) return rc;
    struct mp sites = mp_read_buf(&own.packed);
    mp_each(it, mp_get(sites, "masters")) {
        struct str api = site_master_api(it.value);
        if ((!str_is(api, name) && !mp_is(mp_get(it.value, "site"), name)) ||
            sites_describe_at(access, api, &other, NULL))
            continue;
        struct mp theirs = mp_read_buf(&other.packed);
        if (mp_i64(mp_path(theirs, "view.origin"), 0) == mp_i64(mp_path(sites, "view.origin"), 0) &&
            mp_i64(mp_get(theirs, "generation"), 0) > mp_i64(mp_get(sites, "generation"), 0))
            return error_set(err, E_CONFLICT,
                             "%.*s says that site %.*s has taken over, so nothing was changed. "
                             "Repair the network between the sites, or stop the masters of this "
                             "one. To split the cluster permanently, use --force",
                             STR_ARGS(api), STR_ARGS(mp_str(mp_get(theirs, "leading"))));
    }
    return 0;
}

static int confirm_removal(struct session *s, const struct access_options *access, const char *name,
                           struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    int rc = sites_change_on_leader(s, access, "remove", name, true, &a, err);
    if (rc) return rc;
    print_line(stdout, "%s would stop copying the log, and could no longer take over.", name);
    puts("If it is only cut off, first make sure that nobody has promoted it.");
    if (confirm("Remove %s", name)) return 0;
    return error_set(err, E_DENIED,
                     "not confirmed, so nothing was changed; in a script, pass --yes");
}

/* Only a terminal is asked, because scripts run this command without --yes. */
int site_removal_run(struct session *s, const struct access_options *access, const char *name,
                     bool force, enum takeover_consent consent, struct error *err)
{
    bool dry_run = consent == TAKEOVER_DRY_RUN;
    session_answer_auto struct session_answer a = {0};
    int rc = force ? 0 : check_not_promoted(s, access, name, err);
    if (!rc && consent == TAKEOVER_ASKS && isatty(STDIN_FILENO))
        rc = confirm_removal(s, access, name, err);
    if (!rc) rc = sites_change_on_leader(s, access, "remove", name, dry_run, &a, err);
    if (rc) return rc;
    print_line(stdout, "%s %s removed.", name, dry_run ? "would be" : "was");
    if (!dry_run)
        puts(
            "Its machines still have the cluster's keys and data: run 'logship reset' on each. If\n"
            "they may be compromised, rotate the keys.");
    return 0;
}
