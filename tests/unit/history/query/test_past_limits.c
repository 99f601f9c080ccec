/* Questions about the past that are wrong, expensive, or about what the client may not see. */
#include "store/scratch.h"

#include "change/query/queries.h"
#include "history/index/entry_cache.h"
#include "history/index/index_file.h"
#include "history/query/question.h"
#include "history/replay/replay.h"
#include "proto/codec/json.h"

#include <raft.h>

static void append(struct scratch *t, uint64_t revision, struct str payload)
{
    uint64_t index = store_bounds(t->store).last_index + 1;
    struct record record = {index, 1, RAFT_COMMAND, revision, 1000000 + (int64_t)index, payload};
    assert_ok(t, store_append(t->store, &record, 1, &t->err));
    store_committed_set(t->store, index);
}

/* `json`: the object, or NULL. */
static void append_event(struct scratch *t, uint64_t revision, enum event_type type,
                         const struct kind *kind, const char *name, const char *json)
{
    struct event e = {.type = type, .kind = kind, .ns = STR("default"), .name = str_of(name)};
    struct entry_writer w = {0};
    buf_auto struct buf body = BUF_INIT, entry = BUF_INIT;
    if (json) {
        assert_ok(t, json_parse(json, strlen(json), &body, &t->err));
        e.body = doc_from_buf(&body);
    }
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("alice")});
    entry_event(&w, &e);
    entry_finish(&w, 1000000, revision, &entry);
    entry_free(&w);
    append(t, revision, (struct str){entry.data, entry.len});
    doc_unref(e.body);
}

static struct past_log log_new(struct scratch *t)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    t->options.no_sync = true;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    return (struct past_log){.store = t->store};
}

static bool may_list(struct past_reader *r, enum past_right right, const struct kind *kind,
                     struct str ns, struct str name)
{
    (void)r;
    (void)kind;
    (void)ns;
    (void)name;
    return right == PAST_RIGHT_LIST;
}

typedef int answer_fn(struct past_question *q, struct past_log *log);

static int ask(struct scratch *t, struct past_log *log, answer_fn *answer,
               struct past_params params, struct buf *json)
{
    struct past_reader reader = {.may = may_list};
    struct past_question q = {
        .params = params, .reader = &reader, .now_ms = 2000000, .end_ms = UINT64_MAX};
    int rc = past_log_refresh(log, &t->err);
    if (!rc) rc = answer(&q, log);
    if (!rc && json) buf_append(json, q.json.data, q.json.len);
    buf_free(&q.json);
    return rc;
}

static void an_empty_parameter_is_like_none(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    append_event(t, 1, EVENT_CREATED, kind_configmap, "web", "{}");
    const struct past_params objects[] = {
        {.resource = "", .name = "other"},
        {.resource = "", .name = "web"},
        {.resource = "configmaps", .name = ""},
    };
    for (int i = 0; i < 3; i++)
        assert_int_equal(ask(t, &log, past_why, objects[i], NULL), E_INVALID);
    assert_int_equal(
        ask(t, &log, past_outages, (struct past_params){.ns = "", .name = "web"}, NULL), E_INVALID);
}

static void a_question_ends_at_the_last_stored_entry(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    append_event(t, 1, EVENT_CREATED, kind_configmap, "early", "{}");
    store_committed_set(t->store, 2);
    assert_ok(t, past_log_refresh(&log, &t->err));
    assert_int_equal(log.last_revision, 1);
}

/* The zone's error also says when the master has no time zones at all. */
static void an_unknown_time_zone_is_explained(void **state)
{
    struct scratch *t = *state;
    uint64_t revision;
    struct past_log log = log_new(t);
    assert_int_equal(replay_moment(log.store, "00:05@Mars/Olympus", MOMENT_END, &revision, &t->err),
                     E_INVALID);
    assert_non_null(strstr(t->err.text, "unknown time zone Mars/Olympus"));
}

