/* Erasing old values, on logs that the test writes: they are gone from all files, and everything else is as
 * it was. */
#include "store/scratch.h"

#include "base/files.h"
#include "history/erasure/carry_out.h"
#include "history/erasure/check.h"
#include "history/erasure/plan.h"
#include "history/replay/replay.h"
#include "store/blocks/block_file.h"
#include "store/compression/compressor.h"

enum { NAMES = 12, VALUES = 4000 };

/* What was written: the value of each change of each object, and which one it has now. */
struct fixture {
    struct scratch *t;
    struct past_log log;
    uint64_t seed, revisions, last_erasure;
    int64_t now[NAMES];       /* number of its value; -1: it does not exist */
    int64_t in_status[NAMES]; /* likewise */
    struct {
        unsigned of;
        bool erased;
    } values[VALUES];
    unsigned value_count;
    uint64_t erasures[64];
    size_t erasure_count;
    struct digest *states; /* after each entry */
    size_t state_count;
};

static const struct kind *kind_of(unsigned name)
{
    const struct kind *const kinds[] = {kind_configmap, kind_pod, kind_job,
                                        kind_by_key(STR("crontabs.stable.example.com"))};
    return kinds[name % 4];
}

static void put_value(int64_t number, struct buf *out)
{
    buf_printf(out, "<value %" PRId64 ">", number);
}

static struct doc *doc_with(int64_t value, const char *parent)
{
    buf_auto struct buf b = BUF_INIT, text = BUF_INIT;
    put_value(value, &text);
    mp_put_map(&b, 4);
    mp_put_z(&b, "kind");
    mp_put_z(&b, "K");
    mp_put_z(&b, "metadata");
    mp_put_map(&b, 0);
    mp_put_z(&b, "other");
    mp_put_int(&b, value);
    mp_put_z(&b, parent);
    mp_put_map(&b, 1);
    mp_put_z(&b, "a.b");
    mp_put_str(&b, (struct str){text.data, text.len});
    return doc_from_buf(&b);
}

static void name_of(unsigned n, char out[16])
{
    snprintf(out, 16, "o%u", n);
}

/* An old value of the object again, or a new one. */
static int64_t next_value(struct fixture *s, unsigned of)
{
    unsigned old = (unsigned)dice(&s->seed, s->value_count + 1);
    if (dice(&s->seed, 4) == 0 && old < s->value_count && s->values[old].of == of &&
        !s->values[old].erased)
        return old;
    assert_true(s->value_count < VALUES);
    s->values[s->value_count].of = of;
    return s->value_count++;
}

static void add_event(struct fixture *s, struct entry_writer *w)
{
    unsigned n = (unsigned)dice(&s->seed, NAMES), what = (unsigned)dice(&s->seed, 8);
    char name[16];
    name_of(n, name);
    struct event e = {.kind = kind_of(n), .ns = STR("default"), .name = str_of(name)};
    bool pod = e.kind == kind_pod, exists = s->now[n] >= 0;
    e.type = !exists            ? EVENT_CREATED
             : what == 0        ? EVENT_REMOVED
             : what < 3 && pod  ? EVENT_CONDITION
             : what == 3 && pod ? EVENT_BOUND
                                : EVENT_UPDATED;
    if (e.type == EVENT_CREATED || e.type == EVENT_UPDATED) {
        s->now[n] = next_value(s, n);
        e.body = doc_with(s->now[n], "data");
    }
    if (e.type == EVENT_CREATED && pod) e.status = doc_with(s->in_status[n] = s->now[n], "status");
    if (e.type == EVENT_CREATED) e.embeds_uid = e.kind == kind_job;
    if (e.type == EVENT_REMOVED) s->now[n] = s->in_status[n] = -1;
    if (e.type == EVENT_BOUND) e.node = STR("n1");
    if (e.type == EVENT_CONDITION) {
        e.condition.type = STR("Ready");
        e.condition.status = dice(&s->seed, 2) ? STR("True") : STR("False");
    }
    entry_txn(w, &(struct txn){.user = STR("alice"), .request.bytes = {1, (unsigned char)n}});
    entry_event(w, &e);
    doc_unref(e.body);
    doc_unref(e.status);
}

