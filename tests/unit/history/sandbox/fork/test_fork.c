/* A sandbox from an earlier moment: the same objects, without what is good for the original only. */
#include "history/backup/single/backup_fixture.h"

#include "history/sandbox/fork/fork.h"
#include "proto/document_helper.h"
#include "proto/object/condition.h"
#include "proto/scalar/timefmt.h"

#define FORK "5f0e2c0a-0000-4000-8000-000000000002"
enum { LAST = 9, AT = 6 };

static void create(struct entry_writer *w, const struct kind *kind, struct str ns, const char *body,
                   const char *status)
{
    struct buf packed buf_auto = doc_of(body), more buf_auto = doc_of(status);
    struct event e = {.type = EVENT_CREATED, .kind = kind, .ns = ns, .name = STR("x")};
    e.body = doc_from_buf(&packed);
    e.status = doc_from_buf(&more);
    entry_event(w, &e);
    doc_unref(e.body);
    doc_unref(e.status);
}

/* Revisions LAST + 1 and LAST + 2: a Secret and a Node. */
static void write_secret_and_node(struct scratch *t)
{
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    create(&w, kind_secret, STR("default"),
           "{'metadata':{'annotations':{'a':'b','kubectl.kubernetes.io/last-applied-configuration':"
           "'pass'}},'type':'Opaque','sealed':'pass','data':{'k':'pass'}}",
           "{}");
    create(&w, kind_node, (struct str){0}, "{'metadata':{'labels':{'zone':'b'}}}",
           "{'capacity':{'cpu':'8'},'addresses':[{'type':'InternalIP','address':'192.0.2.7'}]}");
    entry_finish(&w, NOW_MS + 100, LAST + 1, &entry);
    entry_free(&w);
    fixture_append(t, (struct record){.type = RAFT_COMMAND,
                                      .first_revision = LAST + 1,
                                      .time_ms = NOW_MS + 100,
                                      .payload = {entry.data, entry.len}});
}

/* Forks the open store, and opens what came out. */
static struct replay *fork_at(struct scratch *t, uint64_t revision, struct store **out)
{
    struct replay *r;
    mem_auto char *path = mem_printf("%s/fork", t->dir);
    struct store_options options = {.dir = path, .read_only = true};
    assert_ok(t, replay_open(&r, t->store, revision, &t->err));
    assert_ok(t, replay_to(r, revision, &t->err));
    struct fork_times times = {replay_world(r)->time_ms, NOW_MS * 2};
    assert_ok(t, fork_detach(replay_world(r), FORK, times, &t->err));
    assert_ok(t,
              fork_write(replay_world(r), &(struct fork_options){path, "127.0.0.1:7543"}, &t->err));
    replay_close(r);
    assert_ok(t, store_open(out, &options, &t->err));
    assert_ok(t, replay_open(&r, *out, UINT64_MAX, &t->err));
    return r;
}

static void it_begins_with_the_earlier_state(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    struct store_identity identity;
    struct digest original;
    fixture_master(t, 1, LAST);
    struct replay *r = fork_at(t, AT, &s);
    const struct world *w = replay_world(r);
    assert_int_equal(world_count(w, kind_configmap), AT);
    assert_int_equal(w->revision, AT);
    assert_string_equal(w->cluster, FORK);
    assert_ok(t, store_identity_get(s, &identity, &t->err));
    assert_string_equal(identity.cluster, FORK);
    struct digest forked = w->digest;
    replay_close(r);
    store_close(s);
    scratch_close(t);
    assert_ok(t, fixture_state(t, t->dir, AT, &original, NULL));
    assert_memory_equal(&original, &forked, sizeof forked);
}

static bool holds(const char *path, const char *text)
{
    size_t n = 0;
    FILE *f = fopen(path, "rb");
    char *bytes = mem_alloc(1 << 24);
    if (f) n = fread(bytes, 1, 1 << 24, f);
    if (f) (void)fclose(f);
    bool found = memmem(bytes, n, text, strlen(text)) != NULL;
    mem_free(bytes);
    return found;
}

static void secrets_and_addresses_stay_behind(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    fixture_master(t, 1, LAST);
    write_secret_and_node(t);
    struct replay *r = fork_at(t, LAST + 2, &s);
    struct world *w = replay_world(r);
    const struct object *secret = world_get(w, kind_secret, istr_get(STR("default")), STR("x")),
                        *node = world_get(w, kind_node, NULL, STR("x"));
    assert_doc(doc_root(secret->body),
               "{'metadata':{'annotations':{'a':'b','sim.logship/unknown-keys':'true'}},"
               "'data':{'k':''},'type':'Opaque'}");
    assert_true(mp_is(status_path(node->status, "capacity.cpu"), "8"));
    assert_true(mp_is(doc_path(node->body, "metadata.labels.zone"), "b"));
    mem_auto char *file = mem_printf("%s/fork/keyframes/%020" PRIu64 ".mdb", t->dir, w->revision);
    assert_true(holds(file, "capacity"));
    assert_false(holds(file, "pass"));
    assert_false(holds(file, "192.0.2.7"));
    replay_close(r);
    store_close(s);
}

