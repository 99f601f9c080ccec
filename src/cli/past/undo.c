/* `logship past undo` reverts the changes made since a point in time, after showing a preview. */
#include "base/mem.h"
#include "cli/past/past.h"
#include "cli/past/undo/commands.h"
#include "cli/past/undo/heading.h"
#include "cli/past/undo/preview.h"
#include "client/past/past_list.h"
#include "proto/scalar/moment.h"
#include "terminal/confirm.h"
#include "terminal/grid.h"
#include "terminal/pager.h"
#include "terminal/print.h"
#include "terminal/who.h"
#include "transfer/undo/recovery.h"
#include "transfer/undo/requests.h"
#include "transfer/undo/reverters.h"

#include <inttypes.h>
#include <stdio.h>
#include <strings.h>

enum { TIMEOUT_S = 60 };

static const char about[] =
    "Revert the changes that people and their programs made since a given time, field by field.\n"
    "Anything that they added is deleted, and anything that they deleted is restored. Later\n"
    "changes by others are kept and listed. These include changes by controllers, changes by\n"
    "users that --user does not name, and all changes after --until.\n\n"
    "The command shows a preview and asks once for confirmation. Afterwards, it prints the\n"
    "command that reverses the undo. Specify a TYPE or TYPE/NAME to revert only those objects.\n"
    "With --revision, it reverts exactly those changes, by any user and in any namespace.\n\n"
    "Pods that keep the bad values and are not ready are replaced. If the changes had caused a\n"
    "symptom, the command then waits, and reports whether it has ended.\n\n"
    "    kubectl past undo --revision 1042,1050\n"
    "    kubectl past undo --since 04:09 -n shop\n"
    "    kubectl past undo --since 1h -A --user bob --dry-run\n"
    "    kubectl past undo deploy/web --since 1042 --until 1050 --yes";

struct undo_args {
    /* The value of -n when --revision is given. It does not limit the undo. It is sent so that a user who may read only
     * that namespace's history is authorized. */
    const char *own_ns;
    struct past_cli past;
    struct past_target target;
    const char *since, *until, *request, *replace_pods, *timeout;
    struct option_list users, spared, revisions;
    bool dry_run, yes, wait;
    /* Whether a symptom that remains is a failure, which it is with an explicit --wait. */
    bool must_recover;
    bool replaces_unready, replaces_ready;
    int64_t timeout_s;

    /* The values of --user, --not-user and --revision, as the comma-separated lists that the master expects. */
    struct buf names, spared_names, chosen;
    struct session_answer plan;
    struct undo_steps steps;
    struct undo_style style;
    struct buf heading;
    struct undo_pods pods;
    struct undo_recovery recovery;
};

/* ---- The plan */

static int ask_plan(struct undo_args *w, const char *since, const char *until,
                    struct session_answer *out, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    buf_puts(&target, "/logship/past/undo");
    if (w->chosen.len) {
        session_put_param(&target, "revisions", w->chosen.data);
        session_put_param(&target, "namespace",
                          w->own_ns ? w->own_ns : session_namespace(w->past.session));
        return past_cli_ask(&w->past, target.data, out, err);
    }
    past_cli_target_params(&w->past, &w->target, &target);
    session_put_param(&target, "user", w->names.data);
    session_put_param(&target, "notUser", w->spared_names.data);
    session_put_param(&target, "request", w->request);
    int rc = past_cli_moment_param(&w->past, &target, "since", since, err);
    if (!rc) rc = past_cli_moment_param(&w->past, &target, "until", until, err);
    return rc ? rc : past_cli_ask(&w->past, target.data, out, err);
}

static int join_values(const struct option_list *values, const char *what, struct buf *out,
                       struct error *err)
{
    for (size_t i = 0; i < values->count; i++) {
        if (!*values->items[i]) return error_set(err, E_INVALID, "%s is empty", what);
        buf_printf(out, "%s%s", i ? "," : "", values->items[i]);
    }
    return 0;
}

/* If a single --user matches nothing, retries with the controller account of that name, so that controllers can be
 * given by the short names shown in the output. */
