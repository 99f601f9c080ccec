/* logship past outages: when a Service had no endpoints, what happened, and what people had changed before. */
#include "base/mem.h"
#include "cli/past/ask/catalog.h"
#include "cli/past/ask/past_list.h"
#include "cli/past/text/grid.h"
#include "cli/past/text/local_time.h"
#include "cli/past/text/pager.h"
#include "cli/past/text/values.h"
#include "master/history/event_line.h"
#include "proto/scalar/timefmt.h"
#include "proto/schema/schema.h"

#include <inttypes.h>
#include <stdio.h>

static const char about[] =
    "Prints when a Service had no endpoints, for how many seconds, and what happened to its last\n"
    "pod. Below stands what people had changed in the five minutes before, as far as it is\n"
    "connected; it need not be the cause. NAME may also be written as svc/NAME.\n\n"
    "    kubectl past outages svc/web --since 1d";

static void put_time(const struct past_cli *p, struct grid *g, struct mp moment)
{
    buf_auto struct buf text = BUF_INIT;
    struct str time = mp_str(mp_get(moment, "time"));
    if (time.n)
        put_local_text(p->zone, time, &text);
    else
        buf_puts(&text, "(still)");
    grid_cell(g, GRID_PLAIN, buf_str(&text));
}

/* "  16 s before: Deployment web was changed by erin: ...", below what happened */
static void put_change(const struct past_cli *p, struct grid *g, struct mp outage, struct mp change)
{
    enum { COLUMNS_BEFORE = 3 };
    buf_auto struct buf text = BUF_INIT;
    int64_t began_us = 0, changed_us = 0;
    time_parse(mp_str(mp_path(outage, "from.time")), &began_us);
    time_parse(mp_str(mp_get(change, "time")), &changed_us);
    buf_printf(&text, "  %" PRId64 " s before: ", (began_us - changed_us) / 1000000);
    put_local_sentence(p->zone, mp_str(mp_get(change, "text")), &text);
    for (int i = 0; i < COLUMNS_BEFORE; i++) grid_cell(g, GRID_PLAIN, STR(""));
    grid_cell(g, GRID_DIM, buf_str(&text));
    grid_end_row(g);
}

static void put_outage(const struct past_cli *p, struct grid *g, struct mp outage)
{
    buf_auto struct buf seconds = BUF_INIT, what = BUF_INIT;
    struct str told = mp_str(mp_get(outage, "text")); /* older masters do not tell */
    value_text(mp_get(outage, "seconds"), &seconds);
    put_local_sentence(p->zone, told.n ? told : STR("unknown"), &what);
    put_time(p, g, mp_get(outage, "from"));
    put_time(p, g, mp_get(outage, "to"));
    grid_cell(g, GRID_RED, buf_str(&seconds));
    grid_cell(g, GRID_PLAIN, buf_str(&what));
    grid_end_row(g);
    for (struct mp_iter it = mp_items(mp_get(outage, "before")); mp_iter_next(&it);)
        put_change(p, g, outage, it.value);
}

static void outages_show(struct past_cli *p, struct mp items)
{
    static const char *const titles[] = {"FROM", "TO", "SECONDS", "WHAT HAPPENED"};
    struct grid g = {0};
    buf_auto struct buf text = BUF_INIT;
    grid_titles(&g, titles, sizeof titles / sizeof *titles);
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);) put_outage(p, &g, it.value);
    grid_write(&g, output_has_colours(), &text);
    output_show(buf_str(&text));
    grid_free(&g);
}

/* An answer has the newest ones, as many as can be told in some seconds. */
static void mention_older(struct str before)
{
    if (before.n)
        fprintf(stderr, "There were more before: --until %.*s shows them.\n", STR_ARGS(before));
}

static int outages_run(struct past_cli *p, const struct past_target *service, const char *since,
                       const char *until, struct error *err)
{
    buf_auto struct buf target = BUF_INIT;
    session_answer_auto struct session_answer answer = {0};
    int rc = past_cli_open(p, err);
    buf_puts(&target, "/logship/past/outages");
    past_cli_param(&target, "name", service->name);
    if (!rc) past_cli_param(&target, "namespace", past_cli_namespace(p, service));
    if (!rc) rc = past_cli_moment_param(p, &target, "since", since, err);
    if (!rc) rc = past_cli_moment_param(p, &target, "until", until, err);
    if (!rc) rc = past_cli_ask(p, target.data, &answer, err);
    if (rc || past_cli_print_document(p, buf_str(&answer.packed))) return rc;
    struct mp root = mp_read_buf(&answer.packed), items = mp_get(root, "items");
    if (items.count)
        outages_show(p, items);
    else if (mp_get(root, "notKept").type == MP_STR)
        fputs("Its endpoints did not go in the past that is kept; what was before is not known.\n",
              stderr);
    else if (!(rc = past_cli_check_existed(p, service, err)))
        fputs(mp_bool(mp_get(root, "endpoints"), true)
                  ? "It had endpoints all the time.\n"
                  : "It never had endpoints: it has no selector, or is of the type ExternalName.\n",
              stderr);
    mention_older(mp_str(mp_get(root, "continue")));
    return rc;
}

/* "web", "svc/web" or "svc web" */
static int read_service(char *const *words, int count, struct past_target *out, struct error *err)
{
    int rc = past_target_parse(words, count, out, err);
    if (rc) return rc;
    if (out->type && !out->name) {
        out->name = out->type;
        out->type = mem_strdup("services");
    }
    if (!out->name || kind_called(out->type, NULL) != kind_service)
        return error_set(err, E_INVALID, "name one Service, as svc/NAME");
    out->key = mem_strdup(kind_service->key);
    return 0;
}

int past_verb_outages(int argc, char **argv)
{
    struct past_cli p = {0};
    struct past_target service = {0};
    const char *since = NULL, *until = NULL;
    int words = 0;
    const struct option_row rows[] = {
        {"since", OPTION_TEXT, &since, "TIME  from this time or revision on", false},
        {"until", OPTION_TEXT, &until, "TIME  up to this time or revision", false},
        PAST_OPTIONS(p),
    };
    struct error err = {0};
    int rc = OPTIONS_PARSE("past outages", about, rows, argc, argv, &words);
    if (rc) return rc > 0 ? 0 : 2;
    rc = read_service(argv + 1, words, &service, &err);
    if (!rc && p.all) rc = error_set(&err, E_INVALID, "name the namespace of the Service, with -n");
    if (!rc) rc = outages_run(&p, &service, since, until, &err);
    past_target_free(&service);
    past_cli_close(&p);
    return rc ? cli_fail("past outages", &err) : 0;
}
