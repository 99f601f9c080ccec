/* store_rewind removes committed entries and later keyframes, also from compressed files. */
#include "store/scratch.h"

#include "store/compression/compressor.h"

enum { LAST = 900, KEYFRAME_EVERY = 200 };

static void add_keyframe(struct scratch *t, uint64_t index)
{
    struct keyframe_writer *w;
    struct keyframe_meta meta = {
        .revision = index * 3, .index = index, .term = 1, .configuration = STR("voters")};
    assert_ok(t, store_chain_at(t->store, index, &meta.chain, &t->err));
    assert_ok(t, keyframe_create(t->store, &meta, &w, &t->err));
    assert_ok(t, keyframe_add(w, STR("an object"), &t->err));
    assert_ok(t, keyframe_finish(w, &t->err));
}

/* Writes a committed log of several segments, with keyframes. */
static void begin(struct scratch *t, bool compresses)
{
    const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    scratch_close(t);
    scratch_remove(t->dir);
    t->options.no_sync = t->options.no_fork = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    for (uint64_t from = 1; from < LAST; from += 300) {
        scratch_append(t, from, from + 299, 1, 50);
        assert_ok(t, store_roll(t->store, &t->err));
    }
    store_committed_set(t->store, LAST);
    for (uint64_t i = KEYFRAME_EVERY; i < LAST; i += KEYFRAME_EVERY) add_keyframe(t, i);
    struct compressor *c = compressor_new(t->store, 0);
    int rc = compresses ? compressor_compress(c, true, &t->err) : E_NOTFOUND;
    if (compresses) assert_ok(t, rc);
    while (!rc) rc = compressor_compress(c, true, &t->err);
    compressor_free(c);
    assert_int_equal(rc, E_NOTFOUND);
}

static void note_damage(void *ctx, bool damage, const char *line)
{
    if (damage) snprintf(ctx, sizeof((struct error *)0)->text, "%s", line);
}

static void rewind_and_continue(struct scratch *t, bool compresses, uint64_t index)
{
    struct digest chain;
    begin(t, compresses);
    assert_ok(t, store_chain_at(t->store, index, &chain, &t->err));
    for (int i = 0; i < 2; i++) { /* The call is repeated after a crash. */
        assert_ok(t, store_rewind(t->store, index, &t->err));
        scratch_reopen(t);
    }
    const struct log_bounds bounds = store_bounds(t->store);
    assert_int_equal(bounds.last_index, index);
    assert_true(digest_equal(&bounds.chain, &chain));
    assert_int_equal(store_committed_get(t->store), index);
    assert_int_equal(scratch_count(t, "keyframes", ".mdb"), index / KEYFRAME_EVERY);
    scratch_append(t, index + 1, index + 20, 2, 5);
    scratch_reopen(t);
    scratch_expect(t, 1, index, 1);
    scratch_expect(t, index + 1, index + 20, 2);
    assert_ok(t, store_verify(t->store, note_damage, t->err.text, NULL));
}

/* These indexes lie at both ends of the log, of a segment, and around a keyframe. */
static const uint64_t indexes[] = {0, 1, 199, 200, 299, 300, 301, 450, LAST - 1, LAST};

static void a_rewound_log_continues_with_other_entries(void **state)
{
    for (size_t i = 0; i < COUNT_OF(indexes); i++) rewind_and_continue(*state, false, indexes[i]);
}

static void so_does_a_compressed_one(void **state)
{
    for (size_t i = 0; i < COUNT_OF(indexes); i++) rewind_and_continue(*state, true, indexes[i]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(a_rewound_log_continues_with_other_entries),
        story(so_does_a_compressed_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
