/* With the index, queries give the same answers and read only the entries that those need. */
#include "history/leader_log.h"

#include "base/clock.h"
#include "history/index/entry_cache.h"
#include "history/index/vitals.h"
#include "history/query/devices/devices.h"
#include "history/query/search/search.h"
#include "history/repair/repair.h"
#include "history/repair/startable.h"
#include "proto/codec/base64.h"

enum { ENTRY_EVENTS = 32, ENTRIES = 2 * VITALS_CHUNK_REVISIONS / ENTRY_EVENTS + 4, FEW = 40 };
#define GPU_POD "{'metadata':{},'spec':{'containers':[{'resources':{'limits':{'a.io/gpu':'1'}}}]}}"

static void write_rare_events(struct leader_log *l, int entry)
{
    if (entry == 10) leader_put(l, kind_configmap, "shop/c", "a Needle-1", 0);
    if (entry == 30) leader_put(l, kind_configmap, "shop/c", "none", 0);
    if (entry == 50) leader_put(l, kind_service, "shop/needle-1", "none", 0);
    if (entry == 70) leader_put(l, kind_secret, "shop/s", "classified", 0);
    if (entry == 90) leader_put(l, kind_service, "shop/encoded", "bmVlZGxlLTE=", 0);
    if (entry == 110) leader_put(l, kind_endpoints, "shop/large", "needle-1", LARGE_DOCUMENT_BYTES);
    if (entry == 130) leader_put(l, kind_endpoints, "shop/next", "needle-1", 0);
    if (entry == 150)
        leader_write(l, kind_pod, "shop/gpu", (struct event){.body = quoted_doc(GPU_POD)});
    if (entry == 170)
        leader_write(l, kind_pod, "shop/gpu",
                     (struct event){EVENT_UNSCHEDULABLE, .condition.message = STR("needle-1")});
    if (entry == 190)
        leader_write(l, kind_pod, "shop/gpu", (struct event){EVENT_BOUND, .node = STR("n")});
    if (entry == 600) leader_remove(l, kind_service, "shop/encoded");
    if (entry == 700)
        leader_write(l, kind_pod, "shop/gpu",
                     (struct event){EVENT_STATUS, .status = quoted_doc("{'n':471}")});
    if (entry == 800) leader_remove(l, kind_pod, "shop/gpu");
}

/* Every entry has a pod in the namespace shop, and ConfigMaps that a person wrote in another one. */
static struct past_log write_indexed_log(struct leader_log *l)
{
    struct past_log log = {.store = l->t->store,
                           .index = past_index_new(leader_path(l, "past-index"))};
    doc_auto struct doc *body = padded_doc("needle-1", 0);
    for (int i = 0; i < ENTRIES; i++) {
        l->batches = true;
        l->user = "system:robot";
        leader_put(l, kind_pod, leader_text(l, "shop/p%d", i), "common", 0);
        l->user = "carol";
        write_rare_events(l, i);
        leader_put(l, kind_configmap, "other/c", "none", 0);
        while (l->entry.event_count < ENTRY_EVENTS)
            entry_event(&l->entry, &(struct event){EVENT_UPDATED, kind_configmap, STR("other"),
                                                   STR("c"), .body = body});
        leader_commit(l);
    }
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    while (vitals_work(&log)) continue;
    return log;
}

static void free_log(struct past_log *log)
{
    past_index_free(log->index);
    log_documents_clear(&log->documents);
    attributions_clear(&log->attributions);
}

struct row {
    int (*answer)(struct past_question *, struct past_log *);
    const char *text, *part; /* What to search for, and a part of the answer. */
    uint64_t loads;
    struct past_params params;
    const struct kind *hidden;
};
static const struct kind *hidden_kind;

static bool may_list(struct past_reader *r, enum past_right right, const struct kind *kind,
                     struct str ns, struct str name)
{
    (void)r, (void)ns;
    return right == PAST_RIGHT_LIST && (kind != hidden_kind || str_is(name, "encoded"));
}

