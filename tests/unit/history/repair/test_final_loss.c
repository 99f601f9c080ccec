/* Replays, erases, drops and restores random histories in which some entries are lost for good. */
#include "history/leader_log.h"

#include "history/backup/single/restore.h"
#include "history/repair/accepted_loss.h"
#include "history/repair/loss.h"
#include "history/repair/loss_effect.h"
#include "store/small_files.h"
#include "store/state/ages.h"

enum { OBJECTS = 3, REVISIONS = 40, ROUNDS = 40 };
static const char *const names[OBJECTS] = {"a", "b", "c"};
static uint64_t seed;

/* Revision n is in entry n + 1, and gives one object the value "<value n>" or removes it. */
struct history {
    size_t padding;
    unsigned object[REVISIONS + 1];
    uint64_t version[REVISIONS + 1][OBJECTS]; /* The revision of each object, or 0. */
    uint64_t first_lost, last_lost, keyframe;
    bool is_affected[OBJECTS];
};

static void write_revision(struct leader_log *l, struct history *h, uint64_t revision)
{
    const unsigned k = h->object[revision] = dice(&seed, OBJECTS);
    const char *path = leader_text(l, "shop/%s", names[k]);
    memcpy(h->version[revision], h->version[revision - 1], sizeof h->version[0]);
    l->user = leader_text(l, "(user %" PRIu64 ")", revision);
    h->version[revision][k] = h->version[revision][k] && !dice(&seed, 5) ? 0 : revision;
    if (h->version[revision][k])
        leader_put(l, kind_configmap, path, leader_text(l, "<value %" PRIu64 ">", revision),
                   h->padding);
    else
        leader_remove(l, kind_configmap, path);
    h->is_affected[k] |= revision >= h->first_lost && revision <= h->last_lost;
}

static void give_up(struct leader_log *l, const struct log_range *holes, size_t count)
{
    const struct log_patch patch = {.scope = {1, REVISIONS + 1},
                                    .generation = store_generation(l->t->store)};
    loss_keep_names(l->t->store, holes, count);
    assert_ok(l->t, store_patch(l->t->store, &patch, &l->t->err));
    assert_ok(l->t, store_holes_set(l->t->store, patch.scope, holes, count, true, &l->t->err));
    assert_true(loss_investigate(l->t->store, holes, count));
}

static struct history write_history(struct leader_log *l)
{
    struct history h = {.padding = dice(&seed, 2) * 2000, .first_lost = 3 + dice(&seed, 10)};
    h.last_lost = h.first_lost + (dice(&seed, 6) ? dice(&seed, 2) : 18);
    h.keyframe = h.last_lost + dice(&seed, 6);
    leader_reset(l);
    for (uint64_t revision = 1; revision <= REVISIONS; revision++) {
        write_revision(l, &h, revision);
        if (revision == h.keyframe) leader_keyframe(l);
    }
    leader_roll(l);
    for (uint64_t revision = h.first_lost; revision <= h.last_lost; revision++)
        leader_damage(l, "log", 1, leader_text(l, "(user %" PRIu64 ")", revision));
    give_up(l, &(struct log_range){h.first_lost + 1, h.last_lost + 1}, 1);
    return h;
}

static uint64_t version_in(struct world *w, unsigned k)
{
    const struct object *o = world_get(w, kind_configmap, istr_of("shop"), str_of(names[k]));
    return o ? o->revision : 0;
}

