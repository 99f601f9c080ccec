/* A replay from a checkpoint gives the state that one from the beginning gives. */
#include "history/replay/small_log.h"

#include "history/replay/checkpoints.h"

enum { NAMES = 300, REVISIONS = 12000, KEPT = 4 };

static struct doc *pod_status(unsigned seed)
{
    mem_auto char *ip = mem_printf("10.0.%u.%u", seed / 250 % 250, seed % 250);
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 2);
    mp_put_z(&b, "phase");
    mp_put_z(&b, "Running");
    mp_put_z(&b, "podIP");
    mp_put_z(&b, ip);
    return doc_from_buf(&b);
}

/* Pods come, report and go, in entries of up to 100 events. */
static void write_pods(struct scratch *t, unsigned *seed)
{
    bool exists[NAMES] = {0};
    write_log(t, 0);
    for (uint64_t index = 1, revision = 1; revision <= REVISIONS; index++) {
        struct entry_writer w = {0};
        buf_auto struct buf entry = BUF_INIT;
        unsigned count = 1 + (unsigned)rand_r(seed) % 100;
        entry_begin(&w);
        entry_txn(&w, &(struct txn){.user = STR("tester")});
        for (unsigned n = 0; n < count; n++) {
            unsigned i = (unsigned)rand_r(seed) % NAMES, what = (unsigned)rand_r(seed);
            if (what % 8) i %= 20; /* the others seldom change, and stay shared */
            mem_auto char *name = mem_printf("p%u", i);
            struct event e = {.kind = kind_pod, .ns = STR("default"), .name = str_of(name)};
            e.type = !exists[i] ? EVENT_CREATED : what % 5 ? EVENT_STATUS : EVENT_REMOVED;
            exists[i] = e.type != EVENT_REMOVED;
            if (e.type == EVENT_CREATED) e.body = doc_empty();
            if (e.type == EVENT_STATUS) e.status = pod_status(what);
            entry_event(&w, &e);
            doc_unref(e.body);
            doc_unref(e.status);
        }
        entry_finish(&w, 1000, revision, &entry);
        entry_free(&w);
        struct record record = {index, 1, 1, revision, 1000, {entry.data, entry.len}};
        assert_ok(t, store_append(t->store, &record, 1, &t->err));
        store_committed_set(t->store, index);
        revision += count;
    }
}

static struct buf describe(struct world *w)
{
    struct buf all = BUF_INIT;
    buf_append(&all, &w->digest, sizeof w->digest);
    buf_append(&all, &w->revision, sizeof w->revision);
    for (struct actor *a = world_first(w, kind_pod, NULL); a; a = world_next(a, NULL)) {
        assert_ptr_equal(world_by_uid(w, &a->object->id->uid), a);
        object_put_doc(a->object, NULL, &all);
    }
    return all;
}

struct seen {
    struct world *world;
    struct buf expected;
};

static void check_and_free(struct seen *s)
{
    if (!s->world) return;
    buf_auto struct buf got = describe(s->world);
    assert_int_equal(got.len, s->expected.len);
    assert_memory_equal(got.data, s->expected.data, got.len);
    world_free(s->world);
    buf_free(&s->expected);
}

/* Each world is compared only after others have begun from what it shares, and have ended. */
static void states_are_those_of_a_replay_from_the_beginning(void **state)
{
    struct scratch *t = *state;
    struct checkpoints c = {0};
    struct seen seen[KEPT] = {0};
    unsigned seed = 32, borrowed = 0;
    t->options.no_sync = true;
    t->options.segment_bytes = 0;
    write_pods(t, &seed);
    for (unsigned i = 0; i < 24; i++) {
        struct seen *s = &seen[(unsigned)rand_r(&seed) % KEPT];
        struct checkpoint_replay wanted = {
            t->store, 3000 + (unsigned)rand_r(&seed) % (REVISIONS - 3000), 0, NULL};
        struct replay *r;
        check_and_free(s);
        assert_ok(t, checkpoints_replay(&c, &wanted, &s->world, &(struct log_range){0}, &t->err));
        borrowed += s->world->borrowed != 0;
        assert_ok(t, replay_open(&r, t->store, wanted.revision, &t->err));
        assert_ok(t, replay_to(r, wanted.revision, &t->err));
        s->expected = describe(replay_world(r));
        replay_close(r);
    }
    assert_in_range(borrowed, 8, 23);
    checkpoints_clear(&c);
    for (unsigned i = 0; i < KEPT; i++) check_and_free(&seen[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test_setup_teardown(
        states_are_those_of_a_replay_from_the_beginning, scratch_setup, scratch_teardown)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