static int ask_first_plan(struct undo_args *w, struct error *err)
{
    int rc = join_values(&w->users, "a user's name", &w->names, err);
    if (!rc) rc = join_values(&w->spared, "a user's name", &w->spared_names, err);
    if (!rc) rc = join_values(&w->revisions, "--revision", &w->chosen, err);
    if (!rc) rc = ask_plan(w, w->since, w->until, &w->plan, err);
    struct mp plan = mp_read_buf(&w->plan.packed);
    if (rc || w->users.count != 1 || strchr(w->names.data, ':') || mp_get(plan, "items").count ||
        mp_i64(mp_get(plan, "hidden"), 0) || mp_i64(mp_get(plan, "remade"), 0) ||
        mp_i64(mp_get(plan, "elsewhere"), 0))
        return rc;
    buf_clear(&w->names);
    who_put_controller(w->users.items[0], &w->names);
    return ask_plan(w, w->since, w->until, &w->plan, err);
}

static char *revision_text(const struct undo_args *w, const char *key)
{
    return mem_printf("%" PRId64, mp_i64(mp_get(w->steps.plan, key), 0));
}

static bool still_goes(struct mp plan, const struct undo_step *step)
{
    for (struct mp_iter it = mp_items(mp_get(plan, "items")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "name"), step->name) &&
            mp_is(mp_get(it.value, "resource"), step->type->key))
            return mp_is(mp_get(it.value, "action"), "delete");
    return false;
}

/* Requests the plan again before a namespace or CRD is deleted. Objects may have been added to it since the preview,
 * and that does not change the namespace or CRD itself. */
static int check_containers(struct undo_args *w, struct error *err)
{
    session_answer_auto struct session_answer again = {0};
    mem_auto char *since = revision_text(w, "since"), *until = revision_text(w, "until");
    for (struct undo_step *i = w->steps.items; i < w->steps.items + w->steps.count; i++) {
        if (i->action != UNDO_DELETE ||
            (strcmp(i->type->key, "namespaces") != 0 &&
             strcmp(i->type->resource, "customresourcedefinitions") != 0))
            continue;
        int rc = again.status ? 0 : ask_plan(w, since, until, &again, err);
        if (rc) return rc;
        if (!still_goes(mp_read_buf(&again.packed), i))
            i->note = "it or what it holds was changed after the preview";
    }
    return 0;
}

/* ---- Suggested follow-up commands */

/* Prints the command that performs the previewed undo. It includes --until, so that changes made after the preview
 * count as other people's and are left alone. */
static void print_same_command(const struct undo_args *w)
{
    record_list_auto struct record_list words = {0};
    mem_auto char *since = revision_text(w, "since"), *until = revision_text(w, "until");
    if (w->target.key) record_list_add(&words, FIELD_TEXT(NULL, w->target.key));
    if (w->target.name) record_list_add(&words, FIELD_TEXT(NULL, w->target.name));
    undo_add_option(&words, "--revision", w->chosen.data);
    undo_add_option(&words, "-n", w->own_ns);
    undo_add_option(&words, "--since", w->chosen.len ? NULL : since);
    undo_add_option(&words, "--until", w->chosen.len ? NULL : until);
    undo_add_option(&words, "--user", w->names.data);
    undo_add_option(&words, "--not-user", w->spared_names.data);
    undo_add_option(&words, "--request", w->request);
    undo_add_option(&words, "--replace-pods", w->replace_pods);
    undo_add_place(&w->past, &w->target, &words);
    record_list_add(&words, FIELD_TEXT(NULL, "--yes"));
    undo_print_command("Nothing was changed. To do this, and to leave what is changed meanwhile",
                       record_list_end(&words));
}

/* ---- The command */

static bool is_for_people(const struct undo_args *w)
{
    return !w->past.json && !w->past.yaml;
}

static const char *plural(size_t count)
{
    return count == 1 ? "" : "s";
}

static void tell_result(void *ctx, const struct undo_step *step)
{
    const struct undo_args *w = ctx;
    buf_auto struct buf line = BUF_INIT;
    if (!is_for_people(w)) return;
    undo_put_result(step, &w->style, &line);
    fputs(line.data, stdout);
    fflush(stdout);
}

static size_t count_conflicts(const struct undo_args *w, bool only_overlaps)
{
    size_t n = 0;
    for (size_t i = 0; i < w->steps.count; i++)
        n += undo_step_conflicts(&w->steps.items[i], only_overlaps);
    return n;
}