static const char *ask(struct leader_log *l, struct past_log *log, const struct row *row)
{
    buf_auto struct buf sought = BUF_INIT;
    struct past_reader reader = {.may = may_list};
    if (row->text) base64_encode(str_of(row->text), &sought);
    struct past_question q = {row->params, sought.data, .reader = &reader, .now_ms = l->time_ms,
                              .end_ms = UINT64_MAX};
    hidden_kind = row->hidden;
    q.params.ns = "shop";
    if (row->answer(&q, log)) fail_msg("%s", q.err.text);
    log_documents_clear(&log->documents);
    return leader_keep(l, buf_detach(&q.json));
}

static void expect_row(struct leader_log *l, struct past_log *log, const struct row *row)
{
    struct entry_cache entries = {0};
    struct past_index *index = log->index;
    assert_ok(l->t, past_log_refresh(log, &l->t->err));
    log->entries = &entries;
    const char *fast = ask(l, log, row);
    entry_cache_clear(&entries);
    log->entries = NULL;
    log->index = NULL;
    assert_string_equal(fast, ask(l, log, row));
    log->index = index;
    if (!strstr(fast, row->part)) fail_msg("no %s in %s", row->part, fast);
    assert_in_range(entries.loads, 0, row->loads);
}

static void the_index_saves_reads_and_changes_no_answer(void **state)
{
    const struct row rows[] = {
        {past_search, "absent", "\"hiddenSecrets\":1", .loads = FEW},
        {past_search, "needle-1", "\"base64\":true", .loads = FEW},
        {past_search, "needle-1", "\"hidden\":1", FEW, .hidden = kind_service},
        {past_search, "needle-1", "\"continue\":\"1633", 2 * FEW, .params.limit = "2"},
        {past_search, "needle-1", "status.conditions", FEW, .params.resource = "pods"},
        {past_search, "needle-1", "encoded", ENTRIES, .params.since = "2000"},
        {past_search, "471", "status.n", .loads = FEW},
        {past_search, "common", "p99", .loads = ENTRIES},
        {past_devices, NULL, "\"to\":{\"revision\":25602", FEW, .params.since = "1"},
        {past_devices, NULL, "\"to\":{\"revision\":25602", FEW, .params.since = "7000"},
        {past_changes, NULL, "Needle", 4, .params.resource = "cm"},
        {past_changes, NULL, "Needle", FEW, .params.people = "true"},
        {past_changes, NULL, "Needle", FEW, .params.user = "carol"},
    };
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    for (size_t i = 0; i < COUNT_OF(rows); i++) expect_row(l, &log, &rows[i]);
    struct chunk_file f = {0};
    chunk_file_read(&log, 0, (struct chunk_sections){0}, &f);
    const uint64_t places[] = {
        20, sizeof f.head + f.head.packed[CHUNK_BUCKETS + vitals_sections(STR("shop")).first] + 20};
    for (size_t i = 0; i < COUNT_OF(places); i++) {
        scratch_flip(leader_path(l, "past-index/0.vitals"), places[i], 1);
        expect_row(l, &log, &(struct row){past_search, "needle-1", "encoded", .loads = ENTRIES});
        assert_false(files_exists(leader_path(l, "past-index/0.vitals")));
        while (vitals_work(&log)) continue;
        expect_row(l, &log, &rows[1]);
    }
    chunk_file_free(&f);
    free_log(&log);
}

static const struct chunk_sections all_sections = {0, CHUNK_SECTIONS};

static bool first_file_has(struct past_log *log, const char *text)
{
    chunk_file_auto struct chunk_file f = {0};
    buf_auto struct buf bytes = BUF_INIT;
    chunk_file_read(log, 0, all_sections, &f);
    assert_true(chunk_file_unpack(&f, all_sections, &bytes));
    return bytes.len && memmem(bytes.data, bytes.len, text, strlen(text));
}