/* kubectl apply keeps a copy of the whole Secret in an annotation. */
static void old_secrets_are_hidden_in_their_copies_too(void **state)
{
    static const char secret[] =
        "{\"metadata\":{\"annotations\":{\"kubectl.kubernetes.io/last-applied-configuration\":"
        "\"{data:{password:aHVudGVyMg==}}\"%s}},\"data\":{\"password\":\"aHVudGVyMg==\"}}";
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    mem_auto char *alone = mem_printf(secret, ""),
                  *beside = mem_printf(secret, ",\"team\":\"red\"");
    append_event(t, 1, EVENT_CREATED, kind_secret, "alone", alone);
    append_event(t, 2, EVENT_CREATED, kind_secret, "beside", beside);
    append_event(t, 3, EVENT_REMOVED, kind_secret, "beside", NULL);
    answer_fn *const answers[] = {past_changes, past_diff};
    for (int i = 0; i < 2; i++) {
        buf_auto struct buf json = BUF_INIT;
        struct past_params params = {.resource = "secrets"};
        assert_ok(t, ask(t, &log, answers[i], params, &json));
        assert_non_null(strstr(json.data, "(hidden)"));
        assert_null(strstr(json.data, "aHVudGVyMg=="));
        if (i == 0) assert_non_null(strstr(json.data, "{\"team\":\"red\"}"));
    }
}

/* The log of a cluster that was restored, or joined late, need not hold the creation of its objects. */
static void objects_older_than_the_log_have_names(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    buf_auto struct buf json = BUF_INIT;
    append_event(t, 1, EVENT_UPDATED, kind_configmap, "web", "{}");
    assert_ok(t, ask(t, &log, past_diff, (struct past_params){0}, &json));
    assert_non_null(strstr(json.data, "\"change\":\"changed\",\"resource\":\"configmaps\","
                                      "\"namespace\":\"default\",\"name\":\"web\""));
}

static void an_answer_ends_in_time(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    append_event(t, 1, EVENT_CREATED, kind_configmap, "web", "{}");
    append_event(t, 2, EVENT_UPDATED, kind_configmap, "web", "{\"data\":{\"a\":\"b\"}}");
    answer_fn *const answers[] = {past_changes, past_diff, past_why};
    for (int i = 0; i < 3; i++) {
        struct past_params params = {.resource = "configmaps", .name = "web"};
        log.end_ms = 0;
        assert_ok(t, ask(t, &log, answers[i], params, NULL));
        log.end_ms = 1;
        assert_int_equal(ask(t, &log, answers[i], params, NULL), E_TOOBIG);
    }
}

/* A page ends after some megabytes, and the next one goes on there. */
static void large_changes_come_in_pages(void **state)
{
    enum { CHANGES = 7, LARGE = 1500 * 1000 };
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    mem_auto char *text = mem_zalloc(LARGE + 1);
    memset(text, 'x', LARGE);
    for (uint64_t i = 1; i <= CHANGES; i++) {
        mem_auto char *body = mem_printf("{\"data\":{\"a\":\"%" PRIu64 "%s\"}}", i, text);
        append_event(t, i, i == 1 ? EVENT_CREATED : EVENT_UPDATED, kind_configmap, "web", body);
    }
    for (int oldest = 0; oldest < 2; oldest++) {
        char next[32] = "";
        uint64_t seen = 0;
        do {
            struct past_params params = {.order = oldest ? "oldest" : "newest", .next = next};
            buf_auto struct buf json = BUF_INIT;
            assert_ok(t, ask(t, &log, past_changes, params, &json));
            assert_true(json.len < 8 * 1000 * 1000);
            for (char *at = json.data; (at = strstr(at, "{\"revision\":")); at++) {
                uint64_t revision = strtoull(at + strlen("{\"revision\":"), NULL, 10);
                if (at[-1] == ':') continue; /* where the log begins and ends */
                assert_int_equal(revision, oldest ? seen + 1 : CHANGES - seen);
                seen++;
            }
            snprintf(next, sizeof next, "%s", strstr(json.data, "\"continue\":\"") + 12);
            *strchrnul(next, '"') = '\0';
        } while (*next);
        assert_int_equal(seen, CHANGES);
    }
}

