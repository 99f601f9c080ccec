/* Summaries give the answers that the log gives, for much less work. */
#include "history/leader_log.h"

#include "change/query/queries.h"
#include "history/query/question.h"
#include "history/query/states/object_states.h"
#include "history/query/states/partial_state.h"
#include "proto/log/erased_entry.h"

enum { FIRST_TOTAL = SUMMARY_TOTAL_SPANS * SUMMARY_SPAN };

static unsigned summaries_seed;
static unsigned draw(unsigned below)
{
    return (unsigned)rand_r(&summaries_seed) % below;
}

static void write_any_event(struct leader_log *l, unsigned object, bool is_recorded)
{
    static const enum event_type types[] = {
        EVENT_UPDATED, EVENT_UPDATED,  EVENT_STATUS,    EVENT_REPLICAS_OBSERVED,
        EVENT_BOUND,   EVENT_DELETING, EVENT_CONDITION, EVENT_UNSCHEDULABLE};
    const struct kind *kinds[] = {kind_pod, kind_configmap, kind_event, kind_deployment},
                      *kind = kinds[object % 4];
    const char *ns = object % 3 ? "shop" : "mail", *name = leader_text(l, "o%u", object);
    struct event e = {.type = !world_get(l->world, kind, istr_of(ns), str_of(name)) ? EVENT_CREATED
                              : object > 3 && !draw(12)
                                  ? EVENT_REMOVED
                                  : types[draw(is_recorded ? 3 : COUNT_OF(types))],
                      .source = {is_recorded, 1 + draw(9)},
                      .bumps_generation = draw(2),
                      .deleted_s = 1 + draw(9),
                      .node = STR("n1")};
    e.condition.type = draw(2) ? STR("Ready") : STR("Other");
    e.condition.status = e.condition.message = draw(2) ? STR("True") : STR("False");
    if (e.type == EVENT_CREATED) e.node = (struct str){0}, e.uid.bytes[0] = (unsigned char)object;
    if (e.type <= EVENT_UPDATED || (e.type == EVENT_STATUS && !draw(8)))
        e.body = kind == kind_event
                     ? RECORD_DOC(FIELD_MAP("involvedObject", FIELD_TEXT("name", name)))
                     : padded_doc(leader_text(l, "<%u>", draw(1000)), object < 4 ? 600 : 0);
    if (e.type == EVENT_STATUS || e.type == EVENT_REPLICAS_OBSERVED)
        e.status = RECORD_DOC(FIELD_UINT("n", draw(99)));
    l->user = leader_text(l, "%s%u", draw(2) ? "system:c" : "person", draw(12));
    l->batches = true;
    leader_write(l, kind, leader_text(l, "%s/%s", ns, name), e);
}

static void write_any(struct leader_log *l, unsigned entries, bool is_recorded)
{
    while (entries--) {
        for (unsigned object = 0; object < 60; object++)
            if (!draw(1 + object / 4)) write_any_event(l, object, is_recorded);
        leader_commit(l);
    }
}

/* Writes around the start of a span. The revisions before that are skipped, as by a restore. */
static void write_around(struct leader_log *l, uint64_t revision)
{
    leader_commit_at(l, revision - 150);
    write_any(l, 40, false);
}

static struct past_log summarized_log(struct leader_log *l)
{
    struct past_log log = {.store = l->t->store,
                           .index = past_index_new(leader_path(l, "past-index"))};
    struct summary_progress progress = {0};
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    while (summaries_work(&progress, &log) || past_index_work(log.index, &log)) continue;
    return log;
}

static void close_log(struct past_log *log)
{
    past_index_free(log->index);
    log_documents_clear(&log->documents);
    attributions_clear(&log->attributions);
    buf_free(&log->left_out);
}
#define log_auto __attribute__((cleanup(close_log), unused))

static void expect_same_version(struct object *found, struct object *expected)
{
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
    assert_true(found && expected);
    object_encode(found, &a);
    object_encode(expected, &b);
    assert_true(str_eq(buf_str(&a), buf_str(&b)));
}

static struct world *read_part(struct leader_log *l, uint64_t revision, struct state_scope scope)
{
    return partial_state_world(
        &(struct checkpoint_replay){.store = l->t->store, .revision = revision}, &scope);
}

