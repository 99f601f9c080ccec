/* A log with deltas, written as a leader writes it. Every way of reading it must give what was written, also after
 * erasures and drops. */
#include "store/scratch.h"

#include "actors/objects/world/world_bases.h"
#include "base/files.h"
#include "history/erasure/carry_out.h"
#include "history/erasure/check.h"
#include "history/erasure/plan.h"
#include "history/index/past_index.h"
#include "history/replay/replay.h"
#include "history/retention/drop.h"
#include "history/retention/drop_plan.h"
#include "proto/log/delta_writer.h"
#include "proto/object/object_fields.h"

#include <glob.h>

enum { OBJECTS = 8, REVISIONS_MAX = 1500, STEP_MS = 1000 };

struct written_event {
    struct digest body, status;
    unsigned object;
};

struct leader {
    struct scratch *t;
    struct world *world;
    struct delta_writer *deltas;
    struct entry_writer entry;
    uint64_t format;
    unsigned seed, padding;
    int64_t time_ms;
    size_t bytes, expanded_bytes;
    struct written_event written[REVISIONS_MAX];
    uint64_t erased_until[OBJECTS];
    uint64_t read; /* The number of events that have been checked. */
};

static unsigned below(struct leader *l, unsigned n)
{
    return (unsigned)rand_r(&l->seed) % n;
}

static struct doc *current(void *world, const struct delta_base *base)
{
    return world_base_document(world, base);
}

static void begin_entry(struct leader *l)
{
    entry_begin(&l->entry);
    l->entry.deltas = l->deltas;
    entry_txn(&l->entry, &(struct txn){.user = STR("carol")});
}

static struct leader *leader_new(struct scratch *t, unsigned seed, unsigned padding)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    struct leader *l = mem_new(struct leader);
    schema_init();
    t->options.no_sync = t->options.no_fork = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    l->t = t, l->seed = seed, l->padding = padding, l->format = LEVEL_NEWEST;
    l->world = world_new(identity.cluster);
    l->deltas = delta_writer_new(current, l->world);
    begin_entry(l);
    return l;
}

static void leader_free(struct leader *l)
{
    entry_free(&l->entry);
    delta_writer_free(l->deltas);
    world_free(l->world);
    scratch_close(l->t);
    scratch_remove(l->t->dir);
    mem_free(l);
}

/* Returns the size of the entry. */
static size_t commit(struct leader *l)
{
    struct scratch *t = l->t;
    buf_auto struct buf bytes = BUF_INIT;
    l->entry.format = l->format;
    entry_finish(&l->entry, l->time_ms += STEP_MS, l->world->revision + 1, &bytes);
    entry_free(&l->entry);
    const struct record r = {l->world->index + 1,    1,          1,
                             l->world->revision + 1, l->time_ms, buf_str(&bytes)};
    assert_ok(t, store_append(t->store, &r, 1, &t->err));
    store_committed_set(t->store, r.index);
    assert_ok(t, world_fold(l->world, r.index, r.payload, &t->err));
    delta_writer_committed(l->deltas, r.index);
    l->bytes += bytes.len;
    for (struct listed_docs it = listed_docs_of(r.payload); listed_docs_next(&it);)
        l->expanded_bytes += it.doc.size;
    begin_entry(l);
    return bytes.len;
}

/* Objects 0 and 1 are Nodes, 2 is a Deployment, and the others are pods. */
static struct event event_of(unsigned object, enum event_type type)
{
    return (struct event){.type = type,
                          .kind = object < 2    ? kind_node
                                  : object == 2 ? kind_deployment
                                                : kind_pod,
                          .ns = object < 2 ? (struct str){0} : STR("shop"),
                          .name = {&"abcdefgh"[object], 1}};
}

static bool exists(struct leader *l, unsigned object)
{
    struct event e = event_of(object, EVENT_CREATED);
    return world_get(l->world, e.kind, e.ns.p ? istr_get(e.ns) : NULL, e.name);
}

/* Adds the event to the open entry, and releases its documents. */
static void add(struct leader *l, unsigned object, struct event e)
{
    entry_event(&l->entry, &e);
    assert_true(l->world->revision + l->entry.event_count < REVISIONS_MAX);
    struct written_event *w = &l->written[l->world->revision + l->entry.event_count];
    w->object = object;
    if (e.body) w->body = *doc_digest(e.body);
    if (e.status) w->status = *doc_digest(e.status);
    doc_unref(e.body);
    doc_unref(e.status);
}

static struct doc *document(const struct leader *l, const char *value)
{
    buf_auto struct buf padding = BUF_INIT;
    for (unsigned i = 0; padding.len < l->padding; i++) buf_printf(&padding, "%u,", i);
    return RECORD_DOC(FIELD_MAP("metadata", FIELD_MAP("annotations", FIELD_TEXT("value", value))),
                      FIELD_MAP("spec", FIELD_TEXT("padding", &padding)));
}