/* Appends one entry that writes two small ConfigMaps and, between them, a large one whose middle is `round`. */
static void append_round(struct scratch *t, unsigned round, int width)
{
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("alice")});
    for (unsigned i = 0; i < 3; i++) {
        buf_auto struct buf body = BUF_INIT;
        bool is_large = i == 1 && width;
        int pad = is_large ? width : 0;
        mem_auto char *name = is_large ? mem_strdup("large") : mem_printf("c%u-%u", round % 20, i);
        mem_auto char *json =
            mem_printf("{\"data\":{\"a\":\"%*s(%u)%*s\"}}", pad, "", round, pad, "");
        assert_ok(t, json_parse(json, strlen(json), &body, &t->err));
        doc_auto struct doc *doc = doc_from_buf(&body);
        entry_event(&w, &(struct event){.type = round < (is_large ? 1U : 20U) ? EVENT_CREATED
                                                                              : EVENT_UPDATED,
                                        .kind = kind_configmap,
                                        .ns = STR("default"),
                                        .name = str_of(name),
                                        .body = doc});
    }
    entry_finish(&w, 1000000, 3 * round + 1, &entry);
    entry_free(&w);
    append(t, 3 * round + 1, buf_str(&entry));
}

static void lookups_do_not_reread_the_large_entries_of_others(void **state)
{
    enum { ROUNDS = 90 };
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    for (unsigned i = 0; i < ROUNDS; i++) append_round(t, i, i % 2 ? 0 : LARGE_DOCUMENT_BYTES / 2);
    answer_fn *const answers[] = {past_changes, past_diff, past_undo, past_activity};
    for (size_t i = 0; i < COUNT_OF(answers); i++) {
        struct entry_cache entries = {0};
        buf_auto struct buf plain = BUF_INIT, cached = BUF_INIT;
        log.entries = NULL;
        assert_ok(t, ask(t, &log, answers[i], (struct past_params){.since = "200"}, &plain));
        log.entries = &entries;
        assert_ok(t, ask(t, &log, answers[i], (struct past_params){.since = "200"}, &cached));
        assert_string_equal(plain.data, cached.data);
        assert_in_range(entries.loads, 1, 4 * ROUNDS);
        entry_cache_clear(&entries);
        /* A cache that is nearly full adds only outlines, and then starts over. */
        entries.bytes = (16 << 20) - 6000;
        buf_clear(&cached);
        assert_ok(t, ask(t, &log, answers[i], (struct past_params){.since = "200"}, &cached));
        assert_string_equal(plain.data, cached.data);
        entry_cache_clear(&entries);
    }
}

static int changes_in_short(struct past_question *q, struct past_log *log)
{
    q->shortens_values = true;
    return past_changes(q, log);
}

static void long_values_are_shortened_only_on_request(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    buf_auto struct buf whole = BUF_INIT, brief = BUF_INIT, diff = BUF_INIT;
    for (unsigned i = 0; i < 7; i++) append_round(t, i, 500000);
    const struct past_params last = {.since = "19"};
    assert_ok(t, ask(t, &log, past_changes, last, &whole));
    assert_ok(t, ask(t, &log, changes_in_short, last, &brief));
    assert_true(whole.len > 2000000 && !strstr(whole.data, "shortened"));
    assert_true(brief.len < 3000 && strstr(brief.data, " ...\",\"shortened\":true"));
    assert_true(strstr(brief.data, " (5) ") && strstr(brief.data, " (6) "));
    /* The earlier versions take several batches to fold. */
    assert_ok(t, ask(t, &log, past_diff, last, &diff));
    assert_true(strstr(diff.data, " (5) ") && strstr(diff.data, " (6) "));
}

