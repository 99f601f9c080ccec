/* A log with deltas, written as a leader writes it. Every way of reading it must give what was written, also after
 * erasures and drops. */
#include "store/scratch.h"

#include "actors/objects/world/world_bases.h"
#include "base/files.h"
#include "history/erasure/carry_out.h"
#include "history/erasure/check.h"
#include "history/erasure/plan.h"
#include "history/index/past_index.h"
#include "history/replay/kept_past.h"
#include "history/replay/replay.h"
#include "history/retention/drop.h"
#include "history/retention/drop_plan.h"
#include "proto/log/delta_writer.h"
#include "proto/object/object_fields.h"
#include "store/room.h"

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
    uint64_t planned_growth;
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
    return RECORD_DOC(
        FIELD_MAP("metadata", FIELD_MAP("annotations", FIELD_TEXT("value", value))),
        FIELD_MAP("spec", FIELD_TEXT("padding", &padding), FIELD_UINT("length", strlen(value))));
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

#define VALUE  "metadata.annotations.value"
#define LENGTH "spec.length"

/* Records an erasure of these comma-separated fields, or of whole versions, without carrying it out.
 * Returns false if the object has nothing to erase. */
static bool decide_erasure(struct leader *l, unsigned object, uint64_t until, const char *field)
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
                                .now_ms = l->time_ms,
                                .keeps_deltas =
                                    level_has_feature(l->format, FEATURE_ERASED_DELTAS)};
    record_list_auto struct record_list paths = {0};
    struct str rest = str_of(field ? field : ""), path;
    while (rest.n && str_split(&rest, ',', &path)) record_list_add(&paths, FIELD_TEXT(NULL, path));
    record_write(&fields, FIELD_LIST(NULL, &paths));
    if (field) plan.fields = mp_read_buf(&fields);
    int rc = erasure_plan(&plan, &log);
    if (rc && rc != E_CONFLICT && rc != E_NOTFOUND) fail_msg("%s", plan.err.text);
    e.body = doc_ref(plan.body);
    l->planned_growth = plan.growth_bytes;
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
    const struct retention_input input = {t->store, &policy, l->time_ms, l->world->index, 0, 0,
                                          &d,       false,   NULL};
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

/* The entries and the base keyframe as they were at some time. */
struct saved_log {
    struct buf entries[REVISIONS_MAX], base;
    char *base_path;
    uint64_t first, last, until;
    size_t bytes;
};

static struct saved_log *log_save(struct scratch *t)
{
    struct saved_log *saved = mem_new(struct saved_log);
    struct keyframe_place base;
    struct store_cursor *c;
    struct record r;
    saved->first = store_bounds(t->store).first_index;
    assert_ok(t, store_cursor_open(t->store, saved->first, &c, &t->err));
    while (!store_cursor_next(c, &r, NULL)) {
        buf_append(&saved->entries[saved->last = r.index], r.payload.p, r.payload.n);
        saved->bytes += r.payload.n;
    }
    store_cursor_close(c);
    if (keyframe_find_base(t->store, &base, NULL)) return saved;
    saved->base_path = mem_printf("%s/keyframes/%020" PRIu64 ".mdb", t->dir, base.revision);
    assert_ok(t, files_read_all(saved->base_path, &saved->base, &t->err));
    return saved;
}

static void saved_free(struct saved_log *saved)
{
    for (uint64_t i = saved->first; i <= saved->last; i++) buf_free(&saved->entries[i]);
    buf_free(&saved->base);
    mem_free(saved->base_path);
    mem_free(saved);
}

static size_t log_bytes(struct scratch *t)
{
    struct saved_log *saved = log_save(t);
    size_t bytes = saved->bytes;
    saved_free(saved);
    return bytes;
}

static int put_saved(void *ctx, const struct record *r, const struct digest *chain, struct buf *out,
                     struct error *err)
{
    const struct saved_log *saved = ctx;
    (void)chain, (void)err;
    if (r->index <= saved->until)
        buf_append(out, saved->entries[r->index].data, saved->entries[r->index].len);
    return 0;
}

