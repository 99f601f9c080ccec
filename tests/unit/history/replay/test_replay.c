/* How far a replay goes when the committed index in the store lags behind. */
#include "history/replay/small_log.h"

#include "history/replay/catch_up.h"
#include "history/replay/replay.h"

static void a_replay_stops_at_what_it_knows_to_be_committed(void **state)
{
    struct scratch *t = *state;
    struct replay *r;
    write_log(t, 5);
    store_committed_set(t->store, 2);
    assert_ok(t, replay_open(&r, t->store, 0, &t->err));
    assert_int_equal(replay_to(r, 5, &t->err), E_NOTFOUND);
    assert_int_equal(replay_world(r)->revision, 2);
    replay_close(r);
}

static void a_replay_goes_on_to_the_index_that_the_caller_knows_to_be_committed(void **state)
{
    struct scratch *t = *state;
    struct replay *r;
    write_log(t, 5);
    store_committed_set(t->store, 2);
    assert_ok(t, replay_open(&r, t->store, 0, &t->err));
    replay_trust(r, 4);
    replay_trust(r, 3); /* a lower index changes nothing */
    assert_ok(t, replay_to(r, 4, &t->err));
    assert_int_equal(replay_to(r, 5, &t->err), E_NOTFOUND);
    assert_int_equal(replay_world(r)->revision, 4);
    replay_close(r);
}

/* More entries than are read ahead, and each of the two goes on where the other one would have. */
static void a_replay_in_long_steps_agrees_with_one_in_single_steps(void **state)
{
    enum { ENTRIES = 1300, STOP = 500 };
    struct scratch *t = *state;
    struct replay *long_steps, *single_steps;
    t->options.no_sync = true;
    write_log(t, ENTRIES);
    store_committed_set(t->store, ENTRIES);
    assert_ok(t, replay_open(&long_steps, t->store, 0, &t->err));
    assert_ok(t, replay_open(&single_steps, t->store, 0, &t->err));
    for (unsigned at = STOP; at <= ENTRIES; at += ENTRIES - STOP) {
        assert_ok(t, replay_to(long_steps, at, &t->err));
        while (replay_world(single_steps)->revision < at)
            assert_ok(t, replay_step(single_steps, 0, &t->err));
        struct world *a = replay_world(long_steps), *b = replay_world(single_steps);
        assert_int_equal(a->revision, at);
        assert_true(digest_equal(&a->digest, &b->digest));
        if (at < ENTRIES) assert_ok(t, replay_step(long_steps, 0, &t->err));
    }
    assert_int_equal(replay_step(long_steps, 0, &t->err), E_NOTFOUND);
    assert_int_equal(replay_to(long_steps, ENTRIES + 1, &t->err), E_NOTFOUND);
    assert_int_equal(world_count(replay_world(long_steps), kind_configmap), ENTRIES);
    replay_close(long_steps);
    replay_close(single_steps);
}

/* Most entries are needless, so the second reading leaps over them. */
static void a_replay_to_the_end_agrees_with_one_of_all_events(void **state)
{
    enum { MADE = 300 };
    struct scratch *t = *state;
    struct replay *quick, *whole;
    t->options.no_sync = true;
    write_log(t, MADE);
    uint64_t last = MADE;
    for (unsigned i = 1; i <= MADE; i++)
        if (i % 50 && i % 47) append_change(t, ++last, EVENT_REMOVED, i);
    store_committed_set(t->store, last - 1);
    assert_ok(t, replay_open(&quick, t->store, 0, &t->err));
    assert_ok(t, replay_open(&whole, t->store, 0, &t->err));
    assert_ok(t, replay_to_end(quick, &t->err));
    assert_int_equal(replay_to(whole, last, &t->err), E_NOTFOUND);
    struct world *a = replay_world(quick), *b = replay_world(whole);
    assert_true(a->revision == last - 1 && a->index == b->index && a->time_ms == b->time_ms);
    assert_true(digest_equal(&a->digest, &b->digest));
    assert_int_equal(world_count(a, kind_configmap), 13);
    replay_close(quick);
    replay_close(whole);
}

static int add_record(void *ctx, struct str record, struct error *err)
{
    (void)err;
    buf_append(ctx, record.p, record.n);
    return 0;
}

static unsigned restores;

static void count_restore(struct subscriber *s)
{
    (void)s;
    restores++;
}

static void assert_adopted_is_as_loaded(struct world *folded, struct world *loaded)
{
    struct subscriber sub = {.name = "test", .restored = count_restore};
    struct world *both[] = {world_new("another"), loaded};
    struct buf records[2] = {BUF_INIT, BUF_INIT};
    world_subscribe(both[0], &sub);
    restores = 0;
    world_adopt(both[0], folded);
    assert_int_equal(restores, 1);
    assert_true(both[0]->index == loaded->index && both[0]->revision == loaded->revision &&
                both[0]->time_ms == loaded->time_ms &&
                digest_equal(&both[0]->digest, &loaded->digest));
    struct actor *a = world_first(both[0], kind_configmap, NULL);
    assert_ptr_equal(world_by_uid(both[0], &a->uid), a);
    for (int i = 0; i < 2; i++) {
        struct world_image *image = world_image_take(both[i]);
        assert_int_equal(world_image_write(image, add_record, &records[i], NULL), 0);
        world_image_free(image);
    }
    assert_true(str_eq(buf_str(&records[0]), buf_str(&records[1])));
    for (int i = 0; i < 2; i++) buf_free(&records[i]);
    world_free(both[0]);
}