static void put(struct leader *l, unsigned object, const char *value)
{
    struct event e = event_of(object, exists(l, object) ? EVENT_UPDATED : EVENT_CREATED);
    e.body = document(l, value);
    add(l, object, e);
}

static size_t put_alone(struct leader *l, unsigned object, const char *value)
{
    put(l, object, value);
    return commit(l);
}

/* Records an erasure without carrying it out. Returns false if the object has nothing to erase. */
static bool decide_erasure(struct leader *l, unsigned object, uint64_t until, bool one_field)
{
    buf_auto struct buf fields = BUF_INIT;
    mem_auto char *moment = mem_printf("%" PRIu64, until);
    struct event e = event_of(object, EVENT_ERASED);
    struct past_log log = {.store = l->t->store};
    struct erasure_plan plan = {.kind = e.kind,
                                .ns = e.ns,
                                .name = e.name,
                                .until = moment,
                                .by = STR("carol"),
                                .now_ms = l->time_ms};
    record_write(&fields, FIELD_ARRAY(NULL, FIELD_TEXT(NULL, "metadata.annotations.value")));
    if (one_field) plan.fields = mp_read_buf(&fields);
    int rc = erasure_plan(&plan, &log);
    if (rc && rc != E_CONFLICT && rc != E_NOTFOUND) fail_msg("%s", plan.err.text);
    e.body = doc_ref(plan.body);
    erasure_plan_free(&plan);
    log_documents_clear(&log.documents);
    if (rc) return false;
    if (until > l->erased_until[object]) l->erased_until[object] = until;
    add(l, object, e);
    commit(l);
    return true;
}

static void ignore_line(void *ctx, bool damage, const char *line)
{
    (void)ctx, (void)damage, (void)line;
}

static void carry_out_erasure(struct leader *l)
{
    struct scratch *t = l->t;
    uint64_t revision = world_last_erasure(l->world);
    assert_ok(t, store_roll(t->store, &t->err));
    for (int again = 0; again < 2; again++)
        assert_ok(t, erasures_carry_out(t->store, &revision, 1, &t->err));
    assert_ok(t, store_erased_set(t->store, revision, &t->err));
    assert_ok(t, erasures_check(t->store, false, ignore_line, NULL, &t->err));
}

static void drop(struct leader *l, const char *text)
{
    struct scratch *t = l->t;
    struct keep_policy policy;
    struct past_drop d = {0};
    struct event e = {
        .type = EVENT_PAST_DROPPED, .kind = kind_namespace, .name = STR("kube-system")};
    assert_ok(t, keep_policy_parse(text, &policy, &t->err));
    const struct retention_input input = {t->store, &policy, l->time_ms, l->world->index,
                                          0,        0,       &d,         false};
    assert_ok(t, drop_plan(&input, &e.body, &t->err));
    if (!e.body) return;
    assert_true(past_drop_read(doc_root(e.body), &d));
    add(l, 0, e);
    commit(l);
    d.decided = l->world->revision;
    assert_ok(t, store_roll(t->store, &t->err));
    assert_ok(t, drop_apply(t->store, &d, (uint64_t *)l->world->erasures.data,
                            l->world->erasures.len / sizeof(uint64_t), &t->err));
}

static int check_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                       uint64_t revision, const struct event *e)
{
    struct leader *l = ctx;
    const struct written_event *w = &l->written[revision];
    (void)head, (void)txn;
    if (e->body) assert_memory_equal(doc_digest(e->body), &w->body, sizeof w->body);
    if (e->status) assert_memory_equal(doc_digest(e->status), &w->status, sizeof w->status);
    if (e->made_body || e->made_status) assert_true(revision <= l->erased_until[w->object]);
    l->read++;
    return 0;
}

static void check_log(struct leader *l)
{
    struct scratch *t = l->t;
    struct past_log log = {.store = t->store};
    assert_ok(t, past_log_refresh(&log, &t->err));
    l->read = 0;
    assert_ok(t, past_log_read(&log, 1, log.last_revision, NULL, check_event, l, &t->err));
    log_documents_clear(&log.documents);
    for (uint64_t at = log.last_revision; at > log.base_revision; at--)
        assert_ok(t, past_log_read(&log, at, at, NULL, check_event, l, &t->err));
    log_documents_clear(&log.documents);
    if (log.left_out.len) fail_msg("%.*s", STR_ARGS(buf_str(&log.left_out)));
    assert_int_equal(l->read, 2 * (l->world->revision - log.base_revision));
    for (int is_fast = 0; is_fast < 2; is_fast++) {
        struct replay *r;
        assert_ok(t, replay_open(&r, t->store, log.base_revision, &t->err));
        assert_ok(t,
                  is_fast ? replay_to_end(r, &t->err) : replay_to(r, l->world->revision, &t->err));
        assert_memory_equal(&replay_world(r)->digest, &l->world->digest, sizeof(struct digest));
        replay_close(r);
    }
}

