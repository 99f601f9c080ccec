/* A master cannot carry out an erasure, and its only source has erased the entries and may have dropped them. */
#include "history/leader_log.h"

#include "history/repair/repair.h"

enum { ERASURE = 4, BASE_REVISION = 3, BASE_INDEX = 4 };
enum transfer { TRANSFER_WORKS, TRANSFER_BREAKS, TRANSFER_FINDS_NOTHING };

static void write_history(struct leader_log *l)
{
    l->t->options.repairs = true;
    scratch_reopen(l->t);
    leader_change(l, 3);
    leader_decide_erasure(l, (struct erasure_plan){0});
    leader_decide_drop(l, "1s");
}

static struct leader_log *source_open(bool drops)
{
    struct leader_log *l;
    assert_int_equal(leader_setup((void **)&l), 0);
    write_history(l);
    leader_finish_erasures(l);
    if (drops) assert_ok(l->t, leader_apply_drop(l));
    return l;
}

/* The repair has changed which files are open, so only the repaired master's teardown can count them. */
static void source_close(struct leader_log *source)
{
    scratch_close(source->t);
    source->descriptors = open_descriptor_count();
    leader_teardown((void **)&source);
}

/* Returns how often the source was asked for a keyframe. */
static unsigned run_repair(struct repair *r, struct leader_log *source, enum transfer transfer,
                           uint64_t now_ms)
{
    const struct repair_situation situation = {.now_ms = now_ms,
                                               .sources[0] = {SOURCE_MEMBER, "m2"},
                                               .source_count = 1,
                                               .voters = 2,
                                               .last_erasure = ERASURE,
                                               .has_drop = true,
                                               .erasure_is_stuck = true};
    struct copy_server server = {0};
    unsigned asked = 0, position;
    repair_begin(r, &situation);
    for (enum repair_step step; (step = repair_run(r)) != REPAIR_DONE;) {
        buf_auto struct buf answer = BUF_INIT;
        if (step == REPAIR_ROLL) repair_roll(r);
        if (step != REPAIR_ASK) continue;
        struct copy_request q = *repair_request(r, &position);
        const bool is_transfer = q.subject == COPY_KEYFRAME;
        asked += is_transfer;
        if (is_transfer && transfer == TRANSFER_FINDS_NOTHING) q.first = q.last = BASE_INDEX + 1;
        copy_serve(&server, source->t->store, &(struct copy_status){.last_erasure = ERASURE}, &q,
                   &answer);
        repair_answer(r, &answer,
                      is_transfer && transfer == TRANSFER_BREAKS ? "no connection" : NULL);
    }
    copy_server_clear(&server);
    return asked;
}

static void expect_no_loss(struct leader_log *l, const struct repair *r)
{
    struct repair_record record;
    struct log_holes holes;
    size_t count;
    mem_auto struct store_damage *notes = store_list_damage(l->t->store, &count);
    for (size_t i = 0; i < count; i++) assert_false(notes[i].is_lost || notes[i].is_confirmed);
    repair_record_load(l->t->store, &record);
    store_holes_get(l->t->store, &holes);
    assert_int_equal(record.gap.first_index, 0);
    assert_int_equal(record.incident_ms[0], 0);
    assert_int_equal(holes.count, 0);
    assert_false(repair_outcome(r)->has_gap);
    assert_ok(l->t, store_check_gap(l->t->store, &l->t->err));
}

static void expect_adopted(struct leader_log *l)
{
    struct keyframe_place base;
    assert_int_equal(store_bounds(l->t->store).first_index, BASE_INDEX + 1);
    assert_ok(l->t, keyframe_find_base(l->t->store, &base, &l->t->err));
    assert_int_equal(base.revision, BASE_REVISION);
    assert_false(leader_stores(l, "<value 1>"));
    leader_finish_erasures(l);
    assert_ok(l->t, leader_apply_drop(l));
    leader_expect_replay(l, BASE_REVISION);
}

static void entries_that_the_source_still_has_are_copied_in_erased_form(void **state)
{
    struct leader_log *l = *state, *source = source_open(false);
    write_history(l);
    struct repair *r = repair_new(l->t->store);
    assert_true(leader_stores(l, "<value 1>"));
    assert_int_equal(run_repair(r, source, TRANSFER_WORKS, 1), 0);
    assert_false(leader_stores(l, "<value 1>"));
    leader_expect_replay(l, 0);
    expect_no_loss(l, r);
    repair_free(r);
    source_close(source);
}

static void the_base_of_a_source_that_has_dropped_the_entries_is_adopted(void **state)
{
    struct leader_log *l = *state, *source = source_open(true);
    write_history(l);
    struct repair *r = repair_new(l->t->store);
    run_repair(r, source, TRANSFER_WORKS, 1);
    expect_adopted(l);
    assert_true(repair_outcome(r)->has_moved_beginning);
    expect_no_loss(l, r);
    repair_free(r);
    source_close(source);
}

static void a_failed_transfer_is_no_lost_history_and_is_tried_again(void **state)
{
    enum { MINUTE_MS = 60 * 1000 };
    struct leader_log *l = *state, *source = source_open(true);
    for (enum transfer how = TRANSFER_BREAKS; how <= TRANSFER_FINDS_NOTHING; how++) {
        leader_reset(l);
        write_history(l);
        struct repair *r = repair_new(l->t->store);
        uint64_t now_ms = 0;
        unsigned asked = 0;
        for (unsigned i = 0; i < 8; i++) {
            asked += run_repair(r, source, how, now_ms += MINUTE_MS);
            expect_no_loss(l, r);
        }
        assert_in_range(asked, 4, 8);
        leader_expect_replay(l, 0);
        for (unsigned i = 0; i < 2; i++) run_repair(r, source, TRANSFER_WORKS, now_ms += MINUTE_MS);
        expect_adopted(l);
        repair_free(r);
    }
    source_close(source);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(entries_that_the_source_still_has_are_copied_in_erased_form),
        leader_story(the_base_of_a_source_that_has_dropped_the_entries_is_adopted),
        leader_story(a_failed_transfer_is_no_lost_history_and_is_tried_again),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