static void check_states(struct leader_log *l, const struct history *h, struct store *s)
{
    for (uint64_t revision = 1; revision <= REVISIONS; revision++) {
        struct replay *r;
        struct loss_effect effect;
        assert_ok(l->t, replay_open(&r, s, revision, &l->t->err));
        replay_accept_loss(r);
        assert_ok(l->t, replay_to(r, revision, &l->t->err));
        assert_int_equal(replay_world(r)->revision, revision);
        assert_int_equal(replay_lost(r).last != 0,
                         revision >= h->first_lost && revision < h->keyframe);
        loss_effect_find(&effect, s, replay_lost(r));
        for (unsigned k = 0; k < OBJECTS; k++) {
            buf_auto struct buf warning = BUF_INIT;
            const struct state_scope scope =
                state_scope_of("configmaps", STR("shop"), str_of(names[k]));
            loss_effect_put_warning(&effect, &scope, &warning);
            if (!warning.len || !h->is_affected[k])
                assert_int_equal(version_in(replay_world(r), k), h->version[revision][k]);
        }
        loss_effect_free(&effect);
        replay_close(r);
    }
}

static void every_state_is_right_or_says_that_it_may_not_be(void **state)
{
    struct leader_log *l = *state;
    for (int round = 0; round < scratch_trials(ROUNDS); round++) {
        const struct history h = write_history(l);
        check_states(l, &h, l->t->store);
    }
}

static void a_search_by_time_notices_the_loss_and_passes_it(void **state)
{
    struct leader_log *l = *state;
    for (int round = 0; round < scratch_trials(ROUNDS) / 4; round++) {
        const struct history h = write_history(l);
        const int64_t lost_ms = (int64_t)h.last_lost * 1000;
        uint64_t revision;
        int64_t paused_ms;
        assert_ok(l->t, replay_revision_at(l->t->store, lost_ms, &revision, &l->t->err));
        assert_in_range(revision, h.first_lost, h.last_lost);
        assert_ok(l->t, store_find_pauses(l->t->store, lost_ms + 60000, &paused_ms, &l->t->err));
    }
}

static void a_name_that_the_damage_has_changed_is_not_believed(void **state)
{
    struct leader_log *l = *state;
    const struct log_range hole = {3, 3};
    buf_auto struct buf warning = BUF_INIT;
    struct loss_effect effect;
    leader_put(l, kind_configmap, "shop/victim", "<first>", 0);
    leader_roll(l);
    leader_put(l, kind_configmap, "shop/victim", "<second>", 0);
    leader_put(l, kind_configmap, "shop/other", "<third>", 0);
    leader_roll(l);
    leader_damage(l, "log", 3, "victim");
    loss_keep_names(l->t->store, &hole, 1);
    const struct log_patch patch = {.scope = {3, 4}, .generation = store_generation(l->t->store)};
    assert_ok(l->t, store_patch(l->t->store, &patch, &l->t->err));
    assert_ok(l->t, store_holes_set(l->t->store, patch.scope, &hole, 1, true, &l->t->err));
    loss_effect_find(&effect, l->t->store, hole);
    const struct state_scope scope = state_scope_of("configmaps", STR("shop"), STR("victim"));
    loss_effect_put_warning(&effect, &scope, &warning);
    loss_effect_free(&effect);
    assert_true(warning.len);
}

static void a_size_limit_passes_two_holes_in_a_row(void **state)
{
    struct leader_log *l = *state;
    const struct log_range holes[] = {{11, 11}, {12, 12}};
    struct history h = {0};
    for (uint64_t revision = 1; revision <= REVISIONS; revision++) {
        write_revision(l, &h, revision);
        if (revision == 20) leader_keyframe(l);
    }
    leader_roll(l);
    leader_damage(l, "log", 1, "(user 10)");
    leader_damage(l, "log", 1, "(user 11)");
    give_up(l, holes, COUNT_OF(holes));
    for (unsigned percent = 10; percent < 100; percent += 3) {
        struct keep_policy policy = parsed_policy("1Gi");
        doc_auto struct doc *body = NULL;
        struct past_drop drop = {0};
        policy.bytes = store_log_bytes(l->t->store) * percent / 100;
        const struct retention_input in = {.store = l->t->store,
                                           .policy = &policy,
                                           .last = &l->drop,
                                           .now_ms = l->time_ms,
                                           .committed = l->world->index};
        assert_ok(l->t, drop_plan(&in, &body, &l->t->err));
        assert_true(!body || past_drop_read(doc_root(body), &drop));
        assert_true(drop.revision < 10 || drop.revision >= 20);
    }
}