static void expect_state(struct leader_log *l, uint64_t revision)
{
    const struct kind *kinds[] = {kind_pod, kind_configmap, kind_event, kind_deployment};
    struct replay *r;
    assert_ok(l->t, replay_open(&r, l->t->store, revision, &l->t->err));
    assert_ok(l->t, replay_to(r, revision, &l->t->err));
    struct world *whole = replay_finish(r);
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        istr ns = draw(2) ? istr_of("shop") : NULL;
        struct world *part =
            read_part(l, revision, state_scope_of(kinds[i]->key, istr_str(ns), STR("")));
        size_t count = 0;
        assert_non_null(part);
        assert_true(part->revision == revision && part->index == whole->index &&
                    part->time_ms == whole->time_ms);
        for (struct actor *a = world_first(whole, kinds[i], ns); a; a = world_next(a, ns), count++)
            expect_same_version(world_get(part, kinds[i], a->ns, actor_name(a)), a->object);
        for (size_t k = 0; k < COUNT_OF(kinds); k++)
            assert_int_equal(world_count(part, kinds[k]), k == i ? count : 0);
        world_free(part);
    }
    world_free(whole);
}

static bool may_read_most(struct past_reader *r, enum past_right right, const struct kind *kind,
                          struct str ns, struct str name)
{
    (void)r, (void)right, (void)kind;
    return !str_is(ns, "mail") || str_is(name, "o3");
}

/* Returns the answer, or the error. */
static char *answer_of(struct leader_log *l, struct past_log *log,
                       int (*fn)(struct past_question *, struct past_log *), struct past_question q)
{
    q.reader = &(struct past_reader){.may = may_read_most};
    q.end_ms = UINT64_MAX;
    int rc = fn(&q, log);
    char *text = leader_text(l, "%s", rc ? q.err.text : q.json.data);
    buf_free(&q.json);
    return text;
}

static void expect_diff(struct leader_log *l, struct past_log *log, uint64_t since, uint64_t until)
{
    struct past_question q = {.params = {.since = leader_text(l, "%" PRIu64, since),
                                         .until = leader_text(l, "%" PRIu64, until),
                                         .ns = draw(2) ? "shop" : NULL,
                                         .resource = draw(3) ? NULL : "pods",
                                         .limit = draw(3) ? NULL : "7"}};
    const char *fast = answer_of(l, log, past_diff, q);
    q.coverage = (const struct coverage *)l; /* The diff of a recording reads the log. */
    assert_non_null(strstr(fast, "\"actors\""));
    assert_string_equal(fast, answer_of(l, log, past_diff, q));
    q.coverage = NULL;
    q.omits_objects = true;
    const char *brief = answer_of(l, log, past_diff, q);
    while ((fast = strstr(fast + 1, "{\"change\":"))) {
        assert_non_null(brief = strstr(brief + 1, "{\"change\":"));
        assert_memory_equal(brief, fast, strcspn(fast, ","));
    }
}

static void summaries_equal_the_log(void **state)
{
    struct leader_log *l = *state;
    const uint64_t starts[] = {FIRST_TOTAL - SUMMARY_SPAN, FIRST_TOTAL, FIRST_TOTAL + SUMMARY_SPAN,
                               2ULL * FIRST_TOTAL, 1ULL << 33};
    summaries_seed = getenv("SEED") ? (unsigned)atoi(getenv("SEED")) : 1;
    write_any(l, 30, true);
    struct past_drop drop;
    assert_ok(l->t, leader_plan_drop(l, "10s", (struct retention_input){0}, &drop));
    for (size_t i = 0; i < COUNT_OF(starts); i++) write_around(l, starts[i]);
    for (int round = 0; round < 3; round++) {
        if (round == 1)
            leader_erase(l, (struct erasure_plan){
                                .kind = kind_configmap, .ns = STR("shop"), .name = STR("o1")});
        if (round == 2) {
            l->drop = drop;
            leader_record_drop(l, &drop);
            assert_ok(l->t, leader_apply_drop(l));
        }
        log_auto struct past_log log = summarized_log(l);
        assert_int_equal(log.base_revision > 0, round == 2);
        assert_int_equal(leader_count_files(l, "past-index/*.total"), 2);
        for (size_t i = 0; i < COUNT_OF(starts); i++) {
            expect_state(l, starts[i] - 140 + draw(400));
            expect_state(l, starts[i] + draw(2));
            expect_diff(l, &log,
                        i ? starts[draw((unsigned)i)] - 100 + draw(200) : log.first_revision,
                        starts[i] + draw(200));
        }
        assert_null(read_part(l, FIRST_TOTAL / 2, state_scope_of("pods", STR(""), STR(""))));
    }
}

