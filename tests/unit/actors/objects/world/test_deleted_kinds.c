/* A log can have any number of custom resources, as long as they are deleted again. */
#include "actors/objects/world/fast_replay.h"
#include "base/intern.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

/* Every thousandth CRD stays, with its object. */
enum { KINDS = 70000, STAYS_EVERY = 1000, LIVE = KINDS / STAYS_EVERY };

/* Writes the entry with this number, which is also its index. */
static void entry_make(unsigned number, uint64_t revision, struct buf *out)
{
    mem_auto char *key = mem_printf("k%u.example.com", number);
    kind_auto const struct kind *kind = kind_hold(str_of(key));
    doc_auto struct doc *body = doc_empty();
    const struct event events[] = {
        {.type = EVENT_CREATED, .kind = kind_crd, .name = str_of(key), .body = body},
        {.type = EVENT_CREATED, .kind = kind, .ns = STR("default"), .name = STR("a"), .body = body},
        {.type = EVENT_REMOVED, .kind = kind, .ns = STR("default"), .name = STR("a")},
        {.type = EVENT_REMOVED, .kind = kind_crd, .name = str_of(key)},
    };
    struct entry_writer w = {0};
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    for (unsigned i = 0; i < (number % STAYS_EVERY ? 4 : 2); i++) entry_event(&w, &events[i]);
    buf_clear(out);
    entry_finish(&w, 1000, revision, out);
    entry_free(&w);
}

static uint64_t first_revision(unsigned number)
{
    return 1 + (number - 1) * 4ull - (number - 1) / STAYS_EVERY * 2ull;
}

static void expect_only_live_kinds(const struct world *w)
{
    unsigned custom = 0;
    for (unsigned i = kind_builtin_count(); i < w->kind_count; i++) {
        const struct kind *kind = world_kind_at(w, i);
        custom += kind != NULL;
        if (kind) assert_int_equal(world_count(w, kind), 1);
    }
    assert_int_equal(custom, LIVE);
    assert_true(kind_count() <= kind_builtin_count() + LIVE + IDLE_KINDS_KEPT + 2);
    assert_non_null(world_kind(w, STR("k1000.example.com")));
    /* A list at an old revision must not take a forgotten kind for unchanged. */
    kind_auto const struct kind *deleted = kind_hold(STR("k1001.example.com"));
    assert_null(world_kind(w, str_of(deleted->key)));
    assert_true(world_changed(w, deleted) >= first_revision(1001) + 2);
}

static struct world *fold_fast(void)
{
    struct world *w = world_new("cluster");
    struct fast_replay *s = fast_replay_begin(w);
    struct entry_summary *summary;
    struct selected_events *events;
    buf_auto struct buf entry = BUF_INIT;
    for (unsigned i = 1; i <= KINDS; i++) {
        entry_make(i, first_revision(i), &entry);
        assert_int_equal(entry_summary_read(&summary, buf_str(&entry), NULL), 0);
        assert_int_equal(fast_replay_scan(s, i, summary, NULL), 0);
    }
    fast_replay_plan(s);
    for (unsigned i = 1; (i = (unsigned)fast_replay_next_needed(s, i)); i++) {
        entry_make(i, first_revision(i), &entry);
        assert_int_equal(fast_replay_select(s, &events, buf_str(&entry), NULL), 0);
        assert_int_equal(fast_replay_fold(s, events, NULL), 0);
    }
    fast_replay_end(s);
    return w;
}

static void both_folds_need_only_the_live_kinds(void **state)
{
    (void)state;
    struct world *w = world_new("cluster");
    buf_auto struct buf entry = BUF_INIT;
    for (unsigned i = 1; i <= KINDS; i++) {
        entry_make(i, first_revision(i), &entry);
        assert_int_equal(world_fold(w, i, buf_str(&entry), NULL), 0);
    }
    expect_only_live_kinds(w);
    const struct digest digest = w->digest;
    world_free(w);
    w = fold_fast();
    expect_only_live_kinds(w);
    assert_true(digest_equal(&w->digest, &digest));
    world_free(w);
    assert_true(istr_count() < 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(both_folds_need_only_the_live_kinds),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