static void print_report(const struct undo_args *w, struct mp take_back)
{
    buf_auto struct buf more = BUF_INIT, packed = BUF_INIT;
    record_list_auto struct record_list pods = {0}, symptoms = {0};
    undo_pods_put_report(&w->pods, &pods);
    undo_recovery_put_report(&w->recovery, &symptoms);
    record_write(&more, RECORD(FIELD_TEXT("selection", &w->heading),
                               FIELD_UINT("conflicts", count_conflicts(w, false)),
                               OMIT_EMPTY(FIELD_VALUE("takeBack", take_back)),
                               OMIT_EMPTY(FIELD_LIST("pods", &pods)),
                               OMIT_EMPTY(FIELD_LIST("symptoms", &symptoms))));
    undo_put_report(&w->steps, mp_read_buf(&more), &packed);
    past_cli_print_document(&w->past, buf_str(&packed));
}

/* Replaces pods, and waits for the symptoms to end. Returns false if one has not. */
static bool finish_incident(struct undo_args *w, uint64_t before)
{
    buf_auto struct buf advice = BUF_INIT;
    FILE *log = is_for_people(w) ? stdout : NULL;
    bool recovered = true;
    fflush(stdout);
    if (w->replaces_unready) undo_pods_replace_unready(&w->pods, &w->past, log);
    if (w->replaces_ready)
        undo_pods_replace_ready(&w->pods, &w->past, w->timeout_s ? w->timeout_s : TIMEOUT_S, log);
    if (w->wait && w->timeout_s) {
        undo_recovery_find(&w->recovery, &w->past, &w->steps, &w->pods, before);
        recovered = undo_recovery_await(&w->recovery, &w->past,
                                        w->replaces_unready ? &w->pods : NULL, w->timeout_s, log);
    }
    undo_pods_put_advice(&w->pods, &advice);
    if (log && advice.len) fputs(advice.data, log);
    return recovered;
}

/* Returns whether conflicts prevent the whole undo. Repeating an undo that succeeded in part is no failure, unless
 * something of the reverted changes may be left. */
static bool is_all_conflicts(const struct undo_args *w)
{
    return undo_steps_count(&w->steps, UNDO_NONE) == w->steps.count &&
           count_conflicts(w, mp_i64(mp_get(w->steps.plan, "undone"), 0) > 0);
}

static int carry_out_all(struct undo_args *w, struct error *err)
{
    record_list_auto struct record_list take_back = {0};
    size_t done = 0, missed = (size_t)mp_i64(mp_get(w->steps.plan, "hidden"), 0);
    int rc = check_containers(w, err);
    if (rc) return rc;
    uint64_t before = undo_revision_now(&w->past, &w->steps);
    if (!before) before = (uint64_t)mp_i64(mp_get(w->steps.plan, "until"), 0);
    undo_carry_out(&w->past, &w->steps, tell_result, w);
    for (const struct undo_step *i = w->steps.items; i < w->steps.items + w->steps.count; i++) {
        done += i->done;
        /* The user has named this very change, so skipping it is a failure whatever the reason. */
        bool named = w->chosen.len && i->reason && !mp_bool(mp_get(i->planned, "followed"), false);
        missed += i->action == UNDO_NONE ? i->impossible || named : !i->done;
    }
    if (w->chosen.len && !done) missed += (size_t)mp_i64(mp_get(w->steps.plan, "remade"), 0);
    if (done) undo_add_take_back(&w->past, &w->target, &w->steps, before, &take_back);
    struct mp words = done ? record_list_end(&take_back) : (struct mp){0};
    if (done && is_for_people(w)) undo_print_command("To take this undo back", words);
    bool recovered = !done || finish_incident(w, before);
    print_report(w, words);
    fflush(stdout);
    if (missed)
        return error_set(
            err, E_INVALID,
            "%zu undone, %zu not: the causes are listed. Running this again goes on with "
            "what is missing",
            done, missed);
    if (is_all_conflicts(w))
        return error_set(err, E_CONFLICT,
                         "nothing was changed, because later changes conflict with the undo. Undo "
                         "those too, or edit the fields yourself");
    return recovered || !w->must_recover
               ? 0
               : error_set(err, E_BUSY, "the undo is applied, but not everything has recovered");
}

