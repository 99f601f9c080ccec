/* Questions about the past, on a log that the test writes. */
#include "store/scratch.h"

#include "base/files.h"
#include "history/query/change_json.h"
#include "history/query/question.h"
#include "history/query/states/object_states.h"
#include "history/query/states/page_states.h"
#include "history/replay/replay.h"
#include "proto/codec/json.h"
#include "proto/scalar/timefmt.h"

enum { NAMES = 40, ENTRY_EVENTS = 500 };

struct fixture {
    struct scratch *t;
    struct past_log log;
    uint64_t revisions;
    bool exists[NAMES];
    unsigned seed;
    struct callers_known callers;
};

static struct doc *random_doc(unsigned value)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 2);
    mp_put_z(&b, "metadata");
    mp_put_map(&b, 0);
    mp_put_z(&b, "data");
    mp_put_map(&b, 1);
    mp_put_z(&b, "value");
    mp_put_uint(&b, value);
    return doc_from_buf(&b);
}

static const struct kind *kind_of(unsigned i)
{
    if (i % 5 == 0) return kind_by_key(STR("crontabs.stable.example.com"));
    return i % 2 ? kind_configmap : kind_deployment;
}

static struct doc *caller_called(const char *user)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 1);
    mp_put_z(&b, "user");
    mp_put_z(&b, user);
    return doc_from_buf(&b);
}

/* An event that a leader could have written: objects are created, changed and removed. */
static void add_event(struct fixture *s, struct entry_writer *w, unsigned names)
{
    unsigned i = (unsigned)rand() % names, what = (unsigned)rand() % 10;
    char name[16];
    snprintf(name, sizeof name, "o%u", i);
    struct event e = {.kind = kind_of(i), .ns = STR("default"), .name = str_of(name)};
    e.type = !s->exists[i] ? EVENT_CREATED
             : what == 0   ? EVENT_REMOVED
             : what < 4    ? EVENT_STATUS
             : what < 8    ? EVENT_UPDATED
             : what == 8   ? EVENT_DELETING
                           : EVENT_CONDITION;
    if (e.type == EVENT_CREATED) s->exists[i] = true;
    if (e.type == EVENT_REMOVED) s->exists[i] = false;
    if (e.type == EVENT_CREATED || e.type == EVENT_UPDATED ||
        (what == 1 && e.kind == kind_deployment))
        e.body = random_doc((unsigned)rand() % 4);
    if (e.type == EVENT_STATUS) e.status = random_doc((unsigned)rand() % 4);
    if (e.type == EVENT_DELETING) e.deleted_s = 1 + rand() % 1000;
    if (e.type == EVENT_CONDITION)
        e.condition.type = STR("Ready"), e.condition.status = STR("True");
    struct doc *caller = i % 4 ? NULL : caller_called(i % 8 ? "root" : "bob");
    struct str user = i % 3 == 0 ? STR("bob") : i % 3 == 1 ? STR("alice") : STR("system:node:n1");
    entry_txn(w, &(struct txn){.user = user, .client = caller});
    entry_event(w, &e);
    doc_unref(caller);
    doc_unref(e.body);
    doc_unref(e.status);
}

static void append(struct fixture *s, unsigned events, unsigned names)
{
    struct scratch *t = s->t;
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    entry_begin(&w);
    w.known = &s->callers;
    for (unsigned i = 0; i < events; i++) add_event(s, &w, names);
    int64_t time_ms = 1000000 + (int64_t)s->revisions;
    entry_finish(&w, time_ms, s->revisions + 1, &entry);
    entry_free(&w);
    uint64_t index = store_bounds(t->store).last_index + 1;
    struct record record = {index, 1, 1, s->revisions + 1, time_ms, {entry.data, entry.len}};
    assert_ok(t, store_append(t->store, &record, 1, &t->err));
    store_committed_set(t->store, index);
    s->revisions += events;
}

