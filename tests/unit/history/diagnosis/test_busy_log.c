/* A diagnosis finds each kind of problem amid healthy rollouts, without reading those. */
#include "history/diagnosis/web_log.h"

#include "base/clock.h"
#include "base/files.h"
#include "history/diagnosis/window/window.h"
#include "history/index/entry_cache.h"
#include "history/index/vitals.h"

enum { APPS = 80, ROUNDS = 36, BAD_ROUND = ROUNDS / 2, STEP_MS = 100, LONG_MS = 70 * SECOND };
/* The application with each of these numbers has that problem, in BAD_ROUND. */
enum { OUTAGE, SHORTAGE, SLOW_START, CRASH, RESTART, BLIP, NEW_PORT, FIGHT, ROLLBACK, BAD_CONFIG };

struct busy_log {
    struct fixture s;
    int64_t ms;
    int app;
};

/* `pod` is the number of a pod, or -1 for an object with the application's name. */
__attribute__((format(printf, 6, 7))) static void put(struct busy_log *b, const char *who,
                                                      enum event_type type, const struct kind *kind,
                                                      int pod, const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *name =
        pod < 0 ? mem_printf("app%d", b->app) : mem_printf("app%d-%d", b->app, pod);
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    write_at(&b->s, b->ms += STEP_MS, who, type, kind, name,
             type == EVENT_REMOVED ? NULL : text.data);
}

#define CONTAINERS                                                                                 \
    "'spec':{'containers':[{'name':'c','image':'v%d','ports':[{'containerPort':%d}]," READS_ALL    \
    "}]}"
#define ADDRESS "{'targetRef':{'name':'app%d-%d'}}"

static void put_set(struct busy_log *b, const char *who, int version, int port)
{
    put(b, who, version ? EVENT_UPDATED : EVENT_CREATED, kind_statefulset, -1,
        "{'spec':{'replicas':2,'template':{'metadata':{'labels':{'app':'%d'}}," CONTAINERS "}}}",
        b->app, version, port);
}

static void put_pod(struct busy_log *b, int pod, int64_t start_ms, const char *status)
{
    put(b, NODE_CONTROLLER, EVENT_CREATED, kind_pod, pod,
        "{'metadata':{'labels':{'app':'%d'},'ownerReferences':[{'apiVersion':'apps/"
        "v1','kind':'StatefulSet',"
        "'name':'app%d','controller':true}]}," CONTAINERS "}",
        b->app, b->app, 0, 80);
    if (start_ms) put(b, NODE, EVENT_STATUS, kind_pod, pod, UNREADY);
    b->ms += start_ms;
    put(b, NODE, EVENT_STATUS, kind_pod, pod, "%s", status);
}

/* Each round replaces the older of two pods. */
static void roll_out(struct busy_log *b, int round)
{
    int problem = round == BAD_ROUND ? b->app : -1, pod = round + 1;
    put_set(b, "ci", problem == ROLLBACK ? 1 : round, problem == NEW_PORT ? 81 : 80);
    for (int i = 0; problem == FIGHT && i < 6; i++)
        put_set(b, i % 2 ? "ci" : "ivan", i % 2 ? round : 99, 80);
    if (round) {
        if (b->app > BAD_CONFIG)
            put(b, NODE, EVENT_STATUS, kind_pod, round - 1,
                "{'phase':'Succeeded','conditions':[{'type':'Ready','status':'False'}]}");
        put(b, NODE_CONTROLLER, EVENT_REMOVED, kind_pod, round - 1, "{}");
        put(b, ENDPOINTS, EVENT_UPDATED, kind_endpoints, -1,
            "{'subsets':[{'addresses':[" ADDRESS "]}]}", b->app, round);
    } else {
        put(b, "ci", EVENT_CREATED, kind_service, -1,
            "{'spec':{'selector':{'app':'%d'},'ports':[{'port':80,'targetPort':80}]}}", b->app);
        put_pod(b, 0, 0, WELL);
    }
    if (problem == OUTAGE) put(b, ENDPOINTS, EVENT_UPDATED, kind_endpoints, -1, "{}");
    if (problem == SHORTAGE) b->ms += LONG_MS;
    put_pod(b, pod, problem == SLOW_START ? LONG_MS : 0,
            problem == CRASH ? ENDED("'exitCode':1") : WELL);
    if (problem == RESTART)
        put(b, NODE, EVENT_STATUS, kind_pod, pod, STATUS("True", "'ready':true,'restartCount':1"));
    if (problem == BLIP) put(b, NODE, EVENT_STATUS, kind_pod, pod, UNREADY);
    if (problem == BLIP) put(b, NODE, EVENT_STATUS, kind_pod, pod, WELL);
    put(b, ENDPOINTS, round ? EVENT_UPDATED : EVENT_CREATED, kind_endpoints, -1,
        "{'subsets':[{'addresses':[" ADDRESS "," ADDRESS "]}]}", b->app, round, b->app, pod);
}