static enum undo_doubt print_preview(struct undo_args *w, size_t objects)
{
    buf_auto struct buf preview = BUF_INIT, warning = BUF_INIT;
    const char *ns = past_cli_namespace(&w->past, &w->target);
    const struct undo_times times = {w->past.zone, w->past.now_ms, w->since, w->until,
                                     w->chosen.data};
    size_t conflicts = count_conflicts(w, false);
    w->style = (struct undo_style){w->past.zone, w->past.wide, output_has_colors(), !ns};
    undo_put_heading(&times, w->steps.plan, &w->heading);
    buf_printf(&preview, "%s\n", w->heading.data);
    undo_put_preview(&w->steps, &w->style, &preview);
    undo_pods_put_preview(&w->pods, w->replaces_unready, w->replaces_ready, &preview);
    if (is_all_conflicts(w))
        buf_printf(&preview, "Nothing can be undone: %zu conflict%s.\n", conflicts,
                   plural(conflicts));
    else if (!objects)
        buf_printf(&preview, "Nothing to undo%s%s%s.\n", ns ? " in the namespace " : "",
                   ns ? ns : "",
                   conflicts ? ": what others have not overwritten is already undone" : "");
    if (is_for_people(w)) fputs(preview.data, stdout);
    fflush(stdout);
    /* The warning comes last, so that a long preview cannot scroll it out of sight. */
    enum undo_doubt doubt = undo_put_doubt(&times, &warning);
    if (doubt) print_line(stderr, "WARNING: %s", warning.data);
    return doubt;
}

static bool ask_user(struct undo_args *w, size_t objects)
{
    buf_auto struct buf question = BUF_INIT;
    size_t ready = undo_pods_count(&w->pods, true),
           pods = (w->replaces_unready ? undo_pods_count(&w->pods, false) : 0) +
                  (w->replaces_ready ? ready : 0);
    buf_printf(&question, "Undo this in %zu object%s", objects, plural(objects));
    if (pods) buf_printf(&question, ", and replace %zu pod%s", pods, plural(pods));
    if (!confirm("%s", question.data)) return false;
    buf_clear(&question);
    buf_printf(&question, "Also replace %zu ready pod%s, one at a time", ready, plural(ready));
    if (ready && !w->replace_pods) w->replaces_ready = confirm("%s", question.data);
    /* More pods may have started with the bad values while the user was reading. */
    undo_pods_find(&w->pods, &w->past, &w->steps);
    return true;
}

static int undo_planned(struct undo_args *w, struct error *err)
{
    undo_steps_keep_releases_whole(&w->steps);
    undo_find_reverters(&w->past, &w->steps);
    undo_pods_find(&w->pods, &w->past, &w->steps);
    size_t objects = w->steps.count - undo_steps_count(&w->steps, UNDO_NONE);
    enum undo_doubt doubt = print_preview(w, objects);
    if (w->dry_run && objects && is_for_people(w)) print_same_command(w);
    if (w->dry_run) print_report(w, (struct mp){0});
    if (w->dry_run) return 0;
    if (objects && w->yes && doubt == UNDO_DOUBT_AHEAD)
        return error_set(
            err, E_INVALID,
            "nothing was changed, because --since %s is less than an hour ahead. If you "
            "do mean yesterday, give the date too",
            w->since);
    if (objects && !w->yes && !ask_user(w, objects))
        return error_set(err, E_INVALID,
                         "not confirmed, so nothing was changed. A script says --yes or --dry-run");
    return carry_out_all(w, err);
}

static int read_recovery_options(struct undo_args *w, struct error *err)
{
    const char *which = w->replace_pods ? w->replace_pods : "unready";
    w->replaces_ready = strcmp(which, "all") == 0;
    w->replaces_unready = w->replaces_ready || strcmp(which, "unready") == 0;
    if (!w->replaces_unready && strcmp(which, "none") != 0)
        return error_set(err, E_INVALID, "--replace-pods can be unready, all or none, not '%s'",
                         which);
    w->timeout_s = w->timeout ? 0 : TIMEOUT_S;
    if (w->timeout && strcmp(w->timeout, "0") != 0 &&
        !moment_parse_age(str_of(w->timeout), &w->timeout_s))
        return error_set(err, E_INVALID, "--timeout is a duration such as 90s or 5m, not '%s'",
                         w->timeout);
    return 0;
}

static int check_selection(struct undo_args *w, struct error *err)
{
    /* An unset shell variable must not widen an undo. */
    if ((w->since && !*w->since) || (w->until && !*w->until) || (w->request && !*w->request) ||
        (w->past.ns && !*w->past.ns))
        return error_set(err, E_INVALID, "--since, --until, --request or -n is empty");
    if (w->past.all && w->past.ns) return error_set(err, E_INVALID, "say -n or -A, not both");
    if (!w->revisions.count) return 0;
    if (w->since || w->until || w->request || w->users.count || w->spared.count || w->target.type)
        return error_set(err, E_INVALID,
                         "--revision selects the changes exactly, so it cannot be combined with "
                         "--since, --until, --user, --not-user, --request or an object");
    /* A cause is often in another namespace than its symptom, so -n does not limit the undo. */
    w->own_ns = w->past.ns;
    w->past.ns = NULL;
    w->past.all = true;
    return 0;
}

