#include "bench/replay/bench_replay.h"

#include "base/mem.h"
#include "bench/servers/children.h"
#include "terminal/print.h"

struct replay_rounds {
    const struct bench_replay *replay;
    struct replay_results *results;
};

static int replay_run_round(void *ctx, struct test_cluster *cluster, size_t slot, struct error *err)
{
    const struct replay_rounds *all = ctx;
    struct replay_results *results = &all->results[slot];
    replay_run(all->replay, cluster, results);
    if (results->err.code && replay_compares_schedulers(all->replay) && !bench_interrupts) {
        print_line(stderr, "  %s", results->err.text);
        replay_report(all->replay, cluster->choice->title, results, NULL);
        cluster->choice->has_failed = true;
        return 0;
    }
    *err = results->err;
    return err->code;
}

static void replay_note_expired(const struct replay_results *results, size_t runs)
{
    uint64_t most = 0;
    for (size_t i = 0; i < runs; i++)
        if (results[i].quality.expired > most) most = results[i].quality.expired;
    if (most)
        print_line(stderr,
                   "note: %llu pods ended while they waited; with --duration-from placement, they "
                   "stay in the queue and then run for their whole duration",
                   (unsigned long long)most);
}

int bench_replay_measure(const struct bench_replay *replay, struct error *err)
{
    const size_t runs = replay->side_count * replay->rounds;
    const bool compares = replay_compares_schedulers(replay);
    mem_auto struct replay_results *results = mem_zalloc(runs * sizeof *results);
    for (struct str rest = buf_str(&replay->arrivals->notes), line;
         str_split(&rest, '\n', &line) && line.n;)
        print_line(stderr, "note: %.*s", STR_ARGS(line));
    int rc =
        test_clusters_alternate(replay->sides, replay->side_count, replay->rounds, replay_run_round,
                                &(struct replay_rounds){replay, results}, err);
    if (compares ? results->finished || results->err.code : results[runs - 1].finished) {
        replay_note_expired(results, runs);
        replay_show(replay, results);
        if (replay->recorded) replay_report(replay, "recorded", NULL, NULL);
        const int saved = replay->save_dir ? replay_save(replay, results, rc ? NULL : err) : 0;
        if (!rc) rc = saved;
    }
    if (!rc && compares && strcmp(replay_verdict(results, runs), "ok") != 0) rc = 1;
    for (struct replay_results *r = results; r < results + runs; r++) {
        buf_free(&r->unplaced);
        wrong_placements_free(&r->wrong);
        mem_free(r->fairness.namespaces);
        mem_free(r->pods);
    }
    return rc;
}
