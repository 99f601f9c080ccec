#include "setup/sites/takeover.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/printable.h"
#include "client/polling.h"
#include "proto/node/join_token.h"
#include "proto/scalar/time_zone.h"
#include "proto/scalar/timefmt.h"
#include "setup/sites/site_access.h"
#include "terminal/confirm.h"
#include "terminal/local_time.h"
#include "terminal/phrases.h"
#include "terminal/print.h"

enum {
    LOOK_MS = 50,
    /* The new voters first load their state, which takes a while in a large cluster. */
    LEADER_PATIENCE_MS = 3 * 60 * 1000,
    UNCERTAIN_PATIENCE_MS = 20 * 1000,
    VOTERS_PATIENCE_MS = 10 * 1000,
    STANDBY_PATIENCE_MS = 15 * 1000,
    PROMOTION_PATIENCE_MS = 8000,
    CHECK_PATIENCE_MS = 20 * 1000,
    CHECK_MS = 200,
};

static struct str text_at(struct mp map, const char *path)
{
    return mp_str(mp_path(map, path));
}

static long long number_of(struct mp map, const char *path)
{
    return mp_i64(mp_path(map, path), 0);
}

/* --- Waiting for the new leader --- */

static bool has_new_leader(struct mp before, struct mp now, struct str site)
{
    return number_of(now, "generation") > number_of(before, "generation") &&
           str_eq(text_at(now, "leading"), site) && !mp_bool(mp_get(now, "follows"), true) &&
           mp_bool(mp_get(sites_find_master(now, "role", "leader"), "serves"), false);
}

static bool was_up_at(struct mp master, struct str site)
{
    return str_eq(text_at(master, "site"), site) && mp_bool(mp_get(master, "answers"), false);
}

static bool knows_new_leader(const struct access_options *access, struct mp before,
                             struct mp master, struct session_answer *out)
{
    return !sites_describe_at(access, site_master_api(master), out, NULL) &&
           has_new_leader(before, mp_read_buf(&out->packed), text_at(master, "site"));
}

/* Polls the site's masters that have answered so far, until one of them has a leader. *out is its description. */
static bool await_leader(const struct access_options *access, struct mp before, struct str site,
                         unsigned patience_ms, struct session_answer *out)
{
    for (struct polling p = polling_start(patience_ms, LOOK_MS); polling_next(&p);)
        mp_each(it, mp_get(before, "masters"))
            if (was_up_at(it.value, site) && knows_new_leader(access, before, it.value, out))
                return true;
    return false;
}

/* A majority suffices for a leader, but the user's next command may go to a master that is still restarting. */
static void await_new_voters(const struct access_options *access, struct mp before, struct str site)
{
    session_answer_auto struct session_answer a = {0};
    struct polling p = polling_start(VOTERS_PATIENCE_MS, LOOK_MS);
    mp_each(it, mp_get(before, "masters"))
        while (was_up_at(it.value, site) && !knows_new_leader(access, before, it.value, &a))
            if (!polling_next(&p)) return;
}

/* Returns an error that says why the site has no leader. */
static int explain_no_leader(const struct access_options *access, struct mp before, struct str site,
                             struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    unsigned listed = 0, running = 0;
    mp_each(it, mp_get(before, "masters")) {
        if (!str_eq(text_at(it.value, "site"), site)) continue;
        listed++;
        running += !sites_describe_at(access, site_master_api(it.value), &a, err);
    }
    return error_set(
        err, E_TIMEOUT,
        "site %.*s has no leader yet, so nothing can be changed. %u of its %u masters answer. %s",
        STR_ARGS(site), running, listed,
        running > listed / 2 ? "Open port 7000 between them, and see 'logship status' there"
                             : "Start the others, unless they are still loading their data");
}

/* Waits for the leader after a takeover that is certain, and says early what may be wrong. */
static int await_founding(const struct access_options *access, struct mp before, struct str site,
                          struct session_answer *out, struct error *err)
{
    if (await_leader(access, before, site, VOTERS_PATIENCE_MS, out)) return 0;
    explain_no_leader(access, before, site, err);
    print_line(stderr, "Still waiting: %s.", error_on_one_line(err).text);
    if (await_leader(access, before, site, LEADER_PATIENCE_MS, out)) return 0;
    return explain_no_leader(access, before, site, err);
}

static void print_new_names(struct mp sites)
{
    buf_auto struct buf names = BUF_INIT;
    mp_each(it, mp_path(sites, "view.founders"))
        buf_printf(&names, "%sm%lld at %.*s", names.len ? ", " : "", number_of(it.value, "id"),
                   STR_ARGS(address_host(istr_get(text_at(it.value, "peer")))));
    if (names.len) print_line(stdout, "Its masters have new names: %s.", names.data);
}