static void append_entry(struct fixture *s, struct entry_writer *w, unsigned events)
{
    struct scratch *t = s->t;
    buf_auto struct buf entry = BUF_INIT;
    int64_t time_ms = 1000000 + (int64_t)s->revisions;
    w->format = feature_level(FEATURE_ERASURES);
    entry_finish(w, time_ms, s->revisions + 1, &entry);
    entry_free(w);
    uint64_t index = store_bounds(t->store).last_index + 1;
    struct record record = {index, 1, 1, s->revisions + 1, time_ms, {entry.data, entry.len}};
    assert_ok(t, store_append(t->store, &record, 1, &t->err));
    store_committed_set(t->store, index);
    s->revisions += events;
}

static void append(struct fixture *s, unsigned entries)
{
    for (unsigned i = 0; i < entries; i++) {
        struct entry_writer w;
        unsigned events = 1 + (unsigned)dice(&s->seed, 6);
        entry_begin(&w);
        for (unsigned k = 0; k < events; k++) add_event(s, &w);
        append_entry(s, &w, events);
    }
}

static struct fixture *fixture_new(struct scratch *t, uint64_t seed)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    struct fixture *s = mem_new(struct fixture);
    *s = (struct fixture){.t = t, .seed = seed};
    for (unsigned i = 0; i < NAMES; i++) s->now[i] = s->in_status[i] = -1;
    t->options.no_sync = true;
    t->options.segment_bytes = 64 << 10;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    s->log.store = t->store;
    return s;
}

static void fixture_free(struct fixture *s)
{
    mem_free(s->states);
    mem_free(s);
}

/* --- what has to stay --- */

static int save_record(void *ctx, struct str record, struct error *err)
{
    return keyframe_add(ctx, record, err);
}

static void save_keyframe(struct fixture *s)
{
    struct scratch *t = s->t;
    struct replay *r;
    struct keyframe_writer *k;
    assert_ok(t, replay_open(&r, t->store, UINT64_MAX, &t->err));
    assert_int_equal(replay_to(r, UINT64_MAX, &t->err), E_NOTFOUND);
    struct world *w = replay_world(r);
    struct keyframe_meta meta = {.revision = w->revision,
                                 .index = w->index,
                                 .term = 1,
                                 .time_ms = w->time_ms,
                                 .state = w->digest};
    assert_ok(t, store_chain_at(t->store, meta.index, &meta.chain, &t->err));
    assert_ok(t, keyframe_create(t->store, &meta, &k, &t->err));
    struct world_image *image = world_image_take(w);
    assert_ok(t, world_image_write(image, save_record, k, &t->err));
    world_image_free(image);
    assert_ok(t, keyframe_finish(k, &t->err));
    replay_close(r);
}

/* Folds the whole log: every state must be the one that it was. */
static void check_states(struct fixture *s)
{
    struct scratch *t = s->t;
    struct world *w = world_new(s->log.cluster[0] ? s->log.cluster : "c");
    struct store_cursor *c;
    struct record r;
    size_t n = 0;
    uint64_t last = store_bounds(t->store).last_index;
    s->states = mem_resize(s->states, (last + 1) * sizeof *s->states);
    assert_ok(t, store_cursor_open(t->store, 1, &c, &t->err));
    for (; n < last; n++) {
        assert_ok(t, store_cursor_next(c, &r, &t->err));
        assert_ok(t, world_fold(w, r.index, r.payload, &t->err));
        if (n < s->state_count && !digest_equal(&s->states[n], &w->digest))
            fail_msg("entry %zu leads to another state", n + 1);
        s->states[n] = w->digest;
    }
    s->state_count = n;
    store_cursor_close(c);
    world_free(w);
}

/* The same from keyframes. */
static void check_replays(struct fixture *s)
{
    struct scratch *t = s->t;
    for (int i = 0; i < 10; i++) {
        struct replay *r;
        uint64_t index = 1 + dice(&s->seed, s->state_count);
        struct store_cursor *c;
        struct record record;
        struct entry_head head;
        assert_ok(t, store_cursor_open(t->store, index, &c, &t->err));
        assert_ok(t, store_cursor_next(c, &record, &t->err));
        assert_ok(t, entry_peek(record.payload, &head, &t->err));
        store_cursor_close(c);
        uint64_t revision = head.first_revision + head.event_count - 1;
        assert_ok(t, replay_open(&r, t->store, revision, &t->err));
        assert_ok(t, replay_to(r, revision, &t->err));
        assert_true(digest_equal(&replay_world(r)->digest, &s->states[index - 1]));
        replay_close(r);
    }
}