static void erased_and_dropped_values_leave_the_index(void **state)
{
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    chunk_file_auto struct chunk_file late = {0};
    uint64_t epoch = chunk_files_epoch();
    assert_true(first_file_has(&log, "a Needle"));
    assert_false(first_file_has(&log, "classified"));
    chunk_file_read(&log, 0, all_sections, &late);
    leader_put_file(l, "past-index/0.vitals.tmp", "a Needle");
    leader_erase(l, (struct erasure_plan){0});
    chunk_file_write(&log, 0, epoch, &late);
    assert_int_equal(leader_count_files(l, "past-index/0.*"), 0);
    assert_int_equal(leader_count_files(l, "past-index/1.*"), 1);
    while (vitals_work(&log)) continue;
    assert_false(first_file_has(&log, "a Needle"));
    expect_row(l, &log, &(struct row){past_search, "erin", ERASED_ANNOTATION, .loads = FEW});
    leader_drop(l, "5m");
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    vitals_work(&log);
    assert_int_equal(leader_count_files(l, "past-index/0.*"), 0);
    free_log(&log);
}

static void values_that_a_repair_cuts_off_leave_the_index(void **state)
{
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    free_log(&log);
    assert_ok(l->t, startable_cut(l->t->store, 5, &l->t->err));
    assert_int_equal(leader_count_files(l, "past-index/*"), 0);
}

static void the_values_of_lost_entries_leave_the_index(void **state)
{
    struct leader_log *l = *state;
    l->t->options.repairs = true;
    scratch_reopen(l->t);
    struct past_log log = write_indexed_log(l);
    leader_keyframe(l);
    leader_roll(l);
    leader_damage(l, "log", 1, "a Needle");
    store_note_damage(l->t->store, DAMAGE_SEGMENT, 1, &(struct error){0});
    struct repair *r = repair_new(l->t->store);
    repair_begin(r, &(struct repair_situation){.now_ms = 1, .voters = 1});
    while (repair_run(r) != REPAIR_DONE) continue;
    repair_free(r);
    assert_true(store_lost_until(l->t->store));
    assert_false(first_file_has(&log, "a Needle"));
    while (vitals_work(&log)) continue;
    assert_false(first_file_has(&log, "a Needle"));
    assert_int_equal(leader_count_files(l, "past-index/1.vitals"), 1);
    buf_free(&log.left_out);
    free_log(&log);
}

static void a_damaged_file_is_replaced_by_the_query_that_finds_it(void **state)
{
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    chunk_file_auto struct chunk_file f = {0};
    scratch_flip(leader_path(l, "past-index/0.vitals"), 20, 1);
    assert_true(vitals_get(&log, 0, UINT64_MAX, &f));
    assert_int_equal(leader_count_files(l, "past-index/0.vitals"), 1);
    free_log(&log);
}

static void deleted_texts_return_in_the_next_round(void **state)
{
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    scratch_remove(leader_path(l, "past-index"));
    past_index_vitals(log.index)->restart_ms = 0;
    while (vitals_work(&log)) continue;
    assert_true(first_file_has(&log, "a Needle"));
    free_log(&log);
}

static void under_heavy_load_the_newest_chunks_wait_for_their_texts(void **state)
{
    struct leader_log *l = *state;
    struct past_log log = write_indexed_log(l);
    struct vitals_store *s = past_index_vitals(log.index);
    assert_ok(l->t, chunk_files_discard(s->dir, 0, UINT64_MAX, &l->t->err));
    s->busy_since_revision = 0;
    s->busy_since_ms = clock_now_ms();
    s->busy_until_ms = UINT64_MAX;
    vitals_work(&log);
    assert_int_equal(leader_count_files(l, "past-index/*.vitals"), 0);
    s->busy_until_ms = 0;
    while (vitals_work(&log)) continue;
    assert_true(first_file_has(&log, "a Needle"));
    free_log(&log);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(the_index_saves_reads_and_changes_no_answer),
        leader_story(erased_and_dropped_values_leave_the_index),
        leader_story(values_that_a_repair_cuts_off_leave_the_index),
        leader_story(the_values_of_lost_entries_leave_the_index),
        leader_story(a_damaged_file_is_replaced_by_the_query_that_finds_it),
        leader_story(deleted_texts_return_in_the_next_round),
        leader_story(under_heavy_load_the_newest_chunks_wait_for_their_texts),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