static void runs_until_now_are_over(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    fixture_master(t, 1, LAST);
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    create(&w, kind_cronjob, STR("default"), "{'spec':{'schedule':'* * * * *'}}",
           "{'active':[],'lastScheduleTime':'2001-01-01T00:00:00Z'}");
    entry_finish(&w, NOW_MS + 100, LAST + 1, &entry);
    entry_free(&w);
    fixture_append(t, (struct record){.type = RAFT_COMMAND,
                                      .first_revision = LAST + 1,
                                      .time_ms = NOW_MS + 100,
                                      .payload = {entry.data, entry.len}});
    struct replay *r = fork_at(t, LAST + 1, &s);
    const struct object *cronjob =
        world_get(replay_world(r), kind_cronjob, istr_get(STR("default")), STR("x"));
    char now[TIME_TEXT];
    time_format_s(NOW_MS * 2 / 1000, now);
    assert_true(mp_is(status_path(cronjob->status, "lastScheduleTime"), now));
    assert_int_equal(status_path(cronjob->status, "active").type, MP_ARRAY);
    replay_close(r);
    store_close(s);
}

static void jobs_have_as_much_time_left_as_then(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    int64_t then_ms = NOW_MS + 100, us;
    char minute_ago[TIME_TEXT];
    time_format_s(then_ms / 1000 - 60, minute_ago);
    mem_auto char *status =
        mem_printf("{'startTime':'%s','active':1,'conditions':[{'type':'Complete',"
                   "'status':'True','lastTransitionTime':'%s'}]}",
                   minute_ago, minute_ago);
    fixture_master(t, 1, LAST);
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    create(&w, kind_job, STR("default"), "{'spec':{'activeDeadlineSeconds':100}}", status);
    entry_finish(&w, then_ms, LAST + 1, &entry);
    entry_free(&w);
    fixture_append(t, (struct record){.type = RAFT_COMMAND,
                                      .first_revision = LAST + 1,
                                      .time_ms = then_ms,
                                      .payload = {entry.data, entry.len}});
    struct replay *r = fork_at(t, LAST + 1, &s);
    const struct object *job =
        world_get(replay_world(r), kind_job, istr_get(STR("default")), STR("x"));
    assert_true(time_parse(mp_str(status_path(job->status, "startTime")), &us));
    assert_in_range(NOW_MS * 2 / 1000 - us / 1000000, 60, 61);
    struct mp complete = status_condition(job->status, "Complete");
    assert_true(time_parse(mp_str(mp_get(complete, "lastTransitionTime")), &us));
    assert_in_range(NOW_MS * 2 / 1000 - us / 1000000, 60, 61);
    assert_int_equal(mp_i64(status_path(job->status, "active"), 0), 1);
    replay_close(r);
    store_close(s);
}

static void no_server_of_the_original_is_called(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    struct entry_writer w = {0};
    buf_auto struct buf entry = BUF_INIT;
    const struct kind *hooks =
        kind_by_key(STR("mutatingwebhookconfigurations.admissionregistration.k8s.io"));
    fixture_master(t, 1, LAST);
    entry_begin(&w);
    entry_txn(&w, &(struct txn){.user = STR("tester")});
    create(&w, hooks, (struct str){0},
           "{'webhooks':[{'clientConfig':{'url':'https://a.invalid'}}]}", "{}");
    create(&w, kind_apiservice, (struct str){0}, "{'spec':{'service':{'name':'a'}}}", "{}");
    create(&w, kind_crd, (struct str){0},
           "{'spec':{'group':'g','conversion':{'strategy':'Webhook','webhook':{}}}}", "{}");
    entry_finish(&w, NOW_MS + 100, LAST + 1, &entry);
    entry_free(&w);
    fixture_append(t, (struct record){.type = RAFT_COMMAND,
                                      .first_revision = LAST + 1,
                                      .time_ms = NOW_MS + 100,
                                      .payload = {entry.data, entry.len}});
    struct replay *r = fork_at(t, LAST + 3, &s);
    struct world *world = replay_world(r);
    assert_int_equal(world_count(world, hooks) + world_count(world, kind_apiservice), 0);
    assert_doc(doc_root(world_get(world, kind_crd, NULL, STR("x"))->body),
               "{'spec':{'group':'g','conversion':{'strategy':'None'}}}");
    replay_close(r);
    store_close(s);
}

/* An entry holds a batch of changes; a fork may begin between two of them. */
static void it_begins_at_any_revision(void **state)
{
    struct scratch *t = *state;
    struct store *s;
    fixture_master(t, 1, LAST);
    write_secret_and_node(t);
    struct replay *r = fork_at(t, LAST + 1, &s);
    struct world *w = replay_world(r);
    assert_int_equal(world_count(w, kind_secret), 1);
    assert_int_equal(world_count(w, kind_node), 0);
    assert_int_equal(w->revision, LAST + 2); /* the Secret has lost its data */
    replay_close(r);
    store_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(it_begins_with_the_earlier_state, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(secrets_and_addresses_stay_behind, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(runs_until_now_are_over, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(jobs_have_as_much_time_left_as_then, scratch_setup,
                                        scratch_teardown),
        cmocka_unit_test_setup_teardown(it_begins_at_any_revision, scratch_setup, scratch_teardown),
        cmocka_unit_test_setup_teardown(no_server_of_the_original_is_called, scratch_setup,
                                        scratch_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
