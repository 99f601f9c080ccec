/* Fetched records against entries that libraft appends, entries that were never committed, and
 * keyframes. */
#include "raft/snapshot/backfill_scenario.h"

#include <sys/resource.h>

static struct store *backfill_open_store(struct master *m)
{
    struct store *s;
    struct error err = {0};
    struct store_options so = {
        .dir = m->dir, .no_sync = true, .ballast_bytes = 4096, .segment_bytes = 4 * 1024 * 1024};
    if (store_open(&s, &so, &err)) fail_msg("%s", err.text);
    return s;
}

/* The other master has all entries in memory and sends them as AppendEntries: fetched records are
 * dropped. */
static void entries_appended_by_raft_replace_fetched_ones(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 51);
    struct master *behind = backfill_leave_behind(&c, 400);
    struct master *leader = cluster_leader(&c);
    struct master *other = &c.masters[3 - behind->position - leader->position];
    master_crash(other);
    c.options.trailing_entries = 10000;
    c.options.keyframe_entries = 100000;
    master_start(other);
    cluster_run(&c, 500);
    assert_ptr_equal(cluster_leader(&c), leader);
    master_start(behind);
    backfill_wait_stored(&c, behind, 3);
    master_crash(leader);
    cluster_run(&c, 5000);
    assert_ptr_equal(cluster_leader(&c), other);
    assert_int_equal(behind->q->marks[MARK_backfill_dropped], 1);
    uint64_t fetched;
    assert_int_equal(store_backfill_get(behind->store, &fetched, NULL), 0);
    assert_int_equal(fetched, 0);
    cluster_commit(&c, 3, 5000);
    master_crash(behind); /* all confirmed entries are on its disk */
    master_start(behind);
    master_start(leader);
    cluster_run(&c, 5000);
    cluster_commit(&c, 3, 5000);
    cluster_converge(&c, 10000);
    assert_int_equal(store_bounds(behind->store).first_index, 1);
    cluster_close(&c);
}

/* Entries of a term that no other master knows, behind the 11th or so. */
static void backfill_add_suffix(struct master *m, unsigned count)
{
    struct store *s = backfill_open_store(m);
    struct log_bounds bounds = store_bounds(s);
    struct error err;
    assert_int_equal(store_hard_state_set(s, bounds.last_term + 1, m->position + 1, &err), 0);
    for (unsigned i = 1; i <= count; i++) {
        struct record r = {.index = bounds.last_index + i, .term = bounds.last_term + 1};
        r.type = RAFT_COMMAND;
        r.payload = STR("never committed");
        assert_int_equal(store_append(s, &r, 1, &err), 0);
    }
    store_close(s);
}

/* The other masters commit entries in a term that is later than that of any added suffix. */
static void backfill_go_on_in_a_later_term(struct cluster *c, struct master *behind)
{
    for (unsigned i = 0; i < 3; i++) {
        if (&c->masters[i] == behind) continue;
        master_crash(&c->masters[i]);
        struct store *s = backfill_open_store(&c->masters[i]);
        assert_int_equal(store_hard_state_set(s, 20, 0, NULL), 0);
        store_close(s);
    }
    for (unsigned i = 0; i < 3; i++)
        if (&c->masters[i] != behind) master_start(&c->masters[i]);
    cluster_commit(c, 150, 30000);
}

static void a_conflicting_suffix_is_cut_at_the_point_of_agreement(void **state)
{
    (void)state;
    for (unsigned suffix = 1; suffix <= 33; suffix += 8) {
        struct cluster c;
        backfill_setup(&c, 60 + suffix);
        struct master *behind = backfill_leave_behind(&c, 1);
        backfill_go_on_in_a_later_term(&c, behind);
        backfill_add_suffix(behind, suffix);
        master_start(behind);
        uint64_t agreed = behind->q->log_last - suffix;
        backfill_wait_stored(&c, behind, 1);
        cluster_run(&c, 20);
        uint64_t fetched;
        if (behind->q->ahead) {
            assert_int_equal(store_backfill_get(behind->store, &fetched, NULL), 0);
            assert_int_equal(fetched, agreed);
            master_crash(behind); /* and libraft does not load the suffix again */
            master_start(behind);
            assert_int_equal(behind->q->log_last, agreed);
        }
        cluster_run(&c, 3000);
        assert_true(cluster_mark(&c, MARK_backfill_searched) >= 1);
        backfill_check(&c, behind);
        cluster_close(&c);
    }
}