static struct fixture fixture_new(struct scratch *t)
{
    static const struct store_identity identity = {"5f0e2c0a-0000-4000-8000-000000000001", 1};
    const char *text = getenv("SEED");
    struct fixture s = {.t = t, .seed = text ? (unsigned)atoi(text) : 5};
    srand(s.seed);
    t->options.no_sync = true;
    t->options.segment_bytes = 0;
    scratch_open(t);
    assert_ok(t, store_identity_set(t->store, &identity, &t->err));
    assert_ok(t, store_hard_state_set(t->store, 1, 0, &t->err));
    s.log.store = t->store;
    return s;
}

static void put_object(const struct object *o, struct buf *out)
{
    buf_puts(out, "");
    if (o) object_put_doc(o, NULL, out);
}

/* An object's state from its own events is that of a replay of the whole cluster. */
static void states_are_those_of_a_replay(void **state)
{
    struct fixture s = fixture_new(*state);
    for (int i = 0; i < 60; i++) append(&s, 1 + (unsigned)rand() % 60, NAMES);
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
    struct object_states states = {.log = &s.log};
    for (int i = 0; i < 200; i++) {
        buf_auto struct buf one = BUF_INIT, all = BUF_INIT;
        uint64_t revision = 1 + (uint64_t)rand() % s.revisions;
        unsigned n = (unsigned)rand() % NAMES;
        char name[16];
        snprintf(name, sizeof name, "o%u", n);
        const struct kind *kind = kind_of(n);
        struct object *o = NULL;
        struct replay *r;
        assert_ok(s.t, object_states_at(&states, kind, STR("default"), str_of(name), revision, &o,
                                        &s.t->err));
        assert_ok(s.t, replay_open(&r, s.t->store, revision, &s.t->err));
        assert_ok(s.t, replay_to(r, revision, &s.t->err));
        put_object(o, &one);
        put_object(world_get(replay_world(r), kind, istr_of("default"), str_of(name)), &all);
        if (one.len != all.len || memcmp(one.data, all.data, one.len) != 0)
            fail_msg("seed %u: %s at revision %" PRIu64, s.seed, name, revision);
        object_unref(o);
        replay_close(r);
    }
    object_states_free(&states);
    callers_forget(&s.callers);
}

/* --- the states of a page --- */

struct some_events {
    struct past_events all;
    unsigned share; /* every so many are taken, at random */
};

static bool wants_some(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    const struct some_events *some = ctx;
    (void)txn;
    (void)revision;
    (void)e;
    return (unsigned)rand() % some->share == 0;
}

static int add_some(void *ctx, const struct entry_head *head, const struct txn *txn,
                    uint64_t revision, const struct event *e)
{
    past_events_add(&((struct some_events *)ctx)->all, head, txn, revision, e);
    return 0;
}

static void expect_same_change(struct fixture *s, struct object_states *states,
                               const struct past_event *e, struct page_states *page)
{
    struct object *before, *after, *wanted_before, *wanted_after;
    buf_auto struct buf got = BUF_INIT, wanted = BUF_INIT;
    assert_ok(s->t, object_states_around(states, e, &wanted_before, &wanted_after, &s->t->err));
    page_states_next(page, &before, &after);
    change_put_json(&(struct past_change){e, wanted_before, wanted_after, {0}, NULL}, NULL,
                    HIDING_DATA, false, &wanted);
    change_put_json(&(struct past_change){e, before, after, {0}, NULL}, NULL, HIDING_DATA, false,
                    &got);
    if (strcmp(got.data, wanted.data) != 0)
        fail_msg("seed %u, revision %" PRIu64 ":\n%s\n%s", s->seed, e->revision, wanted.data,
                 got.data);
    object_unref(before);
    object_unref(after);
    object_unref(wanted_before);
    object_unref(wanted_after);
}

