/* A fold that leaves out what is needless ends in the state of one that leaves out nothing. */
#include "actors/follower.h"

#include "actors/objects/world/fast_replay.h"
#include "proto/codec/json.h"
#include "proto/log/erased_entry.h"

enum { ENTRIES_MAX = 120, EVENTS_MAX = 6 };

struct random_log {
    uint64_t seed, revision, recorded_until;
    unsigned count, names, removals;
    struct buf entries[ENTRIES_MAX];
};

static unsigned below(struct random_log *l, unsigned n)
{
    l->seed = l->seed * 6364136223846793005u + 1442695040888963407u;
    return (unsigned)(l->seed >> 33) % n;
}

static struct doc *some_doc(struct random_log *l)
{
    buf_auto struct buf packed = BUF_INIT;
    mem_auto char *text = mem_printf("{\"metadata\":{},\"phase\":\"%u\"}", below(l, 4));
    assert_int_equal(json_parse(text, strlen(text), &packed, NULL), 0);
    return doc_new(packed.data, packed.len);
}

static struct doc *some_erased_doc(struct random_log *l)
{
    struct doc *was = some_doc(l);
    if (below(l, 2)) return was; /* made from an erased one */
    struct doc *erased = expired_body(doc_digest(was));
    doc_unref(was);
    return erased;
}

/* Also events that do not apply, and those of pods for other kinds. */
static void add_event(struct random_log *l, struct entry_writer *w)
{
    static const char *const words[] = {"a", "b", "c", "d", "e", "f"};
    const struct kind *kinds[] = {kind_pod, kind_pod, kind_job, kind_namespace};
    struct txn txn = {.user = STR("tester"), .request.bytes[0] = (unsigned char)below(l, 40)};
    struct event e = {.type = (enum event_type)(1 + below(l, EVENT_PAST_DROPPED)),
                      .kind = kinds[below(l, 4)],
                      .name = str_of(words[below(l, l->names)]),
                      .node = str_of(words[below(l, 2)]),
                      .deleted_s = 1 + below(l, 9),
                      .bumps_generation = !below(l, 4),
                      .embeds_uid = below(l, 2)};
    if (e.type == EVENT_REMOVED && below(l, 4) >= l->removals) e.type = EVENT_STATUS;
    bool may_lack_body = e.type == EVENT_STATUS || e.type == EVENT_DELETING;
    if (e.kind != kind_namespace) e.ns = str_of(words[!below(l, 4)]);
    if (!may_lack_body || below(l, 2)) e.body = some_doc(l);
    e.status = some_doc(l);
    for (unsigned i = 0; i < 4; i++) e.condition.all[i] = str_of(words[below(l, 3)]);
    /* A fork of a recording has recorded and ordinary events. */
    if (e.type <= EVENT_REMOVED && l->revision < l->recorded_until)
        e.source = (struct event_source){1 + below(l, 1000), 7};
    entry_txn(w, &txn);
    entry_event(w, &e);
    doc_unref(e.body);
    doc_unref(e.status);
}

static void erase_something(struct random_log *l, struct buf *entry, uint64_t revision)
{
    struct erased_version v = {revision, below(l, 2) ? some_erased_doc(l) : NULL,
                               below(l, 2) ? some_erased_doc(l) : NULL};
    struct buf erased = BUF_INIT;
    assert_int_equal(
        erased_entry_write(buf_str(entry), &(struct digest){0}, revision, &v, 1, &erased, NULL), 0);
    buf_free(entry);
    *entry = erased;
    doc_unref(v.body);
    doc_unref(v.status);
}

static void log_make(struct random_log *l, uint64_t seed)
{
    *l = (struct random_log){.seed = seed, .recorded_until = seed % 4 ? 0 : seed};
    l->names = 1 + below(l, 3);
    l->removals = below(l, 5);
    for (unsigned count = 1 + below(l, ENTRIES_MAX); l->count < count; l->count++) {
        struct entry_writer w;
        struct buf *entry = &l->entries[l->count];
        unsigned events = below(l, 20) ? 1 + below(l, EVENTS_MAX) : 0;
        if (!events) l->revision += (uint64_t)below(l, 3) << 40;
        entry_begin(&w);
        w.format = 1 + below(l, LEVEL_NEWEST);
        for (unsigned i = 0; i < events; i++) add_event(l, &w);
        entry_finish(&w, 1000 + 100 * l->count, l->revision + 1, entry);
        entry_free(&w);
        if (events && !below(l, 5)) erase_something(l, entry, l->revision + 1 + below(l, events));
        l->revision += events;
    }
}

