/* The limits and the spelling of retention policies, and the content that they let expire. */
#include "history/leader_log.h"

#include "history/erasure/check.h"
#include "history/retention/expiry_plan.h"
#include "history/retention/policy_text.h"

enum { HOUR_MS = 3600 * 1000, DAY_MS = 24 * HOUR_MS };
#define SIXTEEN_KINDS                                                                              \
    "1s,cm=1y,po=1y,no=1y,ns=1y,svc=1y,ep=1y,sa=1y,pv=1y,pvc=1y,rs=1y,ds=1y,sts=1y,hpa=1y,pdb=1y," \
    "crd=1y,netpol=1y"

static void each_policy_has_one_spelling(void **state)
{
    struct leader_log *l = *state;
    static const char *const rows[][2] = {
        {"forever", ""},
        {"all=24h", "1d"},
        {"365d", "1y"},
        {"90m", "90m"},
        {"61s", "61s"},
        {"1024Ki", "size=1Mi"},
        {"size=1048577", "size=1048577"},
        {"size=2000M,120m", "2h,size=2G"},
        {"ev=60s", "events=1m"},
        {"1d,po=24h", "1d,pods=1d"},
        {"po=1s,1Gi", "size=1Gi,pods=1s"},
        {"secrets=forever,cm=48h,people=3d,1d", "1d,people=3d,configmaps=2d,secrets=forever"},
        {SIXTEEN_KINDS, SIXTEEN_KINDS},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf text = BUF_INIT;
        assert_ok(l->t, keep_policy_put_canonical(rows[i][0], &text, &l->t->err));
        assert_string_equal(text.data, rows[i][1]);
        for (size_t k = 0; k < COUNT_OF(rows); k++)
            assert_int_equal(keep_policy_same(rows[i][0], rows[k][1]), i == k);
    }
    assert_true(keep_policy_same("wrong", "wrong"));
    assert_false(keep_policy_same("wrong", ""));
    assert_false(keep_policy_same("", "wrong"));
}

static void a_policy_beyond_a_limit_is_refused(void **state)
{
    struct leader_log *l = *state;
    const char *const rows[][2] = {
        {"size=1048575", "at least 1Mi"},
        {"size=x", "at least 1Mi"},
        {"1Gi,2Gi", "size is given twice"},
        {"1d,po=x", "'x' is not an age"},
        {"x,1d", "'x' is not an age"},
        {"1d,1Gi,po=1h,cm=2d", "pods would expire"},
        {SIXTEEN_KINDS ",people=1y", "more than 16 kinds"},
        {leader_text(l, "%0255d", 0), "is not an age"},
        {leader_text(l, "%0256d", 0), "longer than 255 characters"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++)
        assert_fails(l->t, keep_policy_put_canonical(rows[i][0], &l->report, &l->t->err), E_INVALID,
                     rows[i][1]);
}

static void the_ages_of_a_policy_follow_from_its_rules(void **state)
{
    static const struct {
        const char *text;
        int64_t age_ms, expiry_ms;
    } rows[] = {
        {"", 0, KEEP_FOREVER},    {"1Gi,po=1s", 0, KEEP_FOREVER},  {"9s,ev=9s", 9000, KEEP_FOREVER},
        {"9s,ev=2s", 9000, 2000}, {"ev=2s,leases=3s", 2000, 2000}, {"ev=4s,leases=3s", 3000, 3000}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct keep_policy p = parsed_policy(rows[i].text);
        assert_int_equal(keep_policy_age_ms(&p), rows[i].age_ms);
        assert_int_equal(expiry_age_ms(&p), rows[i].expiry_ms);
    }
    assert_int_equal(keep_slack_ms(8 * HOUR_MS), HOUR_MS);
    assert_int_equal(keep_slack_ms(9 * DAY_MS), DAY_MS);
    assert_int_equal(keep_late_ms(1000), 120000);
    assert_int_equal(keep_late_ms(4 * HOUR_MS), HOUR_MS);
}

static void a_rule_counts_as_cut_only_beyond_the_tolerance_for_clocks(void **state)
{
    struct past_drop d = {.policy = "9s,1Mi,ev=1s,po=1h,cm=60s",
                          .kept_bytes = 1,
                          .rules[1].since_ms = 1000,
                          .rule_count = 2};
    const struct keep_policy p = parsed_policy(d.policy);
    (void)state;
    assert_ptr_equal(keep_policy_find_cut(&p, &d, 50999), &d.rules[1]);
    assert_null(keep_policy_find_cut(&p, &d, 51000));
    d.rule_count = 1;
    assert_null(keep_policy_find_cut(&p, &d, 50999));
    d.rule_count = 2;
    d.kept_bytes = 0;
    assert_null(keep_policy_find_cut(&p, &d, 50999));
}

/* The bodies of the revisions 1, 2, 4 and 5 can expire. Those of 3 and 7 are of another kind, and 6 is current. */
static void write_short_lived(struct leader_log *l)
{
    leader_put(l, kind_event, "shop/e", "<first event>", 0);
    leader_put(l, kind_lease, "shop/l", "<first lease>", 0);
    leader_change(l, 1);
    leader_put(l, kind_event, "shop/e", "<second event>", 0);
    leader_put(l, kind_lease, "shop/l", "<second lease>", 0);
    leader_put(l, kind_lease, "shop/l", "<current lease>", 0);
    leader_change(l, 1);
    leader_remove(l, kind_event, "shop/e");
}

static const char *expired_revisions(struct leader_log *l, const struct expiry_plan *p)
{
    const char *text = "";
    if (!p->body) return "none";
    for (struct mp_iter it = mp_items(doc_path(p->body, "entries")); mp_iter_next(&it);)
        text = leader_text(l, "%s%s", text, leader_quoted(l, mp_at(it.value, 2)));
    return text;
}

static void each_kind_expires_at_its_own_age(void **state)
{
    struct leader_log *l = *state;
    static const struct {
        int64_t now_ms;
        const char *revisions;
        uint64_t from, committed, next;
    } rows[] = {
        {.now_ms = 10999, .revisions = "none"},
        {.now_ms = 11000, .revisions = "[1]"},
        {.now_ms = 21999, .revisions = "[1][4]"},
        {.now_ms = 22000, .revisions = "[1][2][4]"},
        {.now_ms = 99000, .revisions = "[2][4]", .from = 3, .committed = 5},
        {.now_ms = 2 * HOUR_MS + 23000, .revisions = "[1][2][4][5]", .next = 4},
    };
    const struct keep_policy policy = parsed_policy("30s,cm=40s,leases=20s,ev=10s");
    write_short_lived(l);
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct expiry_plan p = {.policy = &policy, .now_ms = rows[i].now_ms, .from = rows[i].from};
        expiry_plan_begin(&p, l->world);
        if (rows[i].committed) p.committed = rows[i].committed;
        assert_ok(l->t, expiry_plan(&p, l->t->store, &l->t->err));
        assert_string_equal(expired_revisions(l, &p), rows[i].revisions);
        assert_int_equal(p.next, rows[i].next);
        assert_false(p.more);
        expiry_plan_free(&p);
        assert_null(p.body);
    }
}