static struct fixture write_busy_log(void **state)
{
    struct busy_log b = {fixture_new(*state), .ms = NOW - 50 * MINUTE};
    write_at(&b.s, b.ms, "setup", EVENT_CREATED, kind_configmap, "cfg", "{'data':{'mode':'a'}}");
    for (int round = 0; round < ROUNDS; round++) {
        if (round == 1)
            write_at(&b.s, b.ms, "mallory", EVENT_UPDATED, kind_configmap, "cfg",
                     "{'data':{'mode':'b'}}");
        for (b.app = 0; b.app < APPS; b.app++)
            if (b.app != BAD_CONFIG || !round) roll_out(&b, round);
    }
    b.app = BAD_CONFIG;
    put_pod(&b, 2, 0, ENDED("'exitCode':1"));
    assert_true(b.s.revision > VITALS_CHUNK_REVISIONS);
    return b.s;
}

static void expect_all_problems(const char *json)
{
    static const char *const wanted[] = {"app0 had no endpoints",
                                         "app1 had 1 of 2 endpoints",
                                         "app2: 1 pod not ready",
                                         "app3: 1 pod with a container that fails",
                                         "app4: 1 pod with a container that fails",
                                         "app5: 1 pod not ready",
                                         "app6 sends its port 80",
                                         "set back and forth",
                                         "app8 runs an older version",
                                         "cfg was changed by mallory"};
    for (size_t i = 0; i < COUNT_OF(wanted); i++) expect(json, wanted[i], true);
    expect(json, "incomplete", false);
    expect(json, "searchedFrom", false);
}

static void problems_are_found_without_reading_the_traffic(void **state)
{
    const struct past_params all = {.limit = "100"};
    struct fixture s = write_busy_log(state);
    mem_auto char *dir = mem_printf("%s/past-index", s.t->dir),
                  *file = mem_printf("%s/0.vitals", dir);
    mem_auto char *unindexed = ask(&s, diagnosis_what_broke, all);
    expect_all_problems(unindexed);
    enum { WRITTEN, RESTARTED, DAMAGED, STAGES };
    for (int stage = WRITTEN; stage < STAGES; stage++) {
        struct entry_cache entries = {0};
        s.log.index = past_index_new(dir);
        assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
        while (stage == WRITTEN && vitals_work(&s.log)) continue;
        if (stage == DAMAGED)
            assert_ok(s.t, files_replace(file, "damage", 6, 0600, false, &s.t->err));
        s.log.entries = &entries;
        mem_auto char *json = ask(&s, diagnosis_what_broke, all);
        assert_string_equal(json, unindexed);
        if (stage != DAMAGED) assert_in_range(entries.loads, 1, s.revision / 2);
        s.log.entries = NULL;
        entry_cache_clear(&entries);
        past_index_free(s.log.index);
    }
    log_documents_clear(&s.log.documents);
}

static bool may_everything(struct past_reader *r, enum past_right right, const struct kind *kind,
                           struct str ns, struct str name)
{
    (void)r, (void)right, (void)kind, (void)ns, (void)name;
    return true;
}

/* Advances the log by `count` chunks cheaply, by writing only the last revision of each. */
static void skip_chunks(struct fixture *s, int count, int64_t ms, const char *lease)
{
    for (int i = 0; i < count; i++) {
        s->revision = (vitals_chunk_of(s->revision + 1) + 1) * VITALS_CHUNK_REVISIONS - 1;
        write_at(s, ms, NODE, i ? EVENT_UPDATED : EVENT_CREATED, kind_lease, lease, "{}");
    }
}

/* The log has more than two million revisions, so its namespaces are screened one by one. */
static void problems_are_found_far_back(void **state)
{
    struct fixture s = write_busy_log(state);
    skip_chunks(&s, 140, NOW - SECOND, "l");
    struct entry_cache entries = {0};
    mem_auto char *dir = mem_printf("%s/past-index", s.t->dir);
    s.log.index = past_index_new(dir);
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
    while (past_index_work(s.log.index, &s.log) || vitals_work(&s.log)) continue;
    s.log.entries = &entries;
    mem_auto char *json = ask(&s, diagnosis_what_broke, (struct past_params){.limit = "100"});
    expect_all_problems(json);
    assert_in_range(entries.loads, 1, VITALS_CHUNK_REVISIONS * 2 / 3);
    /* With little time, the screening covers less, and the answer says so. */
    struct past_question q = {.reader = &(struct past_reader){.may = may_everything},
                              .now_ms = BEGIN + NOW,
                              .end_ms = clock_now_ms() + 2900};
    assert_int_equal(diagnosis_what_broke(&q, &s.log), 0);
    expect(q.json.data, "incomplete", true);
    buf_free(&q.json);
    entry_cache_clear(&entries);
    past_index_free(s.log.index);
    log_documents_clear(&s.log.documents);
}