static bool log_contains(struct scratch *t, const char *text)
{
    struct store_cursor *c;
    struct record r;
    bool found = false;
    assert_ok(t, store_cursor_open(t->store, store_bounds(t->store).first_index, &c, &t->err));
    while (!store_cursor_next(c, &r, NULL))
        found |= memmem(r.payload.p, r.payload.n, text, strlen(text)) != NULL;
    store_cursor_close(c);
    return found;
}

/* Values repeat, so that objects share documents and return to earlier ones. */
static void write_random_entry(struct leader *l)
{
    for (unsigned object = below(l, OBJECTS); object < OBJECTS; object += 1 + below(l, 3)) {
        mem_auto char *value = mem_printf("%u", below(l, below(l, 2) ? 3 : 100000));
        unsigned choice = exists(l, object) ? below(l, 5) : 4;
        struct event e = event_of(object, choice ? EVENT_STATUS : EVENT_REMOVED);
        if (choice == 1) e.status = document(l, value);
        if (choice > 1)
            put(l, object, value);
        else
            add(l, object, e);
    }
    commit(l);
    if (!below(l, 40)) delta_writer_forget(l->deltas);
    if (!below(l, 15)) assert_ok(l->t, store_roll(l->t->store, &l->t->err));
}

static void any_history_stays_readable_through_erasures_and_drops(void **state)
{
    unsigned erasures = 0;
    for (unsigned seed = 1; seed <= (unsigned)scratch_trials(6); seed++) {
        struct leader *l = leader_new(*state, seed, 3000);
        for (int round = 0; round < 8; round++) {
            for (int i = 0; i < 12; i++) write_random_entry(l);
            bool erases = decide_erasure(l, below(l, OBJECTS), l->world->revision - below(l, 10),
                                         below(l, 2));
            write_random_entry(l);
            if (!below(l, 3)) drop(l, below(l, 2) ? "10s" : "20s,people=1y");
            if (erases) carry_out_erasure(l);
            erasures += erases;
            check_log(l);
        }
        assert_true(l->bytes < 2 * l->expanded_bytes);
        leader_free(l);
    }
    assert_true(erasures > 20);
}

static void small_updates_of_a_large_object_average_under_a_kilobyte(void **state)
{
    struct leader *l = leader_new(*state, 1, 90000);
    unsigned whole = 0;
    for (unsigned i = 0; i <= DELTA_DEPTH_MAX + 1; i++) {
        mem_auto char *value = mem_printf("%u", i);
        whole += put_alone(l, 0, value) > 200;
    }
    assert_int_equal(whole, 2);
    assert_true(l->bytes / l->world->revision < 1000);
    check_log(l);
    /* Erasing a field makes the segment a hundred times as large. */
    assert_true(decide_erasure(l, 0, DELTA_DEPTH_MAX / 2, true));
    carry_out_erasure(l);
    check_log(l);
    leader_free(l);
}

static void a_chain_needs_the_level_and_ends_after_a_day(void **state)
{
    struct leader *l = leader_new(*state, 1, 3000);
    l->format = feature_level(FEATURE_DELTAS) - 1;
    assert_true(put_alone(l, 0, "a") > 3000 && put_alone(l, 0, "b") > 3000);
    l->format++;
    assert_true(put_alone(l, 0, "c") > 3000 && put_alone(l, 0, "d") < 200);
    l->time_ms += 24 * 3600 * 1000;
    assert_true(put_alone(l, 0, "e") > 3000 && put_alone(l, 0, "f") < 200);
    leader_free(l);
}

static void an_erased_pod_leaves_the_log_and_its_siblings_stay(void **state)
{
    struct leader *l = leader_new(*state, 1, 3000);
    put(l, 3, "FIRST-PASSWORD");
    assert_in_range(put_alone(l, 4, "in the same entry"), 3000, 3400);
    assert_in_range(put_alone(l, 5, "in a later entry"), 1, 200);
    assert_in_range(put_alone(l, 3, "second_secret"), 1, 200);
    put_alone(l, 3, "harmless!");
    assert_true(log_contains(l->t, "FIRST-PASSWORD") && log_contains(l->t, "second_secret"));
    assert_true(decide_erasure(l, 3, l->world->revision, false));
    carry_out_erasure(l);
    assert_false(log_contains(l->t, "FIRST-PASSWORD") || log_contains(l->t, "second_secret"));
    check_log(l);
    leader_free(l);
}