/* The log begins behind the newest keyframe, as after an install without a backfill. */
static void backfill_forget_history(struct master *m)
{
    struct store *s = backfill_open_store(m);
    struct log_bounds bounds = store_bounds(s);
    struct keyframe *k;
    struct store_cursor *cursor;
    struct error err;
    assert_int_equal(keyframe_open(s, UINT64_MAX, &k, &err), 0);
    const struct keyframe_meta *meta = keyframe_meta(k);
    struct record tail[64], r;
    size_t n = 0;
    if (meta->index < bounds.last_index) {
        assert_int_equal(store_cursor_open(s, meta->index + 1, &cursor, &err), 0);
        while (n < 64 && store_cursor_next(cursor, &r, &err) == 0) {
            tail[n] = r;
            tail[n++].payload.p = mem_copy(r.payload.p, r.payload.n + 1);
        }
        store_cursor_close(cursor);
    }
    assert_int_equal(store_reset(s, meta->index, meta->term, &meta->chain, &err), 0);
    assert_int_equal(store_append(s, tail, n, &err), 0);
    assert_int_equal(store_bounds(s).last_index, bounds.last_index);
    for (size_t i = 0; i < n; i++) mem_free((char *)tail[i].payload.p);
    keyframe_close(k);
    store_close(s);
}

static void without_the_leaders_history_the_keyframe_replaces_the_log(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 70);
    struct master *behind = backfill_leave_behind(&c, 130);
    for (unsigned i = 0; i < 3; i++) {
        master_crash(&c.masters[i]);
        if (&c.masters[i] != behind) backfill_forget_history(&c.masters[i]);
    }
    for (unsigned i = 0; i < 3; i++) master_start(&c.masters[i]);
    cluster_run(&c, 6000);
    cluster_commit(&c, 5, 5000);
    cluster_converge(&c, 10000);
    assert_int_equal(cluster_mark(&c, MARK_backfill_without), 1);
    assert_int_equal(cluster_mark(&c, MARK_install_reset), 1);
    assert_true(store_bounds(behind->store).first_index > 100);
    master_crash(behind);
    master_start(behind);
    cluster_commit(&c, 5, 5000);
    cluster_converge(&c, 10000);
    cluster_close(&c);
}

/* The logs of the other masters begin behind their oldest keyframe, as after a drop of --keep-past.
 * Returns the first entry of the leader's log. */
static uint64_t backfill_drop_beginnings(struct cluster *c, struct master *behind)
{
    for (unsigned i = 0; i < 3; i++) master_crash(&c->masters[i]);
    for (unsigned i = 0; i < 3; i++) {
        if (&c->masters[i] == behind) continue;
        struct store *s = backfill_open_store(&c->masters[i]);
        uint64_t *revisions; /* which are the indexes, in these tests */
        size_t count;
        assert_int_equal(keyframe_list(s, &revisions, &count, NULL), 0);
        assert_true(count >= 2);
        assert_int_equal(store_roll(s, NULL), 0);
        assert_int_equal(store_drop_before(s, revisions[0] + 1, NULL), 0);
        mem_free(revisions);
        store_close(s);
        master_start(&c->masters[i]);
    }
    return store_bounds(cluster_elect(c, 10000)->store).first_index;
}

static void backfill_check_beginning(struct cluster *c, struct master *behind, uint64_t first)
{
    cluster_run(c, 6000);
    cluster_commit(c, 5, 5000);
    cluster_converge(c, 10000);
    assert_int_equal(store_bounds(behind->store).first_index, first);
}

/* The follower knows of no committed entry, so its search begins among the dropped ones. */
static void a_search_among_dropped_entries_finds_the_agreement_behind_them(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 71);
    cluster_commit(&c, 50, 30000);
    struct master *behind = backfill_leave_behind(&c, 1);
    backfill_go_on_in_a_later_term(&c, behind);
    struct store *s = backfill_open_store(behind);
    uint64_t agreed = store_bounds(s).last_index;
    assert_int_equal(keyframe_drop_before(s, UINT64_MAX, NULL), 0);
    store_committed_set(s, 1);
    store_close(s);
    backfill_add_suffix(behind, 3);
    assert_in_range(backfill_drop_beginnings(&c, behind), agreed / 2 + 5, agreed);
    master_start(behind);
    backfill_check_beginning(&c, behind, 1);
    assert_true(cluster_mark(&c, MARK_backfill_searched) >= 1);
    cluster_close(&c);
}

static void logs_that_agree_only_in_dropped_entries_go_on_from_the_base(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 72);
    struct master *behind = backfill_leave_behind(&c, 1);
    backfill_go_on_in_a_later_term(&c, behind);
    backfill_add_suffix(behind, 60);
    uint64_t first = backfill_drop_beginnings(&c, behind);
    master_start(behind);
    backfill_check_beginning(&c, behind, first);
    assert_true(cluster_mark(&c, MARK_backfill_searched) >= 1);
    cluster_close(&c);
}

