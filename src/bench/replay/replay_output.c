/* Prints the results of a replay as text or JSON, and writes the files of --save. */
#include "bench/replay/bench_replay.h"

#include "base/mem.h"
#include "base/printable.h"
#include "bench/arrivals/saved_results.h"
#include "bench/measure/comparison.h"
#include "proto/codec/json.h"

#include <stdio.h>

enum { WRONG_SHOWN = 3 };

static bool replay_has_stopped(const struct replay_results *r)
{
    return r->finished && r->wrong.stopped_s != ARRIVAL_NEVER;
}

const char *replay_verdict(const struct replay_results *rounds, size_t count)
{
    bool is_wrong = false, has_stopped = false;
    for (const struct replay_results *r = rounds; r < rounds + count; r++) {
        if (r->err.code) return "failed";
        is_wrong |= r->wrong.count > 0;
        has_stopped |= replay_has_stopped(r);
    }
    if (!rounds->finished) return "not run";
    return is_wrong ? "wrong placements" : has_stopped ? "incomplete" : "ok";
}

/* Adds the map of figures of each finished round. */
static void add_rounds(const struct bench_replay *replay, const struct replay_results *rounds,
                       enum figure_naming naming, struct record_list *out)
{
    for (size_t i = 0; i < replay->rounds && rounds[i].finished; i++) {
        record_list_auto struct record_list figures = {0};
        replay_add_figures(replay, &rounds[i], naming, &figures);
        record_list_add(out, RECORD(FIELD_PAIRS(&figures)));
    }
}

/* --- JSON --- */

static void add_namespaces(const struct fairness *f, struct record_list *out)
{
    for (const struct namespace_result *n = f->namespaces; n < f->namespaces + f->count; n++)
        record_list_add(out,
                        RECORD(FIELD_TEXT("namespace", n->name), FIELD_UINT("pods", n->pods),
                               FIELD_UINT("placed", n->placed),
                               arrival_seconds_field("wait_p50_s", n->wait_p50_s),
                               arrival_seconds_field("wait_p90_s", n->wait_p90_s),
                               arrival_seconds_field("wait_p99_s", n->wait_p99_s),
                               FIELD_DOUBLE("running_share", round(n->running_share * 1e4) / 1e4)));
}

static void add_round_json(const struct bench_replay *replay, const struct replay_results *r,
                           struct record_list *rounds)
{
    const struct arrivals *a = replay->arrivals;
    record_list_auto struct record_list figures = {0}, namespaces = {0}, wrong = {0};
    replay_add_figures(replay, r, FIGURES_BY_KEY, &figures);
    add_namespaces(&r->fairness, &namespaces);
    for (const struct wrong_placement *w = r->wrong.items; w < r->wrong.items + r->wrong.count; w++)
        record_list_add(&wrong,
                        RECORD(FIELD_TEXT("pod", a->pods[w->pod].name),
                               OMIT_EMPTY(FIELD_TEXT("node", arrivals_node_name(a, w->node))),
                               arrival_seconds_field("at_s", w->at_s),
                               FIELD_TEXT("problem", w->problem)));
    record_list_add(rounds,
                    RECORD(FIELD_PAIRS(&figures),
                           arrival_seconds_field("stopped_s", r->wrong.stopped_s),
                           FIELD_LIST("namespaces", &namespaces), FIELD_LIST("wrong", &wrong)));
}

static void add_side_json(const struct bench_replay *replay, size_t side,
                          const struct replay_results *results, struct record_list *sides)
{
    record_list_auto struct record_list rounds = {0}, summary = {0};
    const char *error = NULL;
    for (const struct replay_results *r = results; r < results + replay->rounds; r++) {
        if (r->finished) add_round_json(replay, r, &rounds);
        if (r->err.code) error = r->err.text;
    }
    const struct mp all = record_list_end(&rounds);
    comparison_add_ranges(all, &summary);
    record_list_add(sides, RECORD(FIELD_TEXT("name", replay->sides[side].title),
                                  FIELD_TEXT("result", replay_verdict(results, replay->rounds)),
                                  OMIT_EMPTY(FIELD_TEXT("error", error)),
                                  FIELD_MAP("summary", FIELD_PAIRS(&summary)),
                                  FIELD_VALUE("rounds", all)));
}

/* `figures` are the members that precede those which every document has. */
static void put_document(const struct bench_replay *replay, struct record_field figures,
                         bool has_setup, struct buf *out)
{
    record_list_auto struct record_list recorded = {0};
    if (replay->recorded) replay_add_figures(replay, NULL, FIGURES_BY_KEY, &recorded);
    record_write_json(out,
                      RECORD(figures, OMIT_EMPTY(FIELD_MAP("recorded", FIELD_PAIRS(&recorded))),
                             FIELD_IF(has_setup, FIELD_VALUE("setup", replay->setup))));
    printable_escape(out, 0, PRINTABLE_JSON);
    buf_putc(out, '\n');
}

static void put_schedulers_json(const struct bench_replay *replay,
                                const struct replay_results *results, struct buf *out)
{
    record_list_auto struct record_list sides = {0};
    for (size_t i = 0; i < replay->side_count; i++)
        add_side_json(replay, i, results + i * replay->rounds, &sides);
    put_document(replay,
                 FIELD_GROUP(FIELD_TEXT("bench", "replay"), FIELD_LIST("schedulers", &sides)), true,
                 out);
}

/* --- text --- */