static void damage_never_yields_a_wrong_state(void **state)
{
    struct leader_log *l = *state;
    const struct state_scope scope = state_scope_of(NULL, STR(""), STR(""));
    leader_put(l, kind_configmap, "shop/old", "<needed>", 0);
    write_any(l, 20, false);
    write_around(l, FIRST_TOTAL);
    struct world *good = read_part(l, l->world->revision, scope);
    const char *path = leader_path(l, "past-index/0.span");
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    for (uint64_t at = 0; at < (uint64_t)st.st_size; at += 197) {
        scratch_flip(path, at, 1);
        for (int again = 0; again < 2; again++) {
            struct world *w = read_part(l, l->world->revision, scope);
            assert_true(w ? digest_equal(&w->digest, &good->digest) : !again);
            world_free(w);
        }
    }
    world_free(good);
    assert_int_equal(rename(leader_path(l, "past-index/63.span"), path), 0);
    expect_state(l, l->world->revision);
    leader_damage(l, "log", 1, "<needed>");
    assert_null(read_part(l, l->world->revision, scope));
}

/* In each entry, a Deployment's status changes, and pods come and go. */
static void write_churn(struct leader_log *l, uint64_t until)
{
    l->user = "system:controller:replicaset";
    while (l->world->revision < until) {
        l->batches = true;
        leader_write(l, kind_deployment, "shop/web",
                     (struct event){.type = EVENT_STATUS,
                                    .status = RECORD_DOC(FIELD_UINT("n", l->world->revision))});
        for (unsigned i = 0; i < 128; i++) {
            mem_auto char *name = mem_printf("%" PRIu64 "-%u", l->world->revision, i / 2);
            doc_auto struct doc *body = doc_empty();
            entry_event(&l->entry, &(struct event){.type = i % 2 ? EVENT_REMOVED : EVENT_CREATED,
                                                   .kind = kind_pod,
                                                   .ns = STR("busy"),
                                                   .name = str_of(name),
                                                   .body = body});
        }
        leader_commit(l);
    }
}

static void one_object_costs_little_in_a_long_log(void **state)
{
    struct leader_log *l = *state;
    struct past_question q = {.params = {.resource = "deployments", .ns = "shop", .name = "web"}};
    for (uint64_t span = 1; span <= 3; span++) {
        l->user = "carol";
        leader_put(l, kind_deployment, "shop/web", leader_text(l, "%" PRIu64, span), 0);
        write_churn(l, span * SUMMARY_SPAN);
    }
    log_auto struct past_log log = summarized_log(l), plain = {.store = l->t->store};
    assert_ok(l->t, past_log_refresh(&plain, &l->t->err));
    uint64_t began = work_done();
    const char *blame = answer_of(l, &plain, past_blame, q);
    const uint64_t whole_log = work_done() - began;
    began = work_done();
    assert_non_null(strstr(blame, "\"lines\""));
    assert_string_equal(answer_of(l, &log, past_blame, q), blame);
    assert_non_null(strstr(answer_of(l, &log, past_diff, q), "\"created\""));
    struct object_states states = {.log = &log};
    struct object *o;
    assert_ok(l->t, object_states_at(&states, kind_deployment, STR("shop"), STR("web"),
                                     log.last_revision, &o, &l->t->err));
    assert_in_range(work_done() - began, 1, whole_log / 5);
    expect_same_version(o, world_get(l->world, kind_deployment, istr_of("shop"), STR("web")));
    object_unref(o);
    object_states_free(&states);
    q.params.since = "1";
    const char *undo = answer_of(l, &plain, past_undo, q);
    assert_non_null(strstr(undo, "resourceVersion"));
    assert_string_equal(answer_of(l, &log, past_undo, q), undo);
}