static void expect_no_damage(void *ctx, bool damage, const char *line)
{
    (void)ctx;
    if (damage) fail_msg("%s", line);
}

/* --- what has to go --- */

static struct buf all_files;

/* A compressed file would hide a value from the search, so its dictionary and blocks are added decompressed. */
static int read_blocks(const char *path)
{
    struct block_file *f;
    int rc = block_file_open(path, path, &f, NULL);
    for (size_t i = 0; !rc && f && i <= block_file_find(f, UINT64_MAX); i++) {
        struct block *b;
        if (!(rc = block_file_get(f, i, &b, NULL))) buf_append(&all_files, b->bytes, b->size);
        block_release(b);
    }
    block_file_close(f);
    return rc;
}

static int read_file(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)ftw;
    /* Closing a lock file would drop this process's locks on it. The next process to open the segment would then
     * consider itself alone, and LMDB 0.9.26 and later destroy the shared mutexes when it closes. */
    if (str_ends(str_of(path), "-lock")) return 0;
    return type == FTW_F && (files_read_all(path, &all_files, NULL) || read_blocks(path));
}

/* Which values are anywhere in the files, found in one pass. */
static void find_values(bool found[VALUES])
{
    const struct str mark = STR("<value ");
    const char *p = all_files.data, *end = p + all_files.len;
    while ((p = memchr(p, mark.p[0], (size_t)(end - p)))) {
        if ((size_t)(end - p) < mark.n || memcmp(p, mark.p, mark.n) != 0) {
            p++;
            continue;
        }
        uint64_t number = 0;
        const char *digits = p += mark.n;
        for (; p < end && *p >= '0' && *p <= '9' && number < VALUES; p++)
            number = number * 10 + (uint64_t)(*p - '0');
        if (p > digits && p < end && *p == '>' && number < VALUES) found[number] = true;
    }
}

static void check_values(struct fixture *s)
{
    bool found[VALUES] = {0};
    buf_clear(&all_files);
    assert_int_equal(nftw(s->t->dir, read_file, 16, FTW_PHYS), 0);
    find_values(found);
    for (unsigned i = 0; i < s->value_count; i++)
        if (found[i] == s->values[i].erased)
            fail_msg("value %u is %s", i, found[i] ? "still there" : "gone");
}

/* --- erasing --- */

static int plan_until(struct fixture *s, unsigned n, const char *until, struct erasure_plan *p,
                      char name[16])
{
    name_of(n, name);
    *p = (struct erasure_plan){.kind = kind_of(n),
                               .ns = STR("default"),
                               .name = str_of(name),
                               .by = STR("carol"),
                               .until = until,
                               .now_ms = 2000000,
                               .after = s->last_erasure,
                               .at_least = s->revisions};
    return erasure_plan(p, &s->log);
}

static int plan(struct fixture *s, unsigned n, struct erasure_plan *p, char name[16])
{
    return plan_until(s, n, NULL, p, name);
}

static void record_erasure(struct fixture *s, const struct erasure_plan *p)
{
    struct entry_writer w;
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("carol")});
    entry_event(
        &w,
        &(struct event){
            .type = EVENT_ERASED, .kind = p->kind, .ns = p->ns, .name = p->name, .body = p->body});
    append_entry(s, &w, 1);
    s->erasures[s->erasure_count++] = s->last_erasure = s->revisions;
}

static void carry_out(struct fixture *s, size_t first)
{
    struct scratch *t = s->t;
    assert_ok(t, store_roll(t->store, &t->err));
    assert_ok(t,
              erasures_carry_out(t->store, s->erasures + first, s->erasure_count - first, &t->err));
}

/* Only what was written up to some revision: the next erasure takes the rest. */
static void erase_some(struct fixture *s, unsigned n)
{
    struct erasure_plan p;
    char name[16];
    size_t first = s->erasure_count;
    mem_auto char *until = mem_printf("%" PRIu64, 1 + dice(&s->seed, s->revisions));
    int rc = plan_until(s, n, until, &p, name);
    if (rc && rc != E_CONFLICT && rc != E_NOTFOUND) fail_msg("%s", p.err.text);
    if (!rc) record_erasure(s, &p);
    erasure_plan_free(&p);
    if (!rc && dice(&s->seed, 2)) carry_out(s, first);
    if (!rc && s->erasure_count) carry_out(s, 0);
}