/* However little time there is, the pages together have every change once. */
static void a_late_answer_can_be_continued(void **state)
{
    enum { CHANGES = 300 };
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    struct past_reader reader = {.may = may_list};
    char next[32] = "";
    uint64_t left = CHANGES;
    for (uint64_t i = 1; i <= CHANGES; i++)
        append_event(t, i, i == 1 ? EVENT_CREATED : EVENT_UPDATED, kind_configmap, "web", "{}");
    assert_ok(t, past_log_refresh(&log, &t->err));
    for (unsigned pages = 1; left; pages++) {
        struct past_question q = {.params = {.limit = "1000", .next = next}, .reader = &reader};
        assert_ok(t, past_changes(&q, &log));
        for (char *at = q.json.data; (at = strstr(at, ",\"change\":\"")); at++) left--;
        assert_true(left < CHANGES);
        snprintf(next, sizeof next, "%" PRIu64, left);
        mem_auto char *wanted = mem_printf("\"continue\":\"%s\"", left ? next : "");
        assert_non_null(strstr(q.json.data, wanted));
        assert_true(!left || pages < CHANGES);
        buf_free(&q.json);
    }
}

/* A leader can know that an entry is committed before its own disk has it. */
static void the_log_ends_with_what_is_stored(void **state)
{
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    append_event(t, 1, EVENT_CREATED, kind_configmap, "web", "{}");
    store_committed_set(t->store, 3);
    assert_ok(t, past_log_refresh(&log, &t->err));
    assert_int_equal(log.last_revision, 1);
    append_event(t, 2, EVENT_REMOVED, kind_configmap, "web", NULL);
    store_committed_set(t->store, 3);
    assert_ok(t, past_log_refresh(&log, &t->err));
    assert_int_equal(log.last_revision, 2);
}

/* Nothing is known of what stands behind an unreadable entry, so the index must not deny it. */
static void the_index_does_not_hide_damage(void **state)
{
    enum { PART_REVISIONS = PART_BLOCKS * BLOCK_REVISIONS };
    struct scratch *t = *state;
    struct past_log log = log_new(t);
    mem_auto char *dir = mem_printf("%s/past-index", t->dir);
    log.index = past_index_new(dir);
    append_event(t, 1, EVENT_CREATED, kind_configmap, "before", "{}");
    append(t, 2, STR("damage"));
    append_event(t, 1000, EVENT_CREATED, kind_configmap, "behind", "{}");
    for (uint64_t next = 1; next < 4; next++) { /* the part is in memory, written, and made again */
        struct past_params behind = {.resource = "configmaps", .ns = "default", .name = "behind"};
        buf_auto struct buf json = BUF_INIT;
        int rc = ask(t, &log, past_changes, behind, &json);
        if (!rc) assert_non_null(strstr(json.data, "\"name\":\"behind\""));
        append_event(t, next * PART_REVISIONS + 1, EVENT_CREATED, kind_secret, "later", "{}");
        assert_ok(t, past_log_refresh(&log, &t->err));
        while (past_index_work(log.index, &log)) continue;
    }
    past_index_free(log.index);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        story(an_empty_parameter_is_like_none),
        story(a_question_ends_at_the_last_stored_entry),
        story(an_unknown_time_zone_is_explained),
        story(old_secrets_are_hidden_in_their_copies_too),
        story(objects_older_than_the_log_have_names),
        story(an_answer_ends_in_time),
        story(large_changes_come_in_pages),
        story(lookups_do_not_reread_the_large_entries_of_others),
        story(long_values_are_shortened_only_on_request),
        story(a_late_answer_can_be_continued),
        story(the_log_ends_with_what_is_stored),
        story(the_index_does_not_hide_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
