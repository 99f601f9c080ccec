/* A follower that has the erased form of a base never stores the original delta from it, and still catches up. */
#include "raft/cluster.h"

#include "proto/log/erased_entry.h"
#include "proto/log/features.h"
#include "proto/log/listed_doc.h"
#include "raft/erasures.h"
#include "raft/snapshot/horizon.h"
#include "store/state/horizon.h"

struct erasure_scene {
    struct cluster c;
    struct master *leader, *next, *behind;
    uint64_t base, delta, erasure; /* The indexes of these entries. */
};

/* The quorum looks only at the start of an entry and at its list of documents. */
static void put_delta_entry(uint64_t base, struct buf *out)
{
    mp_put_array(out, 5);
    mp_put_uint(out, feature_level(FEATURE_DELTAS));
    mp_put_uint(out, 0);
    mp_put_uint(out, 0);
    mp_put_array(out, 1);
    listed_delta_put(
        &(struct listed_doc){
            .bytes = STR("x"),
            .base = {.index = base, .kind_key = STR("configmaps"), .name = STR("a")}},
        out);
}

static int rewrite_as_erased(void *ctx, const struct record *r, const struct digest *chain,
                             struct buf *out, struct error *err)
{
    const struct erasure_scene *s = ctx;
    (void)err;
    if (r->index != s->base && r->index != s->delta) return 0;
    mp_put_array(out, 5);
    mp_put_uint(out, feature_level(FEATURE_ERASURES));
    mp_put_bin(out, chain, sizeof *chain);
    return 0;
}

static void apply_any_form(void *ctx, uint64_t index, uint64_t term, struct str payload)
{
    (void)payload;
    master_apply(ctx, index, term, (struct str){(const char *)&index, sizeof index});
}

static void start_without_keyframes(struct master *m)
{
    master_start(m);
    m->q->options.fsm.apply = apply_any_form;
    m->q->options.fsm.keyframe = NULL;
}

static void ignore_outcome(void *arg, int status, uint64_t index)
{
    (void)arg, (void)status, (void)index;
}

static uint64_t commit_delta(struct erasure_scene *s, uint64_t base)
{
    buf_auto struct buf entry = BUF_INIT;
    put_delta_entry(base, &entry);
    assert_int_equal(
        quorum_propose(s->leader->q, buf_str(&entry), s->c.next_value++, 0, ignore_outcome, NULL),
        0);
    cluster_run(&s->c, 100);
    return s->leader->applied;
}

static void erase_files(struct erasure_scene *s, struct master *m)
{
    struct error err;
    assert_true(m->applied >= s->erasure);
    quorum_forget_entries(m->q, s->delta);
    assert_int_equal(quorum_begin_erasures(m->q, s->erasure, &err), 0);
    assert_int_equal(store_roll(m->store, &err), 0);
    assert_int_equal(store_rewrite(m->store, s->base, rewrite_as_erased, s, &err), 0);
}

static bool is_erased_at(const struct master *m, uint64_t index)
{
    struct store_cursor *cursor;
    struct record r;
    struct digest chain;
    assert_int_equal(store_cursor_open(m->store, index, &cursor, NULL), 0);
    assert_int_equal(store_cursor_next(cursor, &r, NULL), 0);
    bool is_erased = erased_entry_chain(r.payload, &chain) != NULL;
    store_cursor_close(cursor);
    return is_erased;
}

/* The leader has rewritten its log, but has not finished the erasure. One follower has none of the entries. */
static void erasure_scene_open(struct erasure_scene *s)
{
    struct cluster *c = &s->c;
    cluster_open(c, 3, 7);
    c->options.piece_bytes = 1;
    for (unsigned i = 0; i < 3; i++) start_without_keyframes(&c->masters[i]);
    s->leader = cluster_elect(c, 5000);
    s->next = &c->masters[(s->leader->position + 1) % 3];
    s->behind = &c->masters[(s->leader->position + 2) % 3];
    cluster_run(c, 500);
    cluster_isolate(c, s->behind->position, true);
    s->base = commit_delta(s, 1);
    for (unsigned i = 0; i < 10; i++) commit_delta(s, 1);
    s->delta = commit_delta(s, s->base);
    s->erasure = commit_delta(s, 1);
    erase_files(s, s->leader);
}