static void print_new_leader(struct mp sites, uint64_t began_ms)
{
    print_line(stdout, "Site %.*s leads after %.1f s, at https://%.*s.",
               STR_ARGS(text_at(sites, "leading")), (double)(clock_now_ms() - began_ms) / 1000,
               STR_ARGS(site_master_api(sites_find_master(sites, "role", "leader"))));
    print_new_names(sites);
}

/* --- logship site switch --- */

static int choose_site(struct mp sites, struct str *out, struct error *err)
{
    struct str leading = text_at(sites, "leading");
    *out = mp_bool(mp_get(sites, "follows"), false) ? text_at(sites, "self") : (struct str){0};
    if (out->n) return 0;
    mp_each(it, mp_get(sites, "masters")) {
        struct str site = text_at(it.value, "site");
        if (str_eq(site, leading) || str_eq(site, *out)) continue;
        if (out->n)
            return error_set(
                err, E_INVALID,
                "there are several standby sites, such as %.*s and %.*s: choose one with --to",
                STR_ARGS(*out), STR_ARGS(site));
        *out = site;
    }
    return out->n ? 0
                  : error_set(err, E_NOTFOUND,
                              "there is no standby site. 'logship token create --standby' prints "
                              "the command that starts one");
}

/* Waits until the old site follows, so that a switch back would work. */
static void await_old_site(const struct access_options *access, struct mp after, struct str old)
{
    session_answer_auto struct session_answer a = {0};
    struct str leader = site_master_api(sites_find_master(after, "role", "leader"));
    for (struct polling p = polling_start(STANDBY_PATIENCE_MS, LOOK_MS); polling_next(&p);) {
        if (sites_describe_at(access, leader, &a, NULL) ||
            !sites_majority_is_back(mp_read_buf(&a.packed), old))
            continue;
        mem_auto char *back = printable_command("logship site switch --to %.*s", STR_ARGS(old));
        print_line(stdout, "Site %.*s follows it. '%s' goes back.", STR_ARGS(old), back);
        return;
    }
    print_line(stdout, "Site %.*s does not follow it yet: see 'logship status'.", STR_ARGS(old));
}

/* The leader decides from past reports, so the check is repeated until those are newer than this command. */
static int check_switch(struct session *s, const struct access_options *access, struct str site,
                        struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    for (struct polling p = polling_start(CHECK_PATIENCE_MS, CHECK_MS); polling_next(&p);) {
        long long waited_ms = (long long)polling_elapsed_ms(&p);
        int rc = sites_change_on_leader(s, access, "switch", istr_get(site), true, &a, err);
        if (rc || number_of(mp_read_buf(&a.packed), "checkedMsAgo") <= waited_ms) return rc;
    }
    return error_set(err, E_TIMEOUT,
                     "site %.*s has not finished checking its ports, so nothing was changed",
                     STR_ARGS(site));
}

int takeover_switch(struct session *s, const struct access_options *access, const char *named,
                    bool dry_run, struct error *err)
{
    session_answer_auto struct session_answer first = {0}, answer = {0}, last = {0};
    struct str site = str_of(named);
    int rc = sites_fetch(s, &first, err);
    struct mp before = mp_read_buf(&first.packed);
    if (!rc && !named) rc = choose_site(before, &site, err);
    if (rc) return rc;
    if (str_eq(site, text_at(before, "leading")) &&
        sites_find_master(before, "role", "leader").type != MP_END) {
        print_line(stdout, "Site %.*s leads already.", STR_ARGS(site));
        return 0;
    }
    rc = check_switch(s, access, site, err);
    if (!rc && dry_run) print_line(stdout, "Site %.*s could take over.", STR_ARGS(site));
    if (rc || dry_run) return rc;
    uint64_t began_ms = clock_now_ms();
    rc = sites_change_on_leader(s, access, "switch", istr_get(site), false, &answer, err);
    if (rc && rc != E_UNKNOWN) return rc;
    if (rc && !await_leader(access, before, site, UNCERTAIN_PATIENCE_MS, &last))
        return error_wrap(err, rc, "'logship site list' shows whether the switch has begun");
    struct error why = {0};
    if (!rc && await_founding(access, before, site, &last, &why))
        return error_set(err, E_TIMEOUT,
                         "the old site has handed over, but %s. To go back, stop them all, and run "
                         "'logship site promote' at the old site",
                         why.text);
    print_new_leader(mp_read_buf(&last.packed), began_ms);
    print_line(stdout, "It has every change up to the handover at revision %lld.",
               number_of(mp_read_buf(&last.packed), "takeover.afterRevision"));
    await_new_voters(access, before, site);
    await_old_site(access, mp_read_buf(&last.packed), text_at(before, "leading"));
    return 0;
}

