/* What the plan of an erasure lists, and why it is refused. */
#include "history/leader_log.h"

#include "history/erasure/present.h"
#include "store/room.h"

#include <pthread.h>

#define PLAN(...) ((struct erasure_plan){__VA_ARGS__})
#define POD(text) .kind = kind_pod, .ns = STR("shop"), .name = STR(text)
#define VALUE_FIELD                                                                                \
    .fields = mp_read("\x91\xa6"                                                                   \
                      "data.v",                                                                    \
                      8)
enum { PADDING = 2000 };

static int plan_status(struct leader_log *l, struct erasure_plan p)
{
    int rc = leader_plan(l, &p);
    erasure_plan_free(&p);
    return rc;
}

/* Returns the number of documents, and the revision and second of each version. */
static const char *versions_of(struct leader_log *l, struct erasure_plan p)
{
    assert_ok(l->t, leader_plan(l, &p));
    const char *text = leader_text(l, "%d:", (int)p.documents);
    const struct plan_version *v = (const struct plan_version *)p.versions.data;
    for (size_t i = 0; i < p.versions.len / sizeof *v; i++)
        text = leader_text(l, "%s %d@%d", text, (int)v[i].revision, (int)v[i].time_ms / 1000);
    erasure_plan_free(&p);
    return text;
}

/* Returns the index of each rewritten entry, with its list of bases if it has one. */
static const char *entries_of(struct leader_log *l, struct erasure_plan p)
{
    const char *text = "";
    struct erasure_entry e;
    assert_ok(l->t, leader_plan(l, &p));
    for (struct mp_iter it = mp_items(doc_path(p.body, "entries")); mp_iter_next(&it);) {
        assert_true(erasure_entry_read(it.value, &e));
        text = leader_text(l, "%s%d%s ", text, (int)e.index,
                           e.bases.count ? leader_quoted(l, e.bases) : "");
    }
    erasure_plan_free(&p);
    return text;
}

static void each_refusal_names_its_cause(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 1);
    assert_fails(l->t, plan_status(l, PLAN(POD("p"))), E_NOTFOUND, "there has never been pods p");
    assert_fails(l->t, plan_status(l, PLAN(0)), E_CONFLICT, "has no old values that");
    assert_fails(l->t, plan_status(l, PLAN(.until = "1")), E_CONFLICT, "has no old values there");
    assert_fails(l->t, plan_status(l, PLAN(VALUE_FIELD)), E_CONFLICT, "has no old values there");
    assert_fails(l->t, plan_status(l, PLAN(.until = "1970-01-01T00:00:00Z")), E_INVALID,
                 "the log begins after");
    assert_fails(l->t, plan_status(l, PLAN(.until = "soon")), E_INVALID, "soon");
    leader_put(l, kind_pod, "shop/old", "", 0);
    leader_remove(l, kind_configmap, "shop/c");
    store_update_damage(l->t->store,
                        &(struct store_damage){.place = DAMAGE_BEGINNING, .is_confirmed = true});
    assert_fails(l->t, plan_status(l, PLAN(0)), E_CONFLICT, "Try again when");
    store_clear_damage(l->t->store, DAMAGE_BEGINNING, 0);
    leader_erase(l, PLAN(0));
    assert_fails(l->t, plan_status(l, PLAN(0)), E_CONFLICT,
                 "nothing is left to erase for configmaps c");
    leader_drop(l, "1s,cm=1y");
    assert_fails(l->t, plan_status(l, PLAN(0)), E_CONFLICT, "nothing is left");
    assert_fails(l->t, plan_status(l, PLAN(POD("old"))), E_CONFLICT, "has no old values");
    assert_fails(l->t, plan_status(l, PLAN(POD("p"))), E_NOTFOUND,
                 "the log has no changes to pods p");
}

static void versions_are_listed_up_to_the_limit_wherever_they_are_stored(void **state)
{
    struct leader_log *l = *state;
    leader_change(l, 3);
    leader_put(l, kind_configmap, "shop/d", "another name", 0);
    leader_put(l, kind_configmap, "bank/c", "another namespace", 0);
    leader_put(l, kind_secret, "shop/c", "another kind", 0);
    leader_change(l, 2);
    for (int is_dropped = 0; is_dropped < 2; is_dropped++) {
        if (is_dropped) leader_drop(l, "2s,people=1y");
        assert_string_equal(versions_of(l, PLAN(.until = "")), "4: 1@1 2@2 3@3 7@7");
        assert_string_equal(versions_of(l, PLAN(.until = "2")), "2: 1@1 2@2");
        assert_string_equal(versions_of(l, PLAN(.until = "3", VALUE_FIELD)), "3: 1@1 2@2 3@3");
    }
    leader_drop(l, "2s");
    assert_string_equal(versions_of(l, PLAN(.until = "7")), "1:");
    assert_int_equal(plan_status(l, PLAN(.until = "6")), E_CONFLICT);
}