/* Whatever the changes of a page are, they say what all events of their objects say. */
static void a_page_needs_few_events(void **state)
{
    struct fixture s = fixture_new(*state);
    mem_auto char *dir = mem_printf("%s/past-index", s.t->dir);
    for (int i = 0; i < 60; i++) append(&s, 1 + (unsigned)rand() % 120, NAMES);
    for (int i = 0; i < 200; i++) {
        struct some_events some = {.share = i % 2 ? 1 : 1 + (unsigned)rand() % 30};
        if (i == 100) s.log.index = past_index_new(dir);
        assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
        uint64_t from = 1 + (uint64_t)rand() % s.revisions, to = from + (uint64_t)rand() % 300;
        assert_ok(s.t, past_log_read(&s.log, from, to, wants_some, add_some, &some, &s.t->err));
        const struct past_event **events = mem_alloc((some.all.count + 1) * sizeof *events);
        for (size_t k = 0; k < some.all.count; k++) events[k] = &some.all.items[k];
        struct object_states states = {.log = &s.log};
        struct page_states *page;
        assert_ok(s.t, page_states_read(&page, &s.log, events, some.all.count, some.share == 1,
                                        &s.t->err));
        for (size_t k = 0; k < some.all.count; k++)
            expect_same_change(&s, &states, events[k], page);
        page_states_free(page);
        object_states_free(&states);
        past_events_clear(&some.all);
        mem_free(events);
    }
    past_index_free(s.log.index);
    callers_forget(&s.callers);
}

static bool may_all(struct past_reader *r, enum past_right right, const struct kind *kind,
                    struct str ns, struct str name)
{
    (void)r;
    (void)kind;
    (void)ns;
    (void)name;
    return right == PAST_RIGHT_LIST;
}

static struct buf ask(struct fixture *s, struct past_params params)
{
    struct past_reader reader = {.may = may_all};
    struct past_question q = {
        .params = params, .reader = &reader, .now_ms = s->log.last_ms + 1000, .end_ms = UINT64_MAX};
    assert_ok(s->t, past_log_refresh(&s->log, &s->t->err));
    int rc = past_changes(&q, &s->log);
    if (rc) fail_msg("%s", q.err.text);
    return q.json;
}

static const struct past_params questions[] = {
    {.resource = "cm", .ns = "default", .name = "o1"},
    {.user = "bob", .limit = "7", .order = "oldest", .since = "130000"},
    {.resource = "deploy", .ns = "default", .name = "o38"}, /* only at the beginning */
    {.user = "root", .limit = "7", .since = "130000"},      /* always in another name */
    {.user = "nobody"},
    {.people = "true", .resource = "deploy", .since = "130000"}, /* some in the name of a node */
};
enum { QUESTIONS = sizeof questions / sizeof *questions, QUICK = 2 /* also without an index */ };

static void ask_without_index(struct fixture *s, int count, struct buf answers[])
{
    s->log.index = NULL;
    for (int i = 0; i < count; i++) {
        buf_free(&answers[i]);
        answers[i] = ask(s, questions[i]);
    }
}

static void expect_answers(struct fixture *s, struct past_index *index, int count,
                           const struct buf answers[])
{
    s->log.index = index;
    for (int i = 0; i < count; i++) {
        buf_auto struct buf got = ask(s, questions[i]);
        if (got.len != answers[i].len || memcmp(got.data, answers[i].data, got.len) != 0)
            fail_msg("question %d:\n%.2000s\n%.2000s", i, answers[i].data, got.data);
    }
}

static void damage(const char *path, off_t from)
{
    int fd = open(path, O_RDWR);
    assert_true(fd >= 0);
    for (off_t at = from; at < lseek(fd, 0, SEEK_END); at += 4096)
        assert_int_equal(pwrite(fd, "damage", 6, at), 6);
    close(fd);
}