/* --- logship site promote --- */

/* A master needs some seconds to notice that the leading site is silent, and to collect the last entries. */
static int promote_when_possible(const struct access_options *access, struct str api, bool dry_run,
                                 struct session_answer *out, struct error *err)
{
    const char *query = dry_run ? "promote=true&dryRun=All" : "promote=true";
    int rc = E_BUSY;
    for (struct polling p = polling_start(PROMOTION_PATIENCE_MS, 2 * LOOK_MS);
         rc == E_BUSY && polling_next(&p);)
        rc = sites_change_at(access, api, query, out, err);
    return rc;
}

static void print_risks(struct mp sites, struct mp plan)
{
    struct str old = text_at(sites, "leading"), own = text_at(sites, "self");
    struct mp lag = mp_get(sites, "lagSeconds");
    int64_t lag_ms = lag.type == MP_DOUBLE ? (int64_t)(lag.d * 1000) : mp_i64(lag, 0) * 1000;
    struct time_zone *zone = local_zone();
    buf_auto struct buf changed = BUF_INIT, current = BUF_INIT, age = BUF_INIT;
    put_local_text(zone, text_at(sites, "lastChange"), &changed);
    put_local_time(zone, (clock_wall_ms() - lag_ms) / 1000, &current);
    time_put_age(lag_ms / 1000, &age);
    time_zone_free(zone);
    print_line(stdout, "Site %.*s has the changes up to revision %lld, made at %s.", STR_ARGS(own),
               number_of(plan, "afterRevision"), str_not_null(changed.data));
    print_line(stdout, "It was last known to be up to date with site %.*s at %s, %s ago.",
               STR_ARGS(old), current.data, age.data);
    print_line(stdout, "It would take over with %lld master%s. Before you go on:",
               number_of(plan, "founders"), number_of(plan, "founders") == 1 ? "" : "s");
    printf(
        "\n- Every change that site %.*s has made since then is lost to the cluster.\n"
        "- If that site still runs but is cut off, it goes on accepting changes until it hears of\n"
        "  the promotion, and those are lost too. Stop its masters if you can.\n"
        "- Nodes that are cut off keep their pods running, while this site starts replacements.\n"
        "  Such pods, and their volumes, may then be in use twice.\n"
        "- Only the cluster's objects were copied. Data in volumes, container images, and DNS\n"
        "  names and load balancers in front of the cluster must be moved separately.\n\n",
        STR_ARGS(old));
    if (text_at(plan, "warning").n)
        print_line(stdout, "Warning: this site may be unable to accept changes: %.*s.",
                   STR_ARGS(text_at(plan, "warning")));
}

static void print_next_steps(struct str old, long long revision)
{
    printf("Changes after revision %lld at site %.*s are lost.\n\n"
           "- Point clients to this site. Nodes that can reach it find it themselves. Before you "
           "move\n"
           "  a DNS name here, add it to the certificates with 'logship address add-name'.\n"
           "- For each node that is certainly off, let its pods and volumes move at once:\n"
           "    kubectl taint node NAME node.kubernetes.io/out-of-service=nodeshutdown:NoExecute\n"
           "- When the masters of site %.*s return, they follow this site. Then:\n"
           "    logship log --lost    # lists what was lost\n"
           "    logship site switch   # goes back\n",
           revision, STR_ARGS(old), STR_ARGS(old));
}