static void an_erasure_removes_every_old_value_and_no_other(void **state)
{
    struct leader_log *l = *state;
    unsigned erased_affected = 0;
    for (int round = 0; round < scratch_trials(ROUNDS); round++) {
        const struct history h = write_history(l);
        const unsigned k = dice(&seed, OBJECTS);
        const struct erasure_plan plan = {
            .kind = kind_configmap, .ns = STR("shop"), .name = str_of(names[k])};
        erasure_plan_auto struct erasure_plan tried = plan;
        if (leader_plan(l, &tried)) {
            assert_true(strstr(tried.err.text, "no old values") ||
                        (h.padding && h.is_affected[k] &&
                         strstr(tried.err.text, "differences from one that is lost")));
            continue;
        }
        erased_affected += h.is_affected[k] && h.padding;
        leader_erase(l, plan);
        leader_expect_replay(l, h.keyframe);
        for (uint64_t revision = 1; !h.padding && revision <= REVISIONS; revision++) {
            const bool is_old = h.object[revision] == k && revision != h.version[REVISIONS][k];
            if (is_old || h.version[REVISIONS][h.object[revision]] == revision)
                assert_int_equal(leader_stores(l, leader_text(l, "<value %" PRIu64 ">", revision)),
                                 !is_old);
        }
    }
    assert_true(erased_affected);
}

static void retention_passes_the_loss_without_dropping_young_history(void **state)
{
    struct leader_log *l = *state;
    for (int round = 0; round < scratch_trials(ROUNDS); round++) {
        const struct history h = write_history(l);
        const char *policy = dice(&seed, 2) ? "45s" : "45s,configmaps=1h";
        /* The revision n is 45 s old at second n + 45. */
        for (uint64_t due = 1; store_lost_until(l->t->store); due += 1 + dice(&seed, 4)) {
            const struct retention_input at = {.now_ms = (int64_t)(due + 45) * 1000};
            struct past_drop drop;
            assert_true(due < h.keyframe + 16);
            assert_ok(l->t, leader_plan_drop(l, policy, at, &drop));
            if (!drop.revision) continue;
            assert_true(drop.revision <= due);
            assert_true(drop.revision < h.first_lost || drop.revision >= h.keyframe);
            l->drop = drop;
            leader_record_drop(l, &drop);
            assert_ok(l->t, leader_apply_drop(l));
            leader_expect_replay(l, drop.revision > h.keyframe ? drop.revision : h.keyframe);
        }
        assert_ok(l->t, drop_check(l->t->store, leader_note, l, &l->t->err));
    }
}

static void a_size_limit_drops_up_to_the_next_keyframe(void **state)
{
    struct leader_log *l = *state;
    for (int round = 0; round < scratch_trials(ROUNDS); round++) {
        const struct history h = write_history(l);
        struct keep_policy policy = parsed_policy("1Gi");
        doc_auto struct doc *body = NULL;
        policy.bytes = store_log_bytes(l->t->store) * (10 + dice(&seed, 89)) / 100;
        const struct retention_input in = {.store = l->t->store,
                                           .policy = &policy,
                                           .last = &l->drop,
                                           .now_ms = l->time_ms,
                                           .committed = l->world->index};
        assert_ok(l->t, drop_plan(&in, &body, &l->t->err));
        if (!body) continue;
        assert_true(past_drop_read(doc_root(body), &l->drop));
        assert_true(l->drop.revision < h.first_lost || l->drop.revision >= h.keyframe);
        leader_record_drop(l, &l->drop);
        assert_ok(l->t, leader_apply_drop(l));
    }
}