static void a_successor_in_the_same_entry_survives_the_erasure_of_its_predecessor(void **state)
{
    struct leader *l = leader_new(*state, 1, 3000);
    struct event created = event_of(0, EVENT_CREATED);
    put_alone(l, 0, "old");
    add(l, 0, event_of(0, EVENT_REMOVED));
    created.body = document(l, "new");
    add(l, 0, created);
    assert_in_range(put_alone(l, 0, "newer"), 3000, 3400);
    assert_true(decide_erasure(l, 0, 1, false));
    carry_out_erasure(l);
    check_log(l);
    leader_free(l);
}

static void damage_text(struct scratch *t, const char *text)
{
    glob_t segments;
    buf_auto struct buf file = BUF_INIT;
    mem_auto char *pattern = mem_printf("%s/log/*.mdb", t->dir);
    assert_int_equal(glob(pattern, 0, NULL, &segments), 0);
    size_t size = scratch_size(segments.gl_pathv[0]) + 1;
    assert_ok(t,
              files_read(segments.gl_pathv[0], buf_reserve(&file, size), size, &file.len, &t->err));
    for (size_t at = 0; at + strlen(text) <= file.len; at++)
        if (!memcmp(file.data + at, text, strlen(text))) scratch_flip(segments.gl_pathv[0], at, 1);
    globfree(&segments);
}

static void versions_after_a_damaged_one_are_reported_as_left_out(void **state)
{
    struct scratch *t = *state;
    struct leader *l = leader_new(t, 1, 3000);
    struct past_log log = {.store = t->store};
    put_alone(l, 0, "first");
    put_alone(l, 0, "DECAYS");
    put(l, 0, "third");
    put_alone(l, 1, "unrelated");
    damage_text(t, "DECAYS");
    assert_ok(t, past_log_refresh(&log, &t->err));
    assert_ok(t, past_log_read(&log, 3, 4, NULL, check_event, l, &t->err));
    assert_int_equal(l->read, 1);
    assert_non_null(
        memmem(log.left_out.data, log.left_out.len, "differences", strlen("differences")));
    log_documents_clear(&log.documents);
    buf_free(&log.left_out);
    leader_free(l);
}

/* The damaged delta is the object's only event in its block, so the index does not know of it. */
static void no_erasure_is_planned_around_a_damaged_delta(void **state)
{
    struct scratch *t = *state;
    struct leader *l = leader_new(t, 1, 600);

    struct erasure_plan plan = {.kind = kind_node, .name = STR("a"), .by = STR("carol")};
    for (int block = 0; block < 2; block++) {
        put_alone(l, 0, block ? "DECAYS" : "first");
        for (int i = 0; i < BLOCK_REVISIONS + 50; i++) put_alone(l, 1, "noise");
    }
    add(l, 0, event_of(0, EVENT_REMOVED));
    commit(l);
    damage_text(t, "DECAYS");
    struct past_log log = {.store = t->store, .index = past_index_new(t->dir)};
    assert_ok(t, past_log_refresh(&log, &t->err));
    assert_int_equal(erasure_plan(&plan, &log), E_CORRUPT);
    assert_non_null(strstr(plan.err.text, "use another master"));
    past_index_free(log.index);
    buf_free(&log.left_out);
    erasure_plan_free(&plan);
    log_documents_clear(&log.documents);
    leader_free(l);
}

static void a_fold_refuses_a_delta_from_another_base(void **state)
{
    struct scratch *t = *state;
    struct leader *l = leader_new(t, 1, 3000);
    buf_auto struct buf entry = BUF_INIT;
    put_alone(l, 0, "a long value that starts the same: 1");
    put(l, 0, "a long value that starts the same: 2");
    l->entry.format = l->format;
    entry_finish(&l->entry, l->time_ms, 3, &entry);
    entry_free(&l->entry);
    delta_writer_forget(l->deltas);
    begin_entry(l);
    put_alone(l, 0, "A long value that starts the same: 1");
    assert_int_equal(world_fold(l->world, 3, buf_str(&entry), &t->err), E_CORRUPT);
    assert_says(t, "but the state has other content");
    assert_int_equal(l->world->revision, 2);
    assert_int_equal(entry_read(buf_str(&entry), check_event, l, &t->err), E_CORRUPT);
    leader_free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(any_history_stays_readable_through_erasures_and_drops),
        story(small_updates_of_a_large_object_average_under_a_kilobyte),
        story(a_chain_needs_the_level_and_ends_after_a_day),
        story(an_erased_pod_leaves_the_log_and_its_siblings_stay),
        story(a_successor_in_the_same_entry_survives_the_erasure_of_its_predecessor),
        story(versions_after_a_damaged_one_are_reported_as_left_out),
        story(no_erasure_is_planned_around_a_damaged_delta),
        story(a_fold_refuses_a_delta_from_another_base),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