/* Both other masters restart, so the new leader does not know that the erasure is committed. */
static void catch_up_with_next_leader(struct erasure_scene *s)
{
    for (unsigned i = 0; i < 3; i++) master_crash(&s->c.masters[i]);
    cluster_isolate(&s->c, s->behind->position, false);
    start_without_keyframes(s->next);
    start_without_keyframes(s->behind);
    cluster_run(&s->c, 10000);
    assert_true(store_bounds(s->behind->store).last_index < s->delta);
    assert_int_equal(s->next->q->marks[MARK_became_leader], 1);
    assert_in_range(s->next->q->marks[MARK_piece_cut], 1, 250);
    assert_true(quorum_erasure_is_awaited(s->next->q));
    erase_files(s, s->next);
    quorum_set_erased(s->next->q, s->erasure);
    assert_false(quorum_erasure_is_awaited(s->next->q));
    cluster_commit(&s->c, 1, 2000);
    assert_true(is_erased_at(s->behind, s->delta));
    cluster_close(&s->c);
}

static void one_leader_supplies_its_log_during_an_erasure(void **state)
{
    (void)state;
    struct erasure_scene s;
    erasure_scene_open(&s);
    cluster_isolate(&s.c, s.behind->position, false);
    cluster_run(&s.c, 2000);
    assert_true(is_erased_at(s.behind, s.base) && is_erased_at(s.behind, s.delta));
    assert_int_equal(cluster_mark(&s.c, MARK_horizon_refused), 0);
    cluster_close(&s.c);
}

static void after_an_erased_entry_the_next_leader_must_erase_first(void **state)
{
    (void)state;
    struct erasure_scene s;
    erasure_scene_open(&s);
    cluster_isolate(&s.c, s.behind->position, false);
    for (unsigned ms = 0; ms < 2000 && store_bounds(s.behind->store).last_index < s.base; ms++)
        cluster_run(&s.c, 1);
    assert_true(is_erased_at(s.behind, s.base));
    catch_up_with_next_leader(&s);
}

static void after_an_older_keyframe_the_next_leader_must_erase_first(void **state)
{
    (void)state;
    struct erasure_scene s;
    erasure_scene_open(&s);
    struct quorum *q = s.behind->q;
    const struct peer *from = &q->peers[s.leader->position];
    const struct wire offer = {
        .type = WIRE_OFFER, .stamp = horizon_stamp(s.leader->q, s.base, 0), .offer.index = s.base};
    assert_false(horizon_admits(q, from, s.leader->leads_term + 1, &offer));
    assert_true(horizon_admits(q, from, s.leader->leads_term, &offer));
    /* A keyframe beyond the horizon says nothing about the entries that its sender has before it. */
    const struct wire later = {
        .type = WIRE_OFFER, .stamp = {s.erasure, 0}, .offer.index = s.erasure};
    assert_true(horizon_admits(q, &q->peers[s.next->position], s.leader->leads_term, &later));
    catch_up_with_next_leader(&s);
}

static void a_horizon_of_another_branch_proves_no_commit(void **state)
{
    (void)state;
    struct erasure_scene s;
    erasure_scene_open(&s);
    const struct store_horizon foreign = {.index = s.erasure, .branch = 9};
    assert_int_equal(store_horizon_set(s.behind->store, foreign, NULL), 0);
    master_crash(s.behind);
    start_without_keyframes(s.behind);
    assert_true(s.behind->q->horizon < s.base);
    cluster_close(&s.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(one_leader_supplies_its_log_during_an_erasure),
        cmocka_unit_test(after_an_erased_entry_the_next_leader_must_erase_first),
        cmocka_unit_test(after_an_older_keyframe_the_next_leader_must_erase_first),
        cmocka_unit_test(a_horizon_of_another_branch_proves_no_commit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