/* Carries out the last erasure, and then gives the start of the log its old form again. That is how a crash leaves
 * it, or a follower that has received only the later entries in erased form. Both must be able to finish it. */
static void carry_out_with_interruption(struct leader *l)
{
    struct scratch *t = l->t;
    struct saved_log *saved = log_save(t);
    carry_out_erasure(l);
    saved->until = saved->first + below(l, (unsigned)(saved->last - saved->first));
    for (uint64_t i = saved->until; i >= saved->first; i = store_segment_of(t->store, i).first - 1)
        assert_ok(t, store_rewrite(t->store, i, put_saved, saved, &t->err));
    if (saved->base_path)
        assert_ok(t, files_replace(saved->base_path, saved->base.data, saved->base.len, 0600, false,
                                   &t->err));
    saved_free(saved);
    check_log(l);
    carry_out_erasure(l);
}

/* Compares the kept changes with what was written, and returns how many there are. */
static unsigned check_kept(struct leader *l)
{
    struct kept_past kept;
    struct kept_change c;
    unsigned count = 0;
    int rc = kept_past_open(&kept, l->t->store, &l->t->err);
    for (; !rc && !(rc = kept_past_next(&kept, &c, &l->t->err)); count++) {
        struct object *before;
        assert_ok(l->t, kept_version_read(c.before, &before, &l->t->err));
        if (before && !digest_equal(&l->written[before->revision].body, &(struct digest){0}))
            assert_memory_equal(doc_digest(before->body), &l->written[before->revision].body,
                                sizeof(struct digest));
        object_unref(before);
        assert_ok(l->t, kept_change_find(&c, NULL, check_event, l, &l->t->err));
    }
    kept_past_close(&kept);
    assert_int_equal(rc, E_NOTFOUND);
    return count;
}

static uint64_t base_bytes(struct scratch *t)
{
    struct keyframe_place base;
    assert_ok(t, keyframe_find_base(t->store, &base, &t->err));
    return base.bytes;
}