static int undo_run(struct undo_args *w, struct error *err)
{
    struct past_target *t = &w->target;
    mem_auto char *whole = NULL;
    int rc = check_selection(w, err);
    if (!rc) rc = read_recovery_options(w, err);
    if (!rc) rc = past_cli_open(&w->past, err);
    if (!rc && !is_for_people(w) && !w->yes && !w->dry_run)
        return error_set(err, E_INVALID, "with -o %s, say --yes or --dry-run",
                         w->past.json ? "json" : "yaml");
    if (!rc) rc = past_cli_resolve(&w->past, t, err);
    if (!rc && t->name && strcmp(t->key, "namespaces") == 0) {
        /* As in `past restore`, a namespace includes its contents. */
        whole = mem_strdup(t->name);
        w->past.ns = whole;
        w->past.all = false;
        past_target_free(t);
        *t = (struct past_target){0};
    }
    if (!rc) rc = ask_first_plan(w, err);
    if (rc) return rc;
    undo_steps_make(&w->steps, mp_read_buf(&w->plan.packed));
    if (t->name && !w->steps.count) rc = past_cli_check_existed(&w->past, t, err);
    if (!rc) rc = undo_try_steps(&w->past, &w->steps, err);
    return rc ? rc : undo_planned(w, err);
}

static void undo_args_free(struct undo_args *w)
{
    undo_recovery_free(&w->recovery);
    undo_pods_free(&w->pods);
    buf_free(&w->heading);
    undo_steps_free(&w->steps);
    session_answer_free(&w->plan);
    buf_free(&w->names);
    buf_free(&w->spared_names);
    buf_free(&w->chosen);
    mem_free(w->revisions.items);
    mem_free(w->users.items);
    mem_free(w->spared.items);
    past_target_free(&w->target);
    past_cli_close(&w->past);
}

int cmd_past_undo(struct invocation *c, struct error *err)
{
    struct undo_args w = {.wait = true};
    const struct option_row rows[] = {
        {.name = "since",
         OPTION_IN(w.since),
         .help = "TIME  revert changes at or after this time or revision"},
        {.name = "revision",
         OPTION_IN(w.revisions),
         .help = "N[,N...]  revert exactly these changes, instead of --since; may be repeated"},
        {.name = "until",
         OPTION_IN(w.until),
         .help = "TIME  revert changes at or before this time or revision (default: now)"},
        {.name = "user",
         OPTION_IN(w.users),
         .help = "NAME  revert only changes by this user; may be repeated"},
        {.name = "not-user",
         OPTION_IN(w.spared),
         .help = "NAME  do not revert changes by this user, such as an operator; may be repeated"},
        {.name = "request",
         OPTION_IN(w.request),
         .help = "ID  revert only changes made by this request (Audit-Id)"},
        {.name = "replace-pods",
         OPTION_IN(w.replace_pods),
         .help = "WHICH  pods with the undone values to replace: unready (default), all, or none"},
        {.name = "wait",
         OPTION_IN(w.wait),
         .help = "exit with 1 if a symptom remains; with --wait=false, do not wait for it to end"},
        {.name = "timeout",
         OPTION_IN(w.timeout),
         .help = "DURATION  how long to wait for the symptoms to end (default: 60s)"},
        {.name = "dry-run", OPTION_IN(w.dry_run), .help = "only show what would be done"},
    };
    for (int i = 1; i < c->argc; i++)
        w.must_recover |= !strcmp(c->argv[i], "--wait") || !strcmp(c->argv[i], "--wait=true");
    int rc = PAST_PARSE(c, &w.past, about, rows,
                        "it selects changes by their revisions, which belong to one cluster");
    w.yes = c->yes;
    if (!rc && !w.since && !w.revisions.count)
        rc = cli_usage(c, "--since or --revision is required");
    if (!rc) rc = past_read_target(c, &w.target);
    if (!rc) rc = undo_run(&w, err);
    undo_args_free(&w);
    return rc;
}