static void a_derived_status_stays_as_long_as_its_successor(void **state)
{
    struct leader_log *l = *state;
    const struct event ready = {.type = EVENT_CONDITION,
                                .condition = {.type = STR("Ready"), .status = STR("True")}};
    leader_write(
        l, kind_pod, "shop/p",
        (struct event){.body = padded_doc("a", 0), .status = quoted_doc("{'message':'a'}")});
    leader_write(l, kind_pod, "shop/p", ready);
    assert_int_equal(plan_status(l, PLAN(POD("p"))), E_CONFLICT);
    leader_write(l, kind_pod, "shop/p",
                 (struct event){.type = EVENT_STATUS, .status = quoted_doc("{'message':'b'}")});
    assert_int_equal(plan_status(l, PLAN(POD("p"), .until = "1")), E_CONFLICT);
    assert_int_equal(plan_status(l, PLAN(POD("p"), VALUE_FIELD)), E_CONFLICT);
    assert_string_equal(versions_of(l, PLAN(POD("p"))), "2: 1@1 2@2");
    leader_put(l, kind_pod, "shop/p", "b", 0);
    assert_string_equal(versions_of(l, PLAN(POD("p"), .until = "1")), "1: 1@1");
    leader_drop(l, "1s,po=1y");
    assert_string_equal(versions_of(l, PLAN(POD("p"), .until = "1")), "1: 1@1");
    assert_string_equal(versions_of(l, PLAN(POD("p"))), "3: 1@1 2@2");
}

static struct doc *applied_doc(const char *applied, const char *rest)
{
    doc_auto struct doc *body = quoted_doc(rest);
    buf_auto struct buf out = BUF_INIT;
    mem_auto char *json = mem_strdup(applied);
    for (char *c = json; (c = strchr(c, '\''));) *c = '"';
    record_write(
        &out, FIELD_EDIT(
                  NULL, doc_root(body),
                  FIELD_MAP("metadata",
                            FIELD_MAP("annotations",
                                      FIELD_TEXT("kubectl.kubernetes.io/last-applied-configuration",
                                                 json)))));
    return doc_from_buf(&out);
}

static void a_field_is_old_if_it_or_the_applied_manifest_differs(void **state)
{
    struct leader_log *l = *state;
    static const char *const rows[][2] = {
        {"", "{'data':{'v':'now','w':'1'}}"}, {"", "{'data':{'w':'1'}}"},
        {"", "{'data':{'v':'old'}}"},         {"", "{'data':{'v':'(erased)'}}"},
        {"{'a':1}", "{'data':{'v':'now'}}"},  {"{}", "{'data':{'v':'now','w':'2'}}"},
        {"{}", "{'data':{'v':'now'}}"}};
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        leader_write(l, kind_configmap, "shop/c",
                     (struct event){.body = applied_doc(rows[i][0], rows[i][1])});
    assert_string_equal(versions_of(l, PLAN(VALUE_FIELD)), "3: 3@3 4@4 5@5");
    leader_write(l, kind_configmap, "shop/c",
                 (struct event){.body = applied_doc(rows[2][1], rows[0][1])});
    assert_fails(l->t, plan_status(l, PLAN(0)), E_CONFLICT,
                 "configmaps c still holds older values");
}

static void an_applied_manifest_with_older_values_is_noticed(void **state)
{
    static const struct {
        const char *applied, *now;
        bool is_outdated;
    } rows[] = {
        {"{'data':{'a':'1'}}", "{'data':{'0':'2','a':'1'}}", false},
        {"{'data':{'a':'1','b':'1'}}", "{'data':{'a':'1','b':'2'}}", true},
        {"{'binaryData':{'a':'1'}}", "{}", true},
        {"{'data':{}}", "{}", false},
        {"{'data':{'a':null}}", "{'data':{}}", false},
        {"{'spec':{'a':[1,2]}}", "{'spec':{'a':[1,2]}}", false},
        {"{'spec':{'a':[1,2]}}", "{'spec':{'a':[1,3]}}", true},
        {"{'spec':{'a':[1,2]}}", "{'spec':{'a':[0,1,2]}}", false},
        {"{'spec':{'a':[{'b':1}]}}", "{'spec':{'a':[{'b':1,'c':2}]}}", false},
        {"{'spec':{'a':1}}", "{'spec':{'a':2,'b':1}}", true},
        {"{'stringData':{'a':'x'}}", "{'data':{'a':'eA=='}}", false},
        {"{'stringData':{'a':'y'}}", "{'data':{'a':'eA=='}}", true},
        {"{'data':{'a':'1'},", "{}", false},
    };
    const struct kind *kinds[] = {kind_pod, kind_secret, kind_configmap,
                                  kind_by_key(STR("tabs.example.com"))};
    (void)state;
    for (size_t k = 0; k < COUNT_OF(kinds); k++)
        for (size_t i = 0; i < COUNT_OF(rows); i++) {
            struct object *o = object_new(ident_new(kinds[k], istr_of("shop"), STR("o")),
                                          applied_doc(rows[i].applied, rows[i].now), NULL);
            assert_int_equal(present_check(o, NULL, NULL),
                             k && rows[i].is_outdated ? E_CONFLICT : 0);
            object_unref(o);
        }
}