static void log_free(struct random_log *l)
{
    for (unsigned i = 0; i < l->count; i++) buf_free(&l->entries[i]);
}

/* Between two entries the log has one of Raft's. */
static uint64_t index_of(unsigned entry)
{
    return 2 * entry + 1;
}

static struct world *fold_all(const struct random_log *l, unsigned count)
{
    struct world *w = world_new("cluster");
    for (unsigned i = 0; i < count; i++)
        assert_int_equal(world_fold(w, index_of(i), buf_str(&l->entries[i]), NULL), 0);
    return w;
}

/* Returns the first error. *folded: how many entries were needed. */
static int fold_needed(struct world *w, const struct random_log *l, unsigned from, unsigned *folded)
{
    struct fast_replay *s = fast_replay_begin(w);
    struct selected_events *e;
    struct entry_summary *seen;
    struct error err = {0};
    int rc = 0;
    for (unsigned i = from; !rc && i < l->count; i++)
        if (!(rc = entry_summary_read(&seen, buf_str(&l->entries[i]), &err)))
            rc = fast_replay_scan(s, index_of(i), seen, &err);
    fast_replay_plan(s);
    for (uint64_t i = index_of(from); !rc && (i = fast_replay_next_needed(s, i)); i++, ++*folded) {
        if (!(rc = fast_replay_select(s, &e, buf_str(&l->entries[i / 2]), &err)))
            assert_int_equal(fast_replay_fold(s, e, NULL), 0);
    }
    fast_replay_end(s);
    return rc;
}

static struct records records_of(struct world *w)
{
    struct records r = {0};
    struct world_image *image = world_image_take(w);
    assert_int_equal(world_image_write(image, record_keep, &r, NULL), 0);
    world_image_free(image);
    return r;
}

/* Their keyframes also hold requests, erasures and the format. Frees both. */
static bool worlds_agree(struct world *a, struct world *b)
{
    struct records x = records_of(a), y = records_of(b);
    bool same = digest_equal(&a->digest, &b->digest) && a->revision == b->revision &&
                a->index == b->index && a->time_ms == b->time_ms &&
                str_eq(buf_str(&x.bytes), buf_str(&y.bytes));
    buf_free(&x.bytes);
    buf_free(&y.bytes);
    world_free(a);
    world_free(b);
    return same;
}

static void random_logs_lead_to_the_same_state(void **state)
{
    const char *given = getenv("SEEDS");
    unsigned seen = 0, folded = 0, seeds = given ? (unsigned)atoi(given) : 150;
    (void)state;
    for (unsigned seed = 1; seed <= seeds; seed++) {
        struct random_log l;
        log_make(&l, seed);
        unsigned from = seed % 2 ? below(&l, l.count + 1) : 0;
        struct world *w = fold_all(&l, from);
        assert_int_equal(fold_needed(w, &l, from, &folded), 0);
        if (!worlds_agree(w, fold_all(&l, l.count))) fail_msg("seed %u", seed);
        seen += l.count - from;
        log_free(&l);
    }
    assert_true(folded < seen * 3 / 4);
}

/* A survey looks into a document only if it folds an event with it. Checksums and the chain protect the others. */
static bool only_documents_are_damaged(struct str entry)
{
    struct entry_summary *seen = NULL;
    struct opened_entry *e = NULL;
    struct error err = {0};
    bool only = entry_open(&e, entry, &err) && !entry_summary_read(&seen, entry, &err);
    entry_close(e);
    if (seen) entry_summary_free(seen);
    return only;
}

static void damage_is_found_also_in_what_is_needless(void **state)
{
    unsigned refused = 0, folded = 0;
    (void)state;
    for (unsigned seed = 1; seed <= 150; seed++) {
        struct random_log l;
        log_make(&l, seed);
        struct buf *entry = &l.entries[below(&l, l.count) / 4];
        entry->data[below(&l, (unsigned)entry->len)] ^= (char)(1 << below(&l, 8));
        struct world *all = world_new("cluster"), *needed = world_new("cluster");
        int rc = 0;
        for (unsigned i = 0; !rc && i < l.count; i++)
            rc = world_fold(all, index_of(i), buf_str(&l.entries[i]), &(struct error){0});
        int found = fold_needed(needed, &l, 0, &folded);
        if (found || !only_documents_are_damaged(buf_str(entry))) assert_int_equal(found, rc);
        if (!worlds_agree(all, needed) && !rc) fail_msg("seed %u", seed);
        refused += found != 0;
        log_free(&l);
    }
    assert_true(refused > 30);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_logs_lead_to_the_same_state),
        cmocka_unit_test(damage_is_found_also_in_what_is_needless),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