static void a_start_far_behind_its_keyframes_writes_one_at_the_last_committed_entry(void **state)
{
    struct scratch *t = *state;
    struct keyframe *k;
    struct digest chain;
    struct world *folded;
    mem_auto char *path = mem_printf("%s/keyframes/%020d.mdb", t->dir, 90);
    t->options.no_sync = true;
    write_log(t, 100);
    store_committed_set(t->store, 90);
    assert_ok(t, keyframe_catch_up(t->store, 91, &folded, &t->err));
    assert_int_equal(scratch_count(t, "keyframes", ".mdb"), 0);
    for (int damaged = 0; damaged < 2; damaged++) {
        if (damaged) scratch_flip(path, scratch_size(path) / 2, 0x10);
        assert_ok(t, keyframe_catch_up(t->store, 50, &folded, &t->err));
        assert_ok(t, keyframe_open(t->store, UINT64_MAX, &k, &t->err));
        assert_ok(t, store_chain_at(t->store, 90, &chain, &t->err));
        assert_true(keyframe_meta(k)->index == 90 &&
                    digest_equal(&keyframe_meta(k)->chain, &chain));
        struct world *w = world_new("");
        assert_ok(t, replay_load_keyframe(w, k, &t->err));
        assert_int_equal(world_count(w, kind_configmap), 90);
        assert_adopted_is_as_loaded(folded, w);
        world_free(w);
        keyframe_close(k);
    }
    store_committed_set(t->store, 100); /* the state is large beside ten events */
    assert_ok(t, keyframe_catch_up(t->store, 5, &folded, &t->err));
    assert_null(folded);
    assert_int_equal(scratch_count(t, "keyframes", ".mdb"), 1);
}

struct spoiler {
    struct keyframe_writer *writer;
    size_t count, at;
    struct str instead; /* of record number `at` */
};

static int add_spoiled(void *ctx, struct str record, struct error *err)
{
    struct spoiler *s = ctx;
    return keyframe_add(s->writer, ++s->count == s->at ? s->instead : record, err);
}

/* Writes a keyframe of `w` whose checksums are right, and loads it. */
static int load_spoiled(struct scratch *t, struct world *w, size_t at, struct str instead)
{
    struct keyframe_meta meta = {.revision = w->revision, .index = w->index, .state = w->digest};
    struct spoiler s = {.at = at, .instead = instead};
    struct world_image *image = world_image_take(w);
    struct keyframe *k;
    assert_ok(t, keyframe_create(t->store, &meta, &s.writer, &t->err));
    assert_ok(t, world_image_write(image, add_spoiled, &s, &t->err));
    assert_ok(t, keyframe_finish(s.writer, &t->err));
    world_image_free(image);
    assert_ok(t, keyframe_open(t->store, UINT64_MAX, &k, &t->err));
    struct world *loaded = world_new("");
    int rc = replay_load_keyframe(loaded, k, &t->err);
    if (!rc) assert_int_equal(world_count(loaded, kind_configmap), world_count(w, kind_configmap));
    world_free(loaded);
    keyframe_close(k);
    return rc;
}

static void a_keyframe_that_two_threads_load_is_checked_in_every_part(void **state)
{
    enum { OBJECTS = 5000 };
    const struct {
        struct str record;
        const char *said;
    } wrong[] = {{STR("\x92\xa1"
                      "d\xc4\x01\x01"),
                  "a document of the snapshot is damaged"},
                 {STR("\x92\xa1o\xc4\x01\x90"), "object has damaged fields"},
                 {STR(""), "a record of an unknown type"}};
    struct scratch *t = *state;
    struct replay *r;
    t->options.no_sync = true;
    write_log(t, OBJECTS);
    store_committed_set(t->store, OBJECTS);
    assert_ok(t, replay_open(&r, t->store, 0, &t->err));
    assert_ok(t, replay_to_end(r, &t->err));
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++) {
        size_t at = 10 + i * (OBJECTS - 10) / 2;
        assert_int_equal(load_spoiled(t, replay_world(r), at, wrong[i].record), E_CORRUPT);
        assert_non_null(strstr(t->err.text, wrong[i].said));
    }
    assert_ok(t, load_spoiled(t, replay_world(r), 0, STR("")));
    replay_close(r);

    const atomic_bool left = true;
    assert_int_equal(replay_open_for(&r, t->store, UINT64_MAX, &left, &t->err), E_CLOSED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_keyframe_that_two_threads_load_is_checked_in_every_part,
                                        scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(a_replay_stops_at_what_it_knows_to_be_committed,
                                        scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(
            a_replay_goes_on_to_the_index_that_the_caller_knows_to_be_committed, scratch_setup,
            scratch_teardown),
        cmocka_unit_test_setup_teardown(a_replay_in_long_steps_agrees_with_one_in_single_steps,
                                        scratch_setup, scratch_teardown),
        story(a_replay_to_the_end_agrees_with_one_of_all_events),
        story(a_start_far_behind_its_keyframes_writes_one_at_the_last_committed_entry),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