static bool erase(struct fixture *s, unsigned n)
{
    struct erasure_plan p;
    char name[16];
    int rc = plan(s, n, &p, name);
    if (rc && rc != E_CONFLICT && rc != E_NOTFOUND) fail_msg("%s", p.err.text);
    if (!rc) record_erasure(s, &p);
    for (unsigned i = 0; i < s->value_count; i++)
        if (s->values[i].of == n && s->now[n] != (int64_t)i && s->in_status[n] != (int64_t)i)
            s->values[i].erased = true;
    erasure_plan_free(&p);
    return !rc;
}

/* Compresses all that can be compressed, and returns the number of compressed files. */
static uint64_t compress_files(struct scratch *t)
{
    struct compressor *c = compressor_new(t->store, 0);
    assert_ok(t, store_roll(t->store, &t->err));
    while (!compressor_compress(c, true, &t->err)) continue;
    uint64_t count = compressor_inventory(c).compressed_files;
    compressor_free(c);
    return count;
}

static void old_values_go_and_all_else_stays(void **state)
{
    uint64_t seed = scratch_seed();
    int trials = scratch_trials(6);
    uint64_t compressed = 0;
    for (int trial = 0; trial < trials; trial++) {
        scratch_teardown(state);
        scratch_setup(state);
        struct fixture *s = fixture_new(*state, seed + (uint64_t)trial);
        struct scratch *t = s->t;
        for (int round = 0; round < 6; round++) {
            append(s, 40);
            if (dice(&s->seed, 2)) save_keyframe(s);
            append(s, 20);
            assert_ok(t, past_log_refresh(&s->log, &t->err));
            if (!round) s->state_count = 0;
            check_states(s);
            struct digest chain = store_bounds(t->store).chain;
            if (trial % 2) compressed += compress_files(t);
            size_t first = s->erasure_count;
            unsigned n = (unsigned)dice(&s->seed, NAMES);
            if (dice(&s->seed, 2)) erase_some(s, n);
            if (erase(s, n)) carry_out(s, dice(&s->seed, 2) ? 0 : first);
            struct digest again;
            assert_ok(t, store_chain_at(t->store, s->state_count, &again, &t->err));
            assert_true(digest_equal(&chain, &again));
            check_states(s);
            check_replays(s);
            check_values(s);
        }
        carry_out(s, 0); /* once more: nothing changes */
        check_states(s);
        check_values(s);
        assert_ok(t, store_verify(t->store, expect_no_damage, NULL, &t->err));
        assert_ok(t, erasures_check(t->store, false, expect_no_damage, NULL, &t->err));
        fixture_free(s);
    }
    assert_true(compressed > 0 || trials < 2);
    buf_free(&all_files);
}

static void a_field_goes_and_the_rest_of_the_document_stays(void **state)
{
    struct fixture *s = fixture_new(*state, 7);
    struct scratch *t = s->t;
    struct erasure_plan p;
    char name[16];
    buf_auto struct buf fields = BUF_INIT;
    while (s->now[0] < 0 || s->value_count < 20) append(s, 5);
    mp_put_array(&fields, 1);
    mp_put_z(&fields, "data.a.b");
    name_of(0, name);
    p = (struct erasure_plan){.kind = kind_of(0),
                              .ns = STR("default"),
                              .name = str_of(name),
                              .by = STR("carol"),
                              .now_ms = 2000000,
                              .fields = mp_read(fields.data, fields.len)};
    while (erasure_plan(&p, &s->log) == E_CONFLICT) {
        erasure_plan_free(&p);
        p.documents = 0;
        p.versions = BUF_INIT;
        append(s, 5);
    }
    record_erasure(s, &p);
    carry_out(s, 0);
    for (unsigned i = 0; i < s->value_count; i++)
        if (s->values[i].of == 0 && s->now[0] != (int64_t)i) s->values[i].erased = true;
    check_values(s);
    uint64_t revision = ((const struct plan_version *)p.versions.data)[0].revision;
    struct replay *r;
    assert_ok(t, replay_open(&r, t->store, revision, &t->err));
    assert_ok(t, replay_to(r, revision, &t->err));
    struct object *o = world_get(replay_world(r), p.kind, istr_of("default"), p.name);
    assert_true(mp_is(mp_get(doc_path(o->body, "data"), "a.b"), ERASED_VALUE));
    assert_int_equal(doc_path(o->body, "other").type, MP_INT);
    assert_true(mp_is(mp_get(doc_path(o->body, "metadata.annotations"), ERASED_ANNOTATION),
                      "by carol at 1970-01-01T00:33:20Z"));
    replay_close(r);
    struct erasure_plan again = p;
    again.after = s->last_erasure;
    again.documents = 0;
    again.versions = BUF_INIT;
    again.body = NULL;
    assert_int_equal(erasure_plan(&again, &s->log), E_CONFLICT); /* nothing is left */
    erasure_plan_free(&again);
    erasure_plan_free(&p);
    buf_free(&all_files);
    fixture_free(s);
}