/* Runs with one free file descriptor: enough to find the base keyframe, but not to open it. */
static void backfill_run_short_of_files(struct cluster *c, uint64_t ms)
{
    struct rlimit before;
    assert_int_equal(getrlimit(RLIMIT_NOFILE, &before), 0);
    int lowest_free = dup(STDERR_FILENO);
    assert_int_equal(close(lowest_free), 0);
    const struct rlimit low = {(rlim_t)lowest_free + 1, before.rlim_max};
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &low), 0);
    cluster_run(c, ms);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &before), 0);
}

static void a_base_that_cannot_be_opened_is_awaited_for_a_limited_time(void **state)
{
    (void)state;
    for (unsigned lasting = 0; lasting <= 1; lasting++) {
        struct cluster c;
        backfill_setup(&c, 73);
        struct master *behind = backfill_leave_behind(&c, 150);
        uint64_t first = backfill_drop_beginnings(&c, behind);
        master_start(behind);
        for (unsigned ms = 0; ms < 10000 && !behind->q->target; ms++) cluster_run(&c, 1);
        assert_non_null(behind->q->target);
        backfill_run_short_of_files(&c, lasting ? 7000 : 1500);
        assert_int_equal(cluster_mark(&c, MARK_install_base), 0);
        assert_int_equal(cluster_mark(&c, MARK_backfill_without) > 0, lasting);
        if (!lasting) backfill_check_beginning(&c, behind, first);
        cluster_close(&c);
    }
}

/* Copies the newest keyframe of one master to another, as if it had been received. */
static void backfill_give_keyframe(struct master *from, struct master *to)
{
    struct store *s = backfill_open_store(to);
    struct keyframe *k;
    struct keyframe_incoming *in;
    struct keyframe_meta meta;
    struct error err;
    static char bytes[CHUNK_BYTES];
    uint64_t size;
    size_t n;
    assert_int_equal(keyframe_open(from->store, UINT64_MAX, &k, &err), 0);
    assert_int_equal(keyframe_file_size(k, &size, &err), 0);
    assert_int_equal(keyframe_receive(s, size, &in, &err), 0);
    for (uint64_t at = 0; at < size; at += n) {
        assert_int_equal(keyframe_file_read(k, at, bytes, sizeof bytes, &n, &err), 0);
        assert_int_equal(keyframe_receive_write(in, at, bytes, n, &err), 0);
    }
    assert_int_equal(keyframe_receive_finish(in, &meta, &err), 0);
    keyframe_close(k);
    store_close(s);
}

static void a_keyframe_beyond_the_log_waits_until_the_log_is_complete(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 80);
    struct master *behind = backfill_leave_behind(&c, 150);
    backfill_give_keyframe(cluster_leader(&c), behind);
    master_start(behind);
    assert_int_equal(behind->q->marks[MARK_keyframe_passed_over], 1);
    assert_int_equal(behind->restores, 0);
    cluster_run(&c, 3000);
    backfill_check(&c, behind);
    cluster_close(&c);
}

static void a_log_without_its_beginning_goes_on_behind_the_keyframe(void **state)
{
    (void)state;
    struct cluster c;
    backfill_setup(&c, 81);
    struct master *behind = backfill_leave_behind(&c, 150);
    struct store *s = backfill_open_store(behind);
    struct digest chain;
    uint64_t term;
    struct error err;
    assert_int_equal(store_chain_at(s, 5, &chain, &err), 0);
    assert_int_equal(store_term_at(s, 5, &term, &err), 0);
    assert_int_equal(store_reset(s, 5, term, &chain, &err), 0); /* and no keyframe of index 5 */
    store_close(s);
    backfill_give_keyframe(cluster_leader(&c), behind);
    master_start(behind);
    assert_int_equal(behind->q->marks[MARK_keyframe_ahead_of_log], 1);
    assert_int_equal(behind->restores, 1);
    cluster_commit(&c, 5, 5000);
    cluster_converge(&c, 10000);
    cluster_close(&c);
}

int main(void)
{
    trace_level = TRACE_ERROR + 1;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_appended_by_raft_replace_fetched_ones),
        cmocka_unit_test(a_conflicting_suffix_is_cut_at_the_point_of_agreement),
        cmocka_unit_test(without_the_leaders_history_the_keyframe_replaces_the_log),
        cmocka_unit_test(a_search_among_dropped_entries_finds_the_agreement_behind_them),
        cmocka_unit_test(logs_that_agree_only_in_dropped_entries_go_on_from_the_base),
        cmocka_unit_test(a_base_that_cannot_be_opened_is_awaited_for_a_limited_time),
        cmocka_unit_test(a_keyframe_beyond_the_log_waits_until_the_log_is_complete),
        cmocka_unit_test(a_log_without_its_beginning_goes_on_behind_the_keyframe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