static void the_room_covers_the_growth_a_keyframe_and_the_largest_file(void **state)
{
    struct leader_log *l = *state;
    erasure_plan_auto struct erasure_plan p = {0};
    leader_put(l, kind_configmap, "shop/c", "a", 3 * PADDING);
    leader_put(l, kind_configmap, "shop/c", "b", 3 * PADDING);
    for (int again = 0; again < 2; again++) assert_ok(l->t, leader_plan(l, &p));
    assert_int_equal(p.documents, 1);
    assert_int_equal(p.versions.len, sizeof(struct plan_version));
    /* The second version becomes whole, and then takes two pages in place of a small record. */
    assert_in_range(p.growth_bytes - p.body->len, 8192 - 300, 8192 - 100);
    assert_int_equal(p.needed_bytes, p.growth_bytes + (1 << 20) + replay_state_bytes(l->world) +
                                         store_segment_of(l->t->store, 2).bytes);
}

static void put_pod(struct leader_log *l, const char *name)
{
    leader_put(l, kind_pod, leader_text(l, "shop/%s", name), name, PADDING);
}

static void the_first_sibling_is_the_new_base_while_it_keeps_its_body(void **state)
{
    struct leader_log *l = *state;
    put_pod(l, "a");
    l->batches = true;
    put_pod(l, "b");
    put_pod(l, "c");
    leader_commit(l);
    leader_write(l, kind_pod, "shop/b", (struct event){.type = EVENT_BOUND, .node = STR("n")});
    leader_put(l, kind_pod, "bank/b", "", 0);
    leader_put(l, kind_secret, "shop/b", "", 0);
    leader_remove(l, kind_pod, "shop/c");
    put_pod(l, "d");
    leader_put(l, kind_pod, "shop/b", "changed", 0);
    put_pod(l, "e");
    leader_remove(l, kind_pod, "shop/e");
    put_pod(l, "f");
    put_pod(l, "g");
    leader_remove(l, kind_pod, "shop/a");
    assert_string_equal(entries_of(l, PLAN(POD("a"))),
                        "2 3[[1,0]] 8[[0,0,3,'b']] 10 12 13[[0,0,12,'f']] ");
    /* Nothing has referred to e, so its successors stay with what remains of a. */
    assert_string_equal(entries_of(l, PLAN(POD("a"), VALUE_FIELD)),
                        "2 3[[0],[1,0]] 8[[0,0,3,'b']] 10[[0]] 12 13 ");
    leader_erase(l, PLAN(POD("a"), VALUE_FIELD));
    leader_expect_replay(l, 0);
}

static void a_failed_read_gives_no_other_plan(void **state)
{
    struct leader_log *l = *state;
    erasure_plan_auto struct erasure_plan right = {POD("a")};
    put_pod(l, "a");
    put_pod(l, "b");
    leader_drop(l, "1s,po=1y");
    put_pod(l, "c");
    leader_put(l, kind_pod, "shop/a", "second", PADDING);
    leader_put(l, kind_pod, "shop/a", "third", PADDING);
    assert_ok(l->t, leader_plan(l, &right));
    for (struct call_sweep s = {.pattern = STORE_STEPS, .tolerated = STORE_LOOKUPS};
         sweep_next(&s);) {
        erasure_plan_auto struct erasure_plan p = {POD("a")};
        int rc = SWEEP(&s, leader_plan(l, &p));
        if (rc)
            assert_says(l->t, strerror(EIO));
        else
            assert_true(str_eq(doc_bytes(p.body), doc_bytes(right.body)));
    }
}

static void *commit_later(void *store)
{
    usleep(30 * 1000);
    store_committed_set(store, 3);
    return NULL;
}

static void a_plan_waits_for_the_revision_of_its_request(void **state)
{
    struct leader_log *l = *state;
    pthread_t thread;
    leader_change(l, 2);
    store_committed_set(l->t->store, 2);
    assert_int_equal(pthread_create(&thread, NULL, commit_later, l->t->store), 0);
    int rc = plan_status(l, PLAN(.at_least = 2));
    pthread_join(thread, NULL);
    assert_ok(l->t, rc);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(each_refusal_names_its_cause),
        leader_story(versions_are_listed_up_to_the_limit_wherever_they_are_stored),
        leader_story(a_derived_status_stays_as_long_as_its_successor),
        leader_story(a_field_is_old_if_it_or_the_applied_manifest_differs),
        leader_story(an_applied_manifest_with_older_values_is_noticed),
        leader_story(the_room_covers_the_growth_a_keyframe_and_the_largest_file),
        leader_story(the_first_sibling_is_the_new_base_while_it_keeps_its_body),
        leader_story(a_failed_read_gives_no_other_plan),
        leader_story(a_plan_waits_for_the_revision_of_its_request),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