static void a_large_diff_has_pages_and_no_passing_pods(void **state)
{
    struct leader_log *l = *state;
    leader_put(l, kind_deployment, "shop/web", "", 0);
    leader_put(l, kind_pod, "busy/debug", "", 0);
    leader_remove(l, kind_pod, "busy/debug");
    write_churn(l, 11000);
    l->batches = true;
    for (unsigned i = 0; i < 5000; i++)
        leader_put(l, kind_configmap, leader_text(l, "shop/%04u", i), "", 0);
    leader_commit(l);
    log_auto struct past_log log = summarized_log(l);
    struct past_question q = {.params = {.ns = "busy", .until = "600"}};
    const char *text = answer_of(l, &log, past_diff, q);
    assert_true(!strstr(text, "omitsTemporary") && strstr(text, "\"3-0\""));
    q.params.until = NULL;
    text = answer_of(l, &log, past_diff, q);
    assert_true(strstr(text, "omitsTemporary") && strstr(text, "\"debug\"") &&
                !strstr(text, "system:"));
    q.params.ns = NULL;
    assert_non_null(strstr(answer_of(l, &log, past_diff, q), "too many changes"));
    q.accepts_pages = true;
    char *token = leader_text(l, "1/%" PRIu64 "/shop/configmaps/0998", log.last_revision);
    assert_non_null(strstr(answer_of(l, &log, past_diff, q), token));
    q.params = (struct past_params){.next = token, .limit = "1"};
    text = answer_of(l, &log, past_diff, q);
    assert_true(strstr(text, "\"0999\"") && !strstr(text, "\"0998\"") && !strstr(text, "\"1000\""));
    q.params.next = "1/x/y";
    assert_non_null(strstr(answer_of(l, &log, past_diff, q), "must be the token"));
}

static void only_the_events_of_one_object_are_read(void **state)
{
    struct leader_log *l = *state;
    struct state_scope scope = state_scope_of(kind_event->key, STR("shop"), STR(""));
    write_any(l, 20, false);
    write_around(l, FIRST_TOTAL);
    state_scope_set(scope.subject, STR("o2"));
    struct world *w = read_part(l, l->world->revision, scope);
    assert_int_equal(world_count(w, kind_event), 1);
    expect_same_version(world_first(w, kind_event, NULL)->object,
                        world_get(l->world, kind_event, istr_of("shop"), STR("o2")));
    world_free(w);
}

static bool can_read_part(struct leader_log *l, uint64_t revision)
{
    struct world *w = read_part(l, revision, state_scope_of(NULL, STR(""), STR("")));
    bool is_read = w;
    world_free(w);
    return is_read;
}

static void summaries_do_not_outlive_their_entries(void **state)
{
    struct leader_log *l = *state;
    buf_auto struct buf stale = BUF_INIT;
    const char *path = leader_path(l, "past-index/0.span");
    for (int i = 0; i < 2; i++) {
        leader_reset(l);
        leader_change(l, 1 + i);
        if (!i) leader_remove(l, kind_configmap, "shop/c");
        write_around(l, FIRST_TOTAL);
        assert_true(can_read_part(l, FIRST_TOTAL));
        if (!i) assert_int_equal(files_read_all(path, &stale, NULL), 0);
    }
    assert_int_equal(files_replace(path, stale.data, stale.len, 0600, false, NULL), 0);
    expect_state(l, FIRST_TOTAL);
}

static void a_wrong_step_discards_the_files(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 1);
    write_around(l, SUMMARY_SPAN);
    log_auto struct past_log log = summarized_log(l);
    summaries_auto struct summaries t = {0};
    assert_int_equal(summaries_read_total(&t, &log, SUMMARY_SPAN, 0), 0);
    struct summary *s = map_next(&t.by_key, &(size_t){0});
    ((struct summary_step *)s->steps.data)->type = EVENT_REMOVED;
    assert_int_equal(partial_state_fold(&t, &log), E_CORRUPT);
    assert_int_equal(leader_count_files(l, "past-index/*.span"), 0);
}

static void uncommitted_entries_are_not_summarized(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 3);
    write_around(l, SUMMARY_SPAN);
    log_auto struct past_log log = {.store = l->t->store};
    summaries_auto struct summaries t = {0};
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    log.last_index = 3;
    assert_int_equal(summaries_read(&t, &log, 0, SUMMARY_SPAN, 1), E_GONE);
    assert_int_equal(leader_count_files(l, "past-index/*.span"), 0);
}