static bool base_contains(struct scratch *t, const char *text)
{
    struct saved_log *saved = log_save(t);
    bool found = memmem(saved->base.data, saved->base.len, text, strlen(text)) != NULL;
    saved_free(saved);
    return found;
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
    for (unsigned seed = 1; seed <= (unsigned)scratch_trials(8); seed++) {
        struct leader *l = leader_new(*state, seed, 3000);
        for (int round = 0; round < 8; round++) {
            static const char *const fields[] = {NULL, VALUE, VALUE, LENGTH};
            /* Half of the histories begin before an upgrade. */
            l->format =
                seed % 2 && round < 3 ? feature_level(FEATURE_ERASED_DELTAS) - 1 : LEVEL_NEWEST;
            for (int i = 0; i < 12; i++) write_random_entry(l);
            /* Few objects are erased, so that erasures meet the results of earlier ones. */
            unsigned object = (seed + below(l, 3)) % OBJECTS;
            bool erases = decide_erasure(l, object, l->world->revision - below(l, 10),
                                         fields[below(l, COUNT_OF(fields))]);
            write_random_entry(l);
            if (!below(l, 3)) drop(l, below(l, 2) ? "10s" : "20s,people=1y");
            if (erases) carry_out_with_interruption(l);
            erasures += erases;
            check_log(l);
            check_kept(l);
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
    /* Below the level, erasing a field makes the segment a hundred times as large. */
    l->format = feature_level(FEATURE_ERASED_DELTAS) - 1;
    assert_true(decide_erasure(l, 0, DELTA_DEPTH_MAX / 2, VALUE));
    carry_out_erasure(l);
    assert_in_range(log_bytes(l->t) - l->bytes, 10 << 20, l->planned_growth);
    check_log(l);
    leader_free(l);
}

static void put_numbered(struct leader *l, unsigned object, const char *prefix, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        mem_auto char *value = mem_printf("%s%u", prefix, i);
        struct event e = event_of(object, i ? EVENT_STATUS : EVENT_CREATED);
        e.body = document(l, value);
        e.status = document(l, value + strlen(prefix));
        add(l, object, e);
        commit(l);
    }
}

/* Each erasure adds a few hundred bytes for each version, mostly in its own event. */
static void erased_versions_stay_deltas(void **state)
{
    enum { VERSIONS = 100, PADDING = 30000 };
    static const char *const fields[] = {VALUE, LENGTH, NULL};
    struct leader *l = leader_new(*state, 1, PADDING);
    put_numbered(l, 0, "LEAKED", VERSIONS);
    put_alone(l, 0, "harmless, and of another length");
    assert_true(log_contains(l->t, "LEAKED"));
    for (unsigned i = 0; i < COUNT_OF(fields); i++) {
        size_t before = log_bytes(l->t);
        assert_true(decide_erasure(l, 0, l->world->revision, fields[i]));
        carry_out_with_interruption(l);
        assert_true(log_bytes(l->t) < before + VERSIONS * 350);
        assert_false(log_contains(l->t, "LEAKED"));
        check_log(l);
    }
    leader_free(l);
}

static void several_erasures_are_carried_out_together(void **state)
{
    struct scratch *t = *state;
    struct leader *l = leader_new(t, 1, 6000);
    put_numbered(l, 0, "LEAKED", 20);
    put_alone(l, 0, "harmless, and of another length");
    struct saved_log *saved = log_save(t);
    assert_true(decide_erasure(l, 0, 15, VALUE));
    carry_out_erasure(l);
    assert_true(decide_erasure(l, 0, 10, LENGTH));
    carry_out_erasure(l);
    assert_true(decide_erasure(l, 0, 5, NULL));
    carry_out_erasure(l);
    size_t bytes = log_bytes(t);
    saved->until = saved->last;
    assert_ok(t, store_rewrite(t->store, 1, put_saved, saved, &t->err));
    assert_ok(t, erasures_carry_out(t->store, (uint64_t *)l->world->erasures.data, 3, &t->err));
    assert_int_equal(log_bytes(t), bytes);
    check_log(l);
    saved_free(saved);
    leader_free(l);
}

/* The base keyframe and the log each have a version with the same body. Only the one in the log still has the value,
 * but the keyframe loses the other field too. */
static void a_body_that_returns_is_erased_alike_everywhere(void **state)
{
    struct leader *l = leader_new(*state, 1, 3000);
    put_alone(l, 0, "one");
    l->time_ms += 100 * STEP_MS;
    put_alone(l, 0, "two");
    put_alone(l, 0, "six");
    drop(l, "50s");
    assert_true(decide_erasure(l, 0, l->world->revision, VALUE));
    carry_out_erasure(l);
    put_alone(l, 0, "one");
    put_alone(l, 0, "ten");
    assert_true(decide_erasure(l, 0, l->world->revision, VALUE "," LENGTH));
    carry_out_erasure(l);
    check_log(l);
    leader_free(l);
}

static void create_pod(struct leader *l, unsigned number, enum event_type type)
{
    mem_auto char *name = mem_printf("pod-%u", number);
    struct event e = event_of(4, type);
    e.name = str_of(name);
    if (type == EVENT_CREATED) e.body = document(l, name);
    add(l, 4, e);
}

/* The first sibling that replaces the erased pod as a base is deleted halfway, so a second one is needed. */
static void the_siblings_of_an_erased_pod_stay_deltas(void **state)
{
    enum { PODS = 60, PADDING = 20000 };
    static const char *const fields[] = {NULL, VALUE, "spec.padding"};
    for (unsigned i = 0; i < COUNT_OF(fields); i++) {
        struct leader *l = leader_new(*state, 1, PADDING);
        put(l, 3, "LEAKED");
        for (unsigned pod = 0; pod < PODS; pod++) {
            create_pod(l, pod, EVENT_CREATED);
            if (pod == PODS / 2) create_pod(l, 0, EVENT_REMOVED);
            if (pod % 3 == 2) commit(l);
        }
        add(l, 3, event_of(3, EVENT_REMOVED));
        commit(l);
        assert_true(l->bytes < 2 * PADDING);
        assert_true(decide_erasure(l, 3, l->world->revision, fields[i]));
        carry_out_with_interruption(l);
        assert_true(log_bytes(l->t) < 4 * PADDING);
        assert_true(i == 2 || !log_contains(l->t, "LEAKED"));
        check_log(l);
        leader_free(l);
    }
}

static void kept_changes_are_deltas_before_and_after_an_erasure(void **state)
{
    enum { VERSIONS = 100, PODS = 50, PADDING = 30000, BASE_MAX = 15 * PADDING };
    struct scratch *t = *state;
    struct leader *l = leader_new(t, 1, PADDING);
    put_numbered(l, 0, "LEAKED", VERSIONS);
    put_alone(l, 0, "harmless");
    for (unsigned pod = 0; pod < PODS; pod++) {
        create_pod(l, pod, EVENT_CREATED);
        commit(l);
        create_pod(l, pod, EVENT_REMOVED);
        commit(l);
    }
    unsigned changes = (unsigned)l->world->revision;
    l->time_ms += 100 * STEP_MS;
    /* Older masters could not read deltas, and the next drop packs their changes. */
    l->format = feature_level(FEATURE_KEPT_DELTAS) - 1;
    drop(l, "10s,people=1y");
    assert_true(base_bytes(t) > (uint64_t)VERSIONS * PADDING);
    l->format = LEVEL_NEWEST;
    put_alone(l, 0, "harmless too");
    l->time_ms += 100 * STEP_MS;
    drop(l, "10s,people=1y,size=1Mi");
    assert_true(base_bytes(t) < BASE_MAX);
    assert_true(check_kept(l) > changes && base_contains(t, "LEAKED"));
    assert_true(decide_erasure(l, 0, l->world->revision, VALUE));
    carry_out_erasure(l);
    assert_true(base_bytes(t) < BASE_MAX);
    assert_true(check_kept(l) > changes && !base_contains(t, "LEAKED"));
    assert_ok(t, drop_check(t->store, ignore_line, NULL, &t->err));
    leader_free(l);
}

/* Without the oldest changes, the first remaining one of each object is whole. */
static void the_size_limit_counts_the_bases_of_kept_changes(void **state)
{
    enum { PADDING = 200000, LIMIT = 512 << 10 };
    struct leader *l = leader_new(*state, 1, PADDING);
    for (unsigned i = 0; i < 9; i++) {
        mem_auto char *value = mem_printf("%u", i);
        struct event e = event_of(i % 3, i < 3 ? EVENT_CREATED : EVENT_UPDATED);
        e.body = document(l, value);
        if (i % 3 == 1) {
            doc_unref(e.body);
            mem_auto char *other = mem_printf("%0*u", PADDING, i);
            e.body = RECORD_DOC(FIELD_TEXT("other", other));
        }
        add(l, i % 3, e);
        commit(l);
    }
    l->time_ms += 100 * STEP_MS;
    drop(l, "10s,people=1y,size=1Mi");
    assert_int_equal(check_kept(l), 2);
    assert_true(base_bytes(l->t) < replay_state_bytes(l->world) + LIMIT);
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
    assert_true(decide_erasure(l, 3, l->world->revision, NULL));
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
    assert_true(decide_erasure(l, 0, 1, NULL));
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
    assert_non_null(strstr(plan.err.text, "use another server"));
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
        story(erased_versions_stay_deltas),
        story(several_erasures_are_carried_out_together),
        story(a_body_that_returns_is_erased_alike_everywhere),
        story(the_siblings_of_an_erased_pod_stay_deltas),
        story(kept_changes_are_deltas_before_and_after_an_erasure),
        story(the_size_limit_counts_the_bases_of_kept_changes),
        story(a_chain_needs_the_level_and_ends_after_a_day),
        story(an_erased_pod_leaves_the_log_and_its_siblings_stay),
        story(a_successor_in_the_same_entry_survives_the_erasure_of_its_predecessor),
        story(versions_after_a_damaged_one_are_reported_as_left_out),
        story(no_erasure_is_planned_around_a_damaged_delta),
        story(a_fold_refuses_a_delta_from_another_base),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