static void back_up(struct leader_log *l, const char *to)
{
    struct backup_reader *reader;
    struct backup_writer *writer;
    struct backup_info info = leader_info(l);
    buf_auto struct buf frame = BUF_INIT;
    assert_ok(l->t, backup_reader_open_with_holes(&reader, l->t->store, &info, 0, &l->t->err));
    assert_ok(l->t, backup_writer_open(&writer, to, &l->t->err));
    if (dice(&seed, 2)) backup_reader_compress(reader);
    for (; !backup_reader_next(reader, &frame, &l->t->err); buf_clear(&frame))
        assert_ok(l->t, backup_writer_write(writer, frame.data, frame.len, &l->t->err));
    backup_reader_close(reader);
    assert_ok(l->t, backup_writer_finish(writer, &info, &l->t->err));
}

static void a_restored_backup_has_the_history_on_both_sides_of_the_loss(void **state)
{
    struct leader_log *l = *state;
    for (int round = 0; round < scratch_trials(ROUNDS) / 4; round++) {
        const struct history h = write_history(l);
        const struct restore_options options = {
            .into = leader_path(l, "restored"), .now_ms = NOW_MS, .alone = true};
        struct backup_source source;
        struct restore_result result;
        struct store *s;
        back_up(l, leader_path(l, "copy"));
        assert_ok(l->t, (round % 2 ? backup_source_take(&source, leader_path(l, "copy"), &l->t->err)
                                   : backup_source_open(&source, leader_path(l, "copy"), NULL,
                                                        &l->t->err)));
        assert_ok(l->t, restore_masters(&source, &options, &result, &l->t->err));
        backup_source_close(&source);
        const struct store_options opening = {
            .dir = leader_path(l, "restored/m4"), .read_only = true, .no_fork = true};
        assert_ok(l->t, store_open(&s, &opening, &l->t->err));
        assert_int_equal(store_lost_end(s, h.first_lost + 1), h.last_lost + 1);
        check_states(l, &h, s);
        store_close(s);
    }
}

static void a_deleted_record_of_repairs_is_not_written_again(void **state)
{
    struct leader_log *l = *state;
    struct repair_record record;
    repair_record_load(l->t->store, &record);
    assert_ok(l->t, repair_record_save(l->t->store, &record, &l->t->err));
    assert_int_equal(unlink(leader_path(l, "repairs")), 0);
    assert_ok(l->t, store_restore_files(l->t->store, &l->t->err));
    assert_int_equal(leader_count_files(l, "repairs"), 0);
}

static void ids_are_found_in_the_lines_of_a_status(void **state)
{
    struct str rest = STR("m1: default/lost-end-1-2, lost-end-3, lost-end-4-x. Run 'logship repair "
                          "accept-loss lost-entries-5-6 lost-history-1-9'");
    struct loss_id id;
    (void)state;
    assert_true(loss_id_next(&rest, &id));
    assert_string_equal(id.text, loss_id_of(LOSS_OF_ENTRIES, (struct log_range){5, 6}).text);
    assert_true(loss_id_next(&rest, &id));
    assert_string_equal(id.text, "lost-history-1-9");
    assert_false(loss_id_next(&rest, &id));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(every_state_is_right_or_says_that_it_may_not_be),
        leader_story(a_search_by_time_notices_the_loss_and_passes_it),
        leader_story(a_name_that_the_damage_has_changed_is_not_believed),
        leader_story(a_size_limit_passes_two_holes_in_a_row),
        leader_story(an_erasure_removes_every_old_value_and_no_other),
        leader_story(retention_passes_the_loss_without_dropping_young_history),
        leader_story(a_size_limit_drops_up_to_the_next_keyframe),
        leader_story(a_restored_backup_has_the_history_on_both_sides_of_the_loss),
        leader_story(a_deleted_record_of_repairs_is_not_written_again),
        cmocka_unit_test(ids_are_found_in_the_lines_of_a_status),
    };
    seed = scratch_seed();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