/* Without files, with them, with a damaged one after a restart, and after more was appended. */
static void the_index_changes_no_answer(void **state)
{
    struct fixture s = fixture_new(*state);
    struct buf answers[QUESTIONS] = {0};
    mem_auto char *dir = mem_printf("%s/past-index", s.t->dir);
    mem_auto char *first = mem_printf("%s/0.index", dir);
    struct past_index *index = past_index_new(dir);
    for (int i = 0; i < 5; i++) append(&s, 100, NAMES);
    while (s.revisions < 135000) append(&s, ENTRY_EVENTS, 6);
    ask_without_index(&s, QUESTIONS, answers);
    expect_answers(&s, index, QUESTIONS, answers);
    assert_true(past_index_work(index, &s.log));
    assert_false(past_index_work(index, &s.log));
    expect_answers(&s, index, QUESTIONS, answers);

    past_index_free(index);
    damage(first, 0); /* or of an older format */
    s.log.index = index = past_index_new(dir);
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
    assert_true(past_index_work(index, &s.log)); /* it is made again */
    past_index_free(index);
    damage(first, 4096);
    index = past_index_new(dir);
    expect_answers(&s, index, QUESTIONS, answers);
    assert_true(past_index_work(index, &s.log)); /* and when a question has found the damage */
    while (s.revisions < 265000) append(&s, ENTRY_EVENTS, 6);
    ask_without_index(&s, QUICK, answers);
    expect_answers(&s, index, QUICK, answers);
    assert_false(past_index_work(index, &s.log)); /* the second one was written when it was full */
    past_index_free(index);
    for (int i = 0; i < QUESTIONS; i++) buf_free(&answers[i]);
    callers_forget(&s.callers);
}

static bool has_group(struct past_index *index, struct fixture *s, const char *path)
{
    while (past_index_work(index, &s->log)) continue;
    return files_exists(path);
}

/* A restored cluster's log has such gaps, so the parts of the test are small. */
static void groups_of_parts_change_no_answer(void **state)
{
    enum { PART_REVISIONS = 131072, VOLUMES = 70 };
    struct fixture s = fixture_new(*state);
    struct buf answers[QUESTIONS] = {0};
    mem_auto char *dir = mem_printf("%s/past-index", s.t->dir),
                  *group = mem_printf("%s/0.group", dir), *second = mem_printf("%s/1.group", dir);
    struct past_index *index = past_index_new(dir);
    for (uint64_t v = 0; v < VOLUMES; v++) {
        s.revisions = v * PART_REVISIONS;
        if (v != 7) append(&s, 30, v % 9 ? 6 : NAMES);
    }
    ask_without_index(&s, QUESTIONS, answers);
    expect_answers(&s, index, QUESTIONS, answers);
    assert_true(has_group(index, &s, group));
    assert_false(files_exists(second)); /* its end is still to come */
    expect_answers(&s, index, QUESTIONS, answers);
    past_index_free(index);
    damage(group, 0);
    index = past_index_new(dir);
    expect_answers(&s, index, QUESTIONS, answers);
    assert_false(files_exists(group));
    assert_true(has_group(index, &s, group));
    expect_answers(&s, index, QUESTIONS, answers);
    past_index_free(index);
    for (int i = 0; i < QUESTIONS; i++) buf_free(&answers[i]);
    callers_forget(&s.callers);
}

/* --- counted changes, and words --- */

static bool may_not_configmaps(struct past_reader *r, enum past_right right,
                               const struct kind *kind, struct str ns, struct str name)
{
    return may_all(r, right, kind, ns, name) && kind != kind_configmap;
}

/* Adds the items of all pages to `sums`, by second, resource and user. Returns how many changes these are. */
static int64_t sum_up(struct fixture *s, int (*answer)(struct past_question *, struct past_log *),
                      struct past_params params, int64_t sums[10][2][3])
{
    struct past_reader reader = {.may = may_not_configmaps};
    char next[32] = "";
    int64_t all = 0;
    params.next = next;
    do {
        struct past_question q = {.params = params, .reader = &reader, .end_ms = UINT64_MAX};
        buf_auto struct buf doc = BUF_INIT;
        if (answer(&q, &s->log)) fail_msg("%s", q.err.text);
        assert_int_equal(json_parse(q.json.data, q.json.len, &doc, NULL), 0);
        buf_free(&q.json);
        for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&doc), "items")); mp_iter_next(&it);) {
            struct mp who = mp_get(it.value, "who"), resource = mp_get(it.value, "resource");
            int64_t count = mp_i64(mp_get(it.value, "changes"), 1), us = 0;
            assert_true(time_parse(mp_str(mp_get(it.value, "time")), &us));
            assert_false(mp_is(resource, "configmaps"));
            assert_in_range(mp_i64(mp_get(it.value, "objects"), 1), 1,
                            count < NAMES ? count : NAMES);
            sums[us / 1000000 - 1000][mp_is(resource, "deployments.apps")][mp_is(who, "bob") ? 0
                                                                           : mp_is(who, "alice")
                                                                               ? 1
                                                                               : 2] += count;
            all += count;
        }
        struct str more = mp_str(mp_get(mp_read_buf(&doc), "continue"));
        snprintf(next, sizeof next, "%.*s", STR_ARGS(more));
    } while (*next);
    return all;
}