static void note_damage(void *ctx, bool damage, const char *line)
{
    if (damage) buf_printf(ctx, "%s\n", line);
}

/* Somebody removes values from the log in the same way, but without a record. */
static void values_that_went_without_a_record_are_damage(void **state)
{
    struct fixture *s = fixture_new(*state, 11);
    struct scratch *t = s->t;
    struct erasure_plan p;
    char name[16];
    buf_auto struct buf found = BUF_INIT;
    append(s, 60);
    for (unsigned n = 0; plan(s, n, &p, name); n++) erasure_plan_free(&p);
    record_erasure(s, &p);
    carry_out(s, 0);
    assert_ok(t, erasures_check(t->store, false, expect_no_damage, NULL, &t->err));
    assert_ok(t, store_truncate(t->store, store_bounds(t->store).last_index, &t->err) == E_INVALID
                     ? 0
                     : 1);
    store_committed_set(t->store, 1);
    assert_ok(t, store_truncate(t->store, store_bounds(t->store).last_index, &t->err));
    store_committed_set(t->store, store_bounds(t->store).last_index);
    assert_ok(t, store_verify(t->store, expect_no_damage, NULL, &t->err)); /* the chain is right */
    assert_int_equal(erasures_check(t->store, false, note_damage, &found, &t->err), E_CORRUPT);
    assert_non_null(strstr(found.data, "the log holds no erasure of them"));
    erasure_plan_free(&p);
    fixture_free(s);
}

/* As the pods of a ReplicaSet do. */
static void a_shared_document_goes_with_the_last_of_its_objects(void **state)
{
    struct fixture *s = fixture_new(*state, 1);
    struct doc *body = doc_with(s->value_count++, "data");
    struct entry_writer w;
    struct erasure_plan p;
    char name[16];
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("alice")});
    for (unsigned i = 0; i < 4; i++) {
        name_of(i % 2 * 4, name);
        entry_event(&w, &(struct event){i < 2 ? EVENT_CREATED : EVENT_REMOVED, kind_configmap,
                                        STR("default"), str_of(name), .body = i < 2 ? body : NULL});
    }
    append_entry(s, &w, 4);
    doc_unref(body);
    assert_int_equal(plan(s, 0, &p, name), 0);
    assert_false(mp_bool(doc_path(p.body, "shared"), false)); /* earlier builds can carry it out */
    record_erasure(s, &p);
    erasure_plan_free(&p);
    carry_out(s, 0);
    check_values(s);

    assert_int_equal(plan(s, 4, &p, name), 0);
    struct erasure_plan mixed = {
        p.kind, p.ns, p.name, .by = p.by, .after = p.after, .keeps_shared = "m3"};
    assert_int_equal(erasure_plan(&mixed, &s->log), E_CONFLICT);
    assert_non_null(strstr(mixed.err.text, "m3 would keep"));
    erasure_plan_free(&mixed);
    record_erasure(s, &p);
    erasure_plan_free(&p);
    carry_out(s, 0);
    s->values[0].erased = true;
    check_values(s);
    assert_ok(s->t, erasures_check(s->t->store, false, expect_no_damage, NULL, &s->t->err));
    fixture_free(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(old_values_go_and_all_else_stays),
        story(a_field_goes_and_the_rest_of_the_document_stays),
        story(a_shared_document_goes_with_the_last_of_its_objects),
        story(values_that_went_without_a_record_are_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