static void expired_content_leaves_the_log_once(void **state)
{
    struct leader_log *l = *state;
    const struct keep_policy policy = parsed_policy("ev=1s,leases=1s");
    struct expiry_plan p = {0};
    struct erasure e;
    write_short_lived(l);
    leader_erase(l, (struct erasure_plan){0});
    for (struct call_sweep s = {.pattern = STORE_STEPS}; sweep_next(&s);) {
        expiry_plan_free(&p);
        p = (struct expiry_plan){.policy = &policy, .now_ms = 60000};
        expiry_plan_begin(&p, l->world);
        int rc = SWEEP(&s, expiry_plan(&p, l->t->store, &l->t->err));
        assert_string_equal(expired_revisions(l, &p), rc ? "none" : "[1][2][4][5]");
    }
    assert_true(erasure_read(p.body, &e) && e.expired && e.head == 9 && e.after == 9);
    assert_true(str_is(e.by, RETENTION_USER) && str_is(e.time, "1970-01-01T00:01:00Z"));
    leader_write(l, kind_event, "shop/all",
                 (struct event){.type = EVENT_ERASED, .body = doc_ref(p.body)});
    leader_finish_erasures(l);
    assert_false(leader_stores(l, "<first") || leader_stores(l, "<second"));
    assert_true(leader_stores(l, "<current lease>"));
    leader_expect_replay(l, 0);
    assert_ok(l->t, erasures_check(l->t->store, false, leader_note, l, &l->t->err));
    assert_non_null(strstr(l->report.data, "revision 10: the content of 4 old Events and Leases is "
                                           "not kept since 1970-01-01T00:00:10.000Z"));
    expiry_plan_free(&p);
    p = (struct expiry_plan){.policy = &policy, .now_ms = 60000};
    expiry_plan_begin(&p, l->world);
    assert_ok(l->t, expiry_plan(&p, l->t->store, &l->t->err));
    assert_null(p.body);
    expiry_plan_free(&p);
}

static void under_a_size_limit_any_change_of_a_rule_may_keep_less(void **state)
{
    static const struct {
        const char *own, *other;
        bool is_less;
    } rows[] = {{"1Gi", "2Gi", true},
                {"2Gi", "1Gi", false},
                {"1Gi,po=1d,cm=2d", "1Gi,cm=2d,po=1d", false},
                {"1Gi,po=2d", "1Gi,po=1d", true},
                {"1Gi,po=forever", "1Gi", true},
                {"1Gi", "1Gi,po=forever", true},
                {"1d,po=3d", "1d,po=2d", false}};
    (void)state;
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        const struct keep_policy own = parsed_policy(rows[i].own),
                                 other = parsed_policy(rows[i].other);
        assert_int_equal(keep_policy_keeps_less(&own, &other), rows[i].is_less);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        leader_story(each_policy_has_one_spelling),
        leader_story(a_policy_beyond_a_limit_is_refused),
        leader_story(the_ages_of_a_policy_follow_from_its_rules),
        leader_story(a_rule_counts_as_cut_only_beyond_the_tolerance_for_clocks),
        leader_story(each_kind_expires_at_its_own_age),
        leader_story(expired_content_leaves_the_log_once),
        leader_story(under_a_size_limit_any_change_of_a_rule_may_keep_less),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