static void activity_counts_what_changes_lists(void **state)
{
    static const struct past_params asked[] = {
        {.step = "1000", .limit = "1000"},
        {.step = "1", .limit = "1000", .people = "true"},
        {.step = "500", .limit = "1000", .user = "root", .since = "700", .until = "1900"},
        {.step = "1000", .limit = "1000", .search = "O1  ALI"},
    };
    struct fixture s = fixture_new(*state);
    while (s.revisions < 2500) append(&s, 1 + (unsigned)rand() % 60, NAMES);
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
    for (size_t i = 0; i < sizeof asked / sizeof *asked; i++) {
        int64_t counted[10][2][3] = {0}, listed[10][2][3] = {0};
        assert_true(sum_up(&s, past_activity, asked[i], counted) > 0);
        sum_up(&s, past_changes, asked[i], listed);
        assert_memory_equal(counted, listed, sizeof counted);
    }
    callers_forget(&s.callers);
}

static void words_and_exceptions_narrow_the_changes(void **state)
{
    static const struct past_params wrong[] = {
        {.except = "bob"}, {.except = "a/b/"}, {.step = "0"}};
    struct fixture s = fixture_new(*state);
    int64_t sums[10][2][3] = {0};
    for (int i = 0; i < 10; i++) append(&s, 50, NAMES);
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
#define COUNT(...) sum_up(&s, past_changes, (struct past_params){__VA_ARGS__}, sums)
    int64_t all = COUNT(.search = ""), some = COUNT(.resource = "deploy", .user = "alice");
    int64_t borrowed = COUNT(.resource = "deploy", .user = "alice", .search = "root") +
                       COUNT(.resource = "deploy", .user = "alice", .search = "bob");
    assert_in_range(borrowed, 1, some - 1);
    assert_int_equal(COUNT(.except = "deployments.apps/default/alice,pods//bob"),
                     all - some + borrowed);
    assert_int_equal(COUNT(.except = "deployments.apps/other/alice"), all);
    assert_int_equal(COUNT(.search = "DEF"), all);
    assert_int_equal(COUNT(.search = "lic"), COUNT(.user = "alice"));
    assert_int_equal(COUNT(.search = "o38 def"), COUNT(.name = "o38"));
    assert_int_equal(COUNT(.search = "o38 o36"), 0);
#undef COUNT
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_int_equal(past_activity(&(struct past_question){.params = wrong[i]}, &s.log),
                         E_INVALID);
    callers_forget(&s.callers);
}

static void people_are_told_from_the_cluster(void **state)
{
    static const struct {
        const char *user;
        bool person;
    } users[] = {{"carol", true},
                 {"system:admin", true},
                 {"system:serviceaccount:ci:deployer", true},
                 {"system:serviceaccount:kube-system:argocd-manager", true},
                 {"system:serviceaccount:kube-system:node-controller", false},
                 {"system:node:n1", false},
                 {"system:kube-scheduler", false},
                 {"system:apiserver", false},
                 {"", false}};
    (void)state;
    for (size_t i = 0; i < sizeof users / sizeof *users; i++)
        if (past_is_person(str_of(users[i].user)) != users[i].person) fail_msg("%s", users[i].user);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(people_are_told_from_the_cluster),
        cmocka_unit_test_setup_teardown(states_are_those_of_a_replay, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(activity_counts_what_changes_lists, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(words_and_exceptions_narrow_the_changes, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(a_page_needs_few_events, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(groups_of_parts_change_no_answer, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(the_index_changes_no_answer, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
