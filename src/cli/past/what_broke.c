/* `logship past what-broke` shows which objects have problems, and which change caused them. */
#include "base/clock.h"
#include "cli/past/clusters/clusters.h"
#include "cli/past/text/symptoms_text.h"
#include "cli/past/watch/watch.h"
#include "client/past/past_list.h"
#include "client/past/pod_logs.h"
#include "terminal/pager.h"

#include <stdio.h>

static const char about[] =
    "Show problems that are ongoing or occurred in the last hour, when each began, and which\n"
    "change caused it. The first line gives the likely cause, or says that the cause is\n"
    "unknown. Changes that are only related, or that merely happened at the same time, are\n"
    "listed separately. Without TYPE/NAME, check the whole namespace.\n\n"
    "    kubectl past what-broke deploy/web\n"
    "    kubectl past what-broke -n shop --since 03:00 --until 04:30\n"
    "    kubectl past what-broke -A --watch --webhook-file /etc/logship/webhook-url";

static void what_broke_show(const struct past_cli *p, struct mp answer, bool of_all)
{
    struct grid g = {0};
    buf_auto struct buf text = BUF_INIT;
    struct mp items = mp_get(answer, "items");
    put_symptoms(p->zone, items, of_all, &g);
    grid_write(&g, output_has_colors(), &text);
    const char *unfinished = unfinished_search_text(answer);
    if (!items.count && unfinished)
        buf_puts(&text, unfinished);
    else if (!items.count)
        buf_printf(&text,
                   "No symptoms found%s. If you know of a problem, name its object: %s past "
                   "what-broke TYPE/NAME\n",
                   mp_i64(mp_get(answer, "hidden"), 0) ? " in what you may read" : "", cli_program);
    output_show(buf_str(&text));
    mention_limits(p->zone, answer, "troubles");
    grid_free(&g);
}

/* Connects to the cluster, and appends the path of the query without its times. */
static int what_broke_open(struct past_cli *p, struct past_target *t, struct buf *target,
                           struct error *err)
{
    if (t->type && !t->name)
        return error_set(err, E_INVALID, "name an object as TYPE/NAME, such as deploy/%s, or none",
                         t->type);
    int rc = past_cli_open(p, err);
    if (!rc) rc = past_cli_resolve(p, t, err);
    if (!rc && t->name && p->all && !t->cluster_wide)
        rc = error_set(err, E_INVALID, "name the namespace of the object, with -n");
    buf_puts(target, "/logship/past/what-broke");
    if (!rc) past_cli_target_params(p, t, target);
    return rc;
}

static int what_broke_watch(struct past_cli *p, struct past_target *t,
                            const struct incident_watch_options *o, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    int rc = what_broke_open(p, t, &target, err);
    return rc ? rc : incident_watch_run(p, past_cli_namespace(p, t), target.data, o, err);
}

static int what_broke_run(struct past_cli *p, struct past_target *t, const char *since,
                          const char *until, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    uint64_t started_ms = clock_now_ms();
    int rc = what_broke_open(p, t, &target, err);
    if (!rc) rc = past_cli_moment_param(p, &target, "since", since, err);
    if (!rc) rc = past_cli_moment_param(p, &target, "until", until, err);
    if (!rc) rc = past_cli_ask(p, target.data, &answer, err);
    if (rc == E_NOTFOUND && t->name && !until && past_cli_check_existed(p, t, err))
        return err->code;
    /* A container's log is read as it is now, so it would not match an earlier point in time. */
    if (!rc && !until)
        pod_logs_use_as_evidence(p->session, target.data, started_ms, &answer.packed);
    if (!rc && !until) pod_logs_add(p->session, started_ms, &answer.packed);
    if (rc || past_cli_print_document(p, buf_str(&answer.packed))) return rc;
    what_broke_show(p, mp_read_buf(&answer.packed), !past_cli_namespace(p, t));
    return 0;
}

struct what_broke_args {
    struct past_cli past;
    struct past_target target;
    const char *since, *until;
    struct incident_watch_options watch;
};

static int what_broke_work(void *ctx, const struct site *s, struct error *err)
{
    struct what_broke_args *w = ctx;
    (void)s;
    return w->watch.enabled ? what_broke_watch(&w->past, &w->target, &w->watch, err)
                            : what_broke_run(&w->past, &w->target, w->since, w->until, err);
}

int past_verb_what_broke(int argc, char **argv)
{
    struct what_broke_args w = {.watch.settle_s = INCIDENT_SETTLE_S};
    int words = 0;
    const struct option_row rows[] = {
        {.name = "since",
         OPTION_IN(w.since),
         .help =
             "TIME  omit problems that ended before this time (default: one hour before --until)"},
        {.name = "until",
         OPTION_IN(w.until),
         .help = "TIME  use only what was known at this time or revision (default: now)"},
        INCIDENT_WATCH_OPTIONS(w.watch),
        CLUSTERS_OPTIONS(w.past),
        PAST_OPTIONS(w.past),
    };
    struct error err = {0};
    int rc = OPTIONS_PARSE("past what-broke", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = past_target_parse(argv + 1, words, &w.target, &err);
    if (!rc) rc = incident_watch_check_options(&w.watch, w.since || w.until, w.past.output, &err);
    const struct clusters_query q = {
        .past = &w.past, .since = w.since, .until = w.until, .work = what_broke_work, .ctx = &w};
    if (!rc)
        rc = w.watch.enabled && w.past.clusters ? clusters_watch(&q, &err)
                                                : clusters_print_sections(&q, &err);
    past_target_free(&w.target);
    past_cli_close(&w.past);
    return rc < 0 ? cli_fail("past what-broke", &err) : rc;
}