int takeover_promote(struct session *s, const struct access_options *access,
                     enum takeover_consent consent, struct error *err)
{
    session_answer_auto struct session_answer first = {0}, plan = {0}, last = {0};
    int rc = sites_fetch(s, &first, err);
    if (rc) return rc;
    struct str api = istr_str(
        istr_get(site_master_api(sites_find_master(mp_read_buf(&first.packed), "self", NULL))));
    rc = promote_when_possible(access, api, true, &plan, err);
    if (!rc) rc = sites_describe_at(access, api, &first, err);
    if (rc) return rc;
    struct mp before = mp_read_buf(&first.packed);
    struct str site = text_at(before, "self");
    print_risks(before, mp_read_buf(&plan.packed));
    if (consent == TAKEOVER_DRY_RUN) return 0;
    if (consent == TAKEOVER_ASKS && !confirm("Make site %.*s the leading site", STR_ARGS(site)))
        return error_set(err, E_DENIED,
                         "not confirmed, so nothing was changed; in a script, pass --yes");
    uint64_t began_ms = clock_now_ms();
    rc = promote_when_possible(access, api, false, &plan, err);
    if (rc && rc != E_UNKNOWN) return rc;
    if (rc && !await_leader(access, before, site, UNCERTAIN_PATIENCE_MS, &last))
        return error_wrap(
            err, rc, "'logship site list' on this machine shows whether the promotion has begun");
    if (!rc && await_founding(access, before, site, &last, err))
        return error_wrap(err, E_TIMEOUT, "the promotion has begun");
    print_new_leader(mp_read_buf(&last.packed), began_ms);
    await_new_voters(access, before, site);
    print_next_steps(text_at(before, "leading"),
                     number_of(mp_read_buf(&last.packed), "takeover.afterRevision"));
    return 0;
}

/* --- logship site yield --- */

static long long branch_of(struct mp sites)
{
    long long id = 0;
    mp_each(it, mp_path(sites, "view.branches")) id = number_of(it.value, "id");
    return id;
}

/* Both sides can be at one site, so each master is asked for its branch. The lists are separated by spaces. */
static void list_own_side(const struct access_options *access, struct mp sites, struct buf *side,
                          struct buf *silent)
{
    session_answer_auto struct session_answer a = {0};
    mp_each(it, mp_get(sites, "masters")) {
        struct str api = site_master_api(it.value);
        if (!mp_bool(mp_get(it.value, "sameBranch"), false) &&
            !str_eq(text_at(it.value, "site"), text_at(sites, "leading")))
            continue;
        struct buf *list = sites_describe_at(access, api, &a, NULL) ? silent : side;
        if (list == silent || branch_of(mp_read_buf(&a.packed)) == branch_of(sites))
            buf_printf(list, "%s%.*s", list->len ? " " : "", STR_ARGS(api));
    }
}

static int yield_masters(const struct access_options *access, struct str side, struct str silent,
                         struct error *err)
{
    session_answer_auto struct session_answer a = {0};
    unsigned failed = 0;
    for (struct str api; side.n && str_split(&side, ' ', &api);) {
        struct error why = {0};
        bool yields = !sites_change_at(access, api, "yield=true", &a, &why);
        print_line(stdout, "  %.*s %s%s", STR_ARGS(api),
                   yields ? "yields" : "does not yield: ", error_on_one_line(&why).text);
        failed += !yields;
    }
    for (struct str api; silent.n && str_split(&silent, ' ', &api); failed++)
        print_line(stdout, "  %.*s cannot be made a standby: it does not answer", STR_ARGS(api));
    return failed
               ? error_set(
                     err, E_CLOSED,
                     "repeat the command with --server for those masters, if they are on this side")
               : 0;
}

int takeover_yield(struct session *s, const struct access_options *access,
                   enum takeover_consent consent, struct error *err)
{
    session_answer_auto struct session_answer first = {0}, plan = {0};
    int rc = sites_fetch(s, &first, err);
    struct mp sites = mp_read_buf(&first.packed);
    struct str own = text_at(sites, "leading");
    if (!rc)
        rc = sites_change_at(access, site_master_api(sites_find_master(sites, "self", NULL)),
                             "yield=true&dryRun=All", &plan, err);
    if (rc) return rc;
    struct str rival = text_at(mp_read_buf(&plan.packed), "site");
    buf_auto struct buf side = BUF_INIT, silent = BUF_INIT;
    list_own_side(access, sites, &side, &silent);
    print_line(
        stdout,
        "%s %.*s would follow %ssite %.*s, and its changes after revision %lld would be lost.",
        str_eq(own, rival) ? "This part of site" : "Site", STR_ARGS(own),
        str_eq(own, rival) ? "the rest of " : "", STR_ARGS(rival),
        number_of(mp_read_buf(&plan.packed), "afterRevision"));
    print_line(stdout, "These masters would yield: %s", str_not_null(side.data));
    if (consent == TAKEOVER_DRY_RUN) return 0;
    if (consent == TAKEOVER_ASKS && !confirm("Give up their changes"))
        return error_set(err, E_DENIED,
                         "not confirmed, so nothing was changed; in a script, pass --yes");
    rc = yield_masters(access, buf_str(&side), buf_str(&silent), err);
    if (!rc)
        puts("'logship log --lost' lists the lost changes. Nodes that were connected to this site "
             "stay NotReady\n"
             "until you run the command that 'logship status' shows for each.");
    return rc;
}