/* `side` is NULL if there is only one. */
static void put_remarks(const struct bench_replay *replay, const char *side,
                        const struct replay_results *rounds, struct buf *out)
{
    const struct replay_results *r = rounds;
    while (r + 1 < rounds + replay->rounds && !r->err.code && !r->wrong.count &&
           !replay_has_stopped(r))
        r++;
    buf_auto struct buf by = BUF_INIT;
    if (side) buf_puts(&by, " by ");
    if (side) printable_put(str_of(side), &by);
    if (side && r->err.code) {
        buf_printf(out, "\nThe run%s failed: ", by.data);
        printable_put(str_of(r->err.text), out);
        buf_putc(out, '\n');
    }
    if (side && replay_has_stopped(r))
        buf_printf(out,
                   "\nFrom %.10g s on, no pod was bound%s, although one fit. If the scheduler only "
                   "needs more time, raise --idle.\n",
                   r->wrong.stopped_s, str_not_null(by.data));
    if (r->wrong.count) buf_printf(out, "\nThe first wrong placements%s:\n", str_not_null(by.data));
    for (size_t i = 0; i < r->wrong.count && i < WRONG_SHOWN; i++) {
        buf_puts(out, "  ");
        wrong_placement_put(replay->arrivals, &r->wrong.items[i], out);
        buf_putc(out, '\n');
    }
    if (r->unplaced.len)
        buf_printf(out, "\nThe first pods that were never placed%s:\n", str_not_null(by.data));
    for (struct str rest = buf_str(&r->unplaced), line; str_split(&rest, '\n', &line) && line.n;)
        buf_printf(out, "  %.*s\n", STR_ARGS(line));
}

static void put_schedulers(const struct bench_replay *replay, const struct replay_results *results,
                           struct buf *out)
{
    struct record_list rounds[BENCH_SIDES_MAX + 1] = {0};
    struct compared_side sides[BENCH_SIDES_MAX + 1] = {0};
    record_list_auto struct record_list recorded = {0};
    size_t count = 0;
    for (; count < replay->side_count; count++) {
        const struct replay_results *own = results + count * replay->rounds;
        add_rounds(replay, own, FIGURES_BY_TITLE, &rounds[count]);
        sides[count] =
            (struct compared_side){replay->sides[count].title, replay_verdict(own, replay->rounds),
                                   record_list_end(&rounds[count])};
    }
    if (replay->recorded) {
        replay_add_figures(replay, NULL, FIGURES_BY_TITLE, &recorded);
        record_list_add(&rounds[count], RECORD(FIELD_PAIRS(&recorded)));
        sides[count] = (struct compared_side){"recorded", "-", record_list_end(&rounds[count])};
        count++;
    }
    comparison_put_columns(sides, count, out);
    for (size_t i = 0; i < count; i++) record_list_free(&rounds[i]);
    for (size_t i = 0; i < replay->side_count; i++)
        put_remarks(replay, sides[i].title, results + i * replay->rounds, out);
}

static void put_two_clusters(const struct bench_replay *replay,
                             const struct replay_results *results, struct buf *out)
{
    record_list_auto struct record_list all = {0};
    buf_auto struct buf text = BUF_INIT, packed = BUF_INIT;
    mem_auto struct mp *maps = mem_alloc(2 * replay->rounds * sizeof *maps);
    for (size_t i = 0; i < 2; i++)
        add_rounds(replay, results + i * replay->rounds, FIGURES_BY_KEY, &all);
    struct mp_iter it = mp_items(record_list_end(&all));
    for (size_t i = 0; mp_iter_next(&it); i++) maps[i] = it.value;
    comparison_table(maps, maps + replay->rounds, replay->rounds, replay->json, &text);
    if (replay->json && !json_parse(text.data, text.len, &packed, NULL)) {
        put_document(replay, FIELD_ITEMS_OF(&packed), false, out);
        return;
    }
    buf_puts(out, text.data);
    if (replay->recorded) replay_put_recorded(replay, out);
}

void replay_show(const struct bench_replay *replay, const struct replay_results *results)
{
    record_list_auto struct record_list figures = {0};
    buf_auto struct buf text = BUF_INIT;
    if (replay_compares_schedulers(replay)) {
        (replay->json ? put_schedulers_json : put_schedulers)(replay, results, &text);
    } else if (replay->side_count > 1) {
        put_two_clusters(replay, results, &text);
    } else if (replay->json) {
        replay_add_figures(replay, results, FIGURES_BY_KEY, &figures);
        put_document(replay, FIELD_GROUP(FIELD_TEXT("bench", "replay"), FIELD_PAIRS(&figures)),
                     true, &text);
    } else {
        replay_put_figures(replay, results, &text);
        put_remarks(replay, NULL, results, &text);
    }
    fputs(text.data, stdout);
}

/* --- files --- */

int replay_save(const struct bench_replay *replay, const struct replay_results *results,
                struct error *err)
{
    record_list_auto struct record_list rows = {0};
    buf_auto struct buf json = BUF_INIT;
    for (size_t i = 0; i < replay->side_count * replay->rounds; i++) {
        const struct saved_run run = {.scheduler = replay->sides[i / replay->rounds].title,
                                      .round = i % replay->rounds};
        if (results[i].finished)
            saved_results_add_pods(run, replay->arrivals, results[i].pods, &results[i].wrong,
                                   &rows);
    }
    put_schedulers_json(replay, results, &json);
    return saved_results_write(replay->save_dir, &json, &rows, err);
}