/* The applications were created before the newest two million revisions, and rolled out at their start. */
static void a_hurried_screening_shortens_the_period_instead_of_reading_all(void **state)
{
    struct busy_log b = {fixture_new(*state), .ms = NOW - 50 * MINUTE};
    for (int round = 0; round < ROUNDS; round++) {
        if (round == 16) skip_chunks(&b.s, 20, b.ms, "early");
        for (b.app = BAD_CONFIG + 1; b.app < APPS; b.app++) roll_out(&b, round);
    }
    uint64_t last_rollout = b.s.revision;
    skip_chunks(&b.s, 120, NOW - SECOND, "late");
    mem_auto char *dir = mem_printf("%s/past-index", b.s.t->dir);
    b.s.log.index = past_index_new(dir);
    assert_ok(b.s.t, past_log_refresh(&b.s.log, &b.s.t->err));
    while (past_index_work(b.s.log.index, &b.s.log) || vitals_work(&b.s.log)) continue;
    struct past_question q = {.reader = &(struct past_reader){.may = may_everything},
                              .end_ms = UINT64_MAX};
    struct describer describer = describer_new(&q, &b.s.log);
    struct window w = {&describer, .since_ms = BEGIN, .end = {b.s.revision, BEGIN + NOW},
                       .is_hurried = true};
    window_open(&w);
    window_load(&w, ALL_NAMESPACES);
    assert_int_equal(w.rc, 0);
    assert_true(screened_is_deferred(
        screening_find(w.screening, kind_statefulset, STR("shop"), STR("app50"))));
    assert_in_range(w.cut.revision, last_rollout, b.s.revision / 2);
    /* Pods that were gone before the screening are left out, but other kinds are still read there. */
    assert_null(timeline_find(&w, kind_pod, STR("shop"), STR("app50-1")));
    assert_int_equal(timeline_find(&w, kind_service, STR("shop"), STR("app50"))->events.count, 1);
    window_free(&w);
    describer_free(&describer);
    past_index_free(b.s.log.index);
    log_documents_clear(&b.s.log.documents);
}

/* The window begins a day ago, so its first event of these Endpoints is their recovery. */
static void an_outage_from_before_the_window_is_found_by_its_end(void **state)
{
    struct busy_log b = {fixture_new(*state), .ms = -900 * (int64_t)MINUTE, .app = APPS};
    roll_out(&b, 0);
    put(&b, ENDPOINTS, EVENT_UPDATED, kind_endpoints, -1, "{}");
    for (int round = 0; round < ROUNDS + 4; round++) {
        if (round == 2) b.ms = NOW - 50 * MINUTE;
        for (b.app = BAD_CONFIG + 1; b.app < APPS; b.app++) roll_out(&b, round);
    }
    put_set(&b, "ci", 1, 80);
    put(&b, ENDPOINTS, EVENT_UPDATED, kind_endpoints, -1,
        "{'subsets':[{'addresses':[" ADDRESS "," ADDRESS "]}]}", APPS, 0, APPS, 1);
    mem_auto char *json = ask(&b.s, diagnosis_what_broke, (struct past_params){0});
    expect(json, "app80 had no endpoints", true);
    log_documents_clear(&b.s.log.documents);
}

static void a_label_named_like_a_field_is_part_of_the_shape(void **state)
{
    struct fixture s = fixture_new(*state);
    buf_auto struct buf items = BUF_INIT;
    write_at(&s, 0, "ci", EVENT_CREATED, kind_statefulset, "web",
             "{'spec':{'template':{'metadata':{'labels':{'env':'a'}}}}}");
    write_at(&s, 0, "ci", EVENT_UPDATED, kind_statefulset, "web",
             "{'spec':{'template':{'metadata':{'labels':{'env':'b'}}}}}");
    assert_ok(s.t, past_log_refresh(&s.log, &s.t->err));
    assert_int_equal(vitals_compute(&s.log, 1, 2, NULL, &items), 0);
    const struct vitals *v = (const struct vitals *)items.data;
    assert_int_not_equal(v[0].shape, v[1].shape);
    callers_forget(&s.callers);
    log_documents_clear(&s.log.documents);
}

/* If two pod templates have the same hash, the second looks like a rollback, which is slow to diagnose. */
static void thousands_of_templates_are_told_apart(void **state)
{
    enum { VERSIONS = 2000 };
    struct busy_log b = {fixture_new(*state), .ms = 0};
    buf_auto struct buf items = BUF_INIT;
    for (int version = 0; version < VERSIONS; version++) put_set(&b, "ci", version, 80);
    assert_ok(b.s.t, past_log_refresh(&b.s.log, &b.s.t->err));
    assert_int_equal(vitals_compute(&b.s.log, 1, VERSIONS, NULL, &items), 0);
    const struct vitals *v = (const struct vitals *)items.data;
    for (int i = 0; i < VERSIONS; i++)
        for (int earlier = 0; earlier < i; earlier++)
            assert_int_not_equal(v[i].pod_spec, v[earlier].pod_spec);
    callers_forget(&b.s.callers);
    log_documents_clear(&b.s.log.documents);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        on_log(problems_are_found_without_reading_the_traffic),
        on_log(problems_are_found_far_back),
        on_log(a_hurried_screening_shortens_the_period_instead_of_reading_all),
        on_log(an_outage_from_before_the_window_is_found_by_its_end),
        on_log(a_label_named_like_a_field_is_part_of_the_shape),
        on_log(thousands_of_templates_are_told_apart)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