static void an_expired_event_may_be_about_anything(void **state)
{
    (void)state;
    doc_auto struct doc *body = expired_body(&(struct digest){0});
    const struct event e = {
        .type = EVENT_CREATED, .kind = kind_event, .ns = STR("a"), .name = STR("e"), .body = body};
    summaries_auto struct summaries t = {.scope.subject = "web"};
    buf_auto struct buf key = BUF_INIT;
    struct summary s = {0};
    summary_of_event(&(struct txn){0}, STR(""), 1, &e, &key, &s);
    assert_non_null(summaries_add(&t, &s));
    buf_free(&s.steps);
}

static void a_narrow_diff_does_not_summarize_the_cluster(void **state)
{
    struct leader_log *l = *state;
    for (uint64_t span = 1; span < MISSING_SPANS + 9; span++) {
        leader_change(l, 2);
        leader_commit_at(l, span * SUMMARY_SPAN);
    }
    log_auto struct past_log log = {.store = l->t->store};
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    assert_non_null(
        strstr(answer_of(l, &log, past_diff, (struct past_question){.params.ns = "shop"}),
               "\"changes\":80"));
    assert_in_range(leader_count_files(l, "past-index/*.span"), 0, MISSING_SPANS);
}

static void a_part_knows_when_its_kinds_changed(void **state)
{
    struct leader_log *l = *state;
    leader_put(l, kind_service, "shop/stays", "", 0);
    leader_put(l, kind_service, "shop/goes", "", 0);
    leader_remove(l, kind_service, "shop/goes");
    write_around(l, FIRST_TOTAL);
    write_around(l, FIRST_TOTAL + SUMMARY_SPAN);
    for (int has_total = 0; has_total < 2; has_total++) {
        struct world *w = read_part(l, l->world->revision, state_scope_of(NULL, STR(""), STR("")));
        assert_int_equal(world_changed(w, kind_service), has_total ? FIRST_TOTAL : 3);
        assert_int_equal(world_changed(w, kind_pod), world_changed(l->world, kind_pod));
        world_free(w);
        log_auto struct past_log log = summarized_log(l);
    }
}

static void a_huge_diff_loses_nothing_between_pages(void **state)
{
    enum { PODS = 120000 };
    struct leader_log *l = *state;
    doc_auto struct doc *body = doc_empty();
    leader_put(l, kind_configmap, "a/first", "", 0);
    leader_put(l, kind_configmap, "z/last", "", 0);
    for (unsigned i = 0; i < 2 * PODS; i++) {
        mem_auto char *name = mem_printf("%06u", i % PODS);
        if (i % 1000 == 0) entry_txn(&l->entry, &(struct txn){.user = STR("system:c")});
        entry_event(&l->entry, &(struct event){.type = i < PODS ? EVENT_CREATED : EVENT_REMOVED,
                                               .kind = kind_configmap,
                                               .ns = STR("busy"),
                                               .name = str_of(name),
                                               .body = body});
        if (i % 1000 == 999) leader_commit(l);
    }
    log_auto struct past_log log = {.store = l->t->store};
    assert_ok(l->t, past_log_refresh(&log, &l->t->err));
    struct past_question q = {.accepts_pages = true};
    const char *text = answer_of(l, &log, past_diff, q), *token = strstr(text, "\"1/");
    assert_true(token && strstr(text, "\"first\"") && !strstr(text, "\"last\""));
    q.params.next = leader_text(l, "%.*s", (int)strcspn(token + 1, "\""), token + 1);
    text = answer_of(l, &log, past_diff, q);
    assert_true(strstr(text, "\"last\"") && !strstr(text, "\"first\"") && !strstr(text, "busy"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(summaries_equal_the_log),
        leader_story(damage_never_yields_a_wrong_state),
        leader_story(one_object_costs_little_in_a_long_log),
        leader_story(a_large_diff_has_pages_and_no_passing_pods),
        leader_story(only_the_events_of_one_object_are_read),
        leader_story(summaries_do_not_outlive_their_entries),
        leader_story(a_wrong_step_discards_the_files),
        leader_story(uncommitted_entries_are_not_summarized),
        leader_story(an_expired_event_may_be_about_anything),
        leader_story(a_narrow_diff_does_not_summarize_the_cluster),
        leader_story(a_part_knows_when_its_kinds_changed),
        leader_story(a_huge_diff_loses_nothing_between_pages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
