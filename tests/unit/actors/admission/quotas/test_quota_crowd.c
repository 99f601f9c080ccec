/* Many creations at once never exceed a quota, whichever master leads and whatever fails. */
#include "actors/fixture.h"

#include "actors/admission/admission.h"
#include "actors/admission/quotas/quota.h"
#include "proto/object/condition.h"

static void assert_used(struct fixture *s, const char *quota, const char *entry, const char *used)
{
    fixture_advance(s, 300);
    struct object *o = fixture_get(s, kind_quota, quota);
    struct str is = mp_str(mp_get(status_path(o->status, "used"), entry));
    if (!str_is(is, used)) fail_msg("%s: %.*s, not %s", entry, (int)is.n, is.p ? is.p : "", used);
}

static void quota(struct fixture *s, const char *hard)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'q'},'spec':{'hard':{%s}}}", hard);
    fixture_create(s, kind_quota, text);
}

struct crowd {
    unsigned made, refused, lost;
};

static void crowd_note(struct command *c, const struct result *r)
{
    struct crowd *crowd = c->data;
    crowd->made += r->http == 201;
    crowd->refused += r->http == 403;
    crowd->lost += r->http == 503 || r->http == 504;
}

static void crowd_send(struct fixture *s, struct crowd *crowd, unsigned from, unsigned to,
                       bool dry_run)
{
    for (unsigned i = from; i < to; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'p%u'},'spec':{'containers':[{'name':'c'}]}}", i);
        struct command *c = fixture_command(COMMAND_CREATE, kind_pod, text);
        c->done = crowd_note;
        c->data = crowd;
        c->dry_run = dry_run;
        system_send(s->system, c);
    }
}

static void creations_in_one_entry_do_not_exceed_a_quota(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct crowd crowd = {0}, dry = {0};
    quota(s, "'pods':'100'");
    uint64_t entries = s->entries;
    crowd_send(s, &dry, 1000, 1200, true);
    assert_int_equal(dry.made, 200); /* holds nothing */
    crowd_send(s, &crowd, 0, 200, false);
    crowd_send(s, &dry, 1200, 1210, true);
    assert_int_equal(dry.refused, 10); /* but counts what is held */
    fixture_turn(s);
    assert_int_equal(s->entries, entries + 1);
    assert_int_equal(crowd.made, 100);
    assert_int_equal(crowd.refused, 100);
    assert_int_equal(fixture_count_pods(s, NULL, true), 100);
    assert_used(s, "q", "pods", "100");
    fixture_close(s);
}

/* The first fifty are in flight when leadership is lost: they may be committed or not. What was
 * only in the batch is released at once. */
static void a_leader_change_releases_what_was_not_committed(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct crowd crowd = {0};
    quota(s, "'pods':'100'");
    fixture_advance(s, 300);
    s->slow = true;
    crowd_send(s, &crowd, 0, 50, false);
    fixture_turn(s); /* proposed */
    crowd_send(s, &crowd, 50, 200, false);
    assert_int_equal(crowd.refused, 100);
    system_lead(s->system, false);
    assert_int_equal(crowd.lost, 50);
    struct quota *q =
        quotas_find(admission_quotas(s->world->admission), istr_of("default"), STR("q"));
    assert_int_equal((int64_t)q->entries[0].held, 50000);
    fixture_commit(s); /* it was committed all the same */
    assert_int_equal((int64_t)q->entries[0].held, 0);
    assert_int_equal((int64_t)q->entries[0].used, 50000);
    s->slow = false;
    system_lead(s->system, true);
    crowd = (struct crowd){0};
    crowd_send(s, &crowd, 200, 400, false);
    fixture_turn(s);
    assert_int_equal(crowd.made, 50);
    assert_int_equal(crowd.refused, 150);
    assert_used(s, "q", "pods", "100");
    fixture_close(s);
}

static void a_failed_entry_releases_what_it_held(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    struct crowd crowd = {0};
    quota(s, "'pods':'10'");
    fixture_advance(s, 300);
    s->slow = true;
    crowd_send(s, &crowd, 0, 10, false);
    fixture_turn(s);
    s->flying = false;
    system_proposed(s->system, E_NOTLEADER);
    assert_int_equal(crowd.lost, 10);
    s->slow = false;
    crowd_send(s, &crowd, 10, 30, false);
    fixture_turn(s);
    assert_int_equal(crowd.made, 10);
    assert_int_equal(crowd.refused, 10);
    fixture_close(s);
}

/* The counts that are updated with every change equal those that a new master computes from the
 * world. */
static void counts_equal_those_of_a_new_master(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    quota(s, "'pods':'50','cpu':'20','services.nodeports':'9','configmaps':'30'");
    for (unsigned i = 0; i < 400; i++) {
        char name[16];
        snprintf(name, sizeof name, "o%llu", (unsigned long long)fixture_random64(s) % 20);
        const struct kind *kinds[] = {kind_pod, kind_service, kind_configmap};
        const struct kind *kind = kinds[fixture_random64(s) % 3];
        mem_auto char *text = mem_printf(
            "{'metadata':{'name':'%s'},'spec':{'containers':[{'resources':{'requests':{'cpu':"
            "'%llum'}}}],'type':'%s','ports':[{'port':1}]}}",
            name, (unsigned long long)fixture_random64(s) % 3000,
            fixture_random64(s) % 2 ? "NodePort" : "ClusterIP");
        enum command_op op = fixture_random64(s) % 4 ? COMMAND_CREATE : COMMAND_DELETE;
        if (op == COMMAND_CREATE && kind == kind_service && fixture_get(s, kind, name))
            op = COMMAND_UPDATE;
        fixture_send(s, fixture_command(op, kind, text));
        if (fixture_random64(s) % 8) continue;
        struct command *c = fixture_command_on(COMMAND_STATUS, kind_pod, name);
        c->status = fixture_doc("{'phase':'Failed'}");
        fixture_send(s, c);
    }
    struct quota *kept =
        quotas_find(admission_quotas(s->world->admission), istr_of("default"), STR("q"));
    struct quotas fresh = {0};
    quotas_init(&fresh, s->world);
    struct quota *want = quotas_find(&fresh, istr_of("default"), STR("q"));
    for (unsigned i = 0; i < kept->count; i++) {
        assert_true(kept->entries[i].used == want->entries[i].used);
        assert_true(kept->entries[i].used > 0);
        assert_true(kept->entries[i].used <= kept->entries[i].hard);
        assert_true(kept->entries[i].held == 0);
    }
    quotas_free(&fresh);
    fixture_close(s);
}

static void a_replica_set_reports_a_full_quota_until_there_is_room(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    quota(s, "'pods':'1'");
    fixture_create(
        s, kind_replicaset,
        "{'metadata':{'name':'r'},'spec':{'replicas':3,'selector':{'matchLabels':{'a':'b'}},"
        "'template':{'metadata':{'labels':{'a':'b'}},'spec':{'containers':[{'name':'c'}]}}}}");
    fixture_advance(s, 1000);
    struct mp failure =
        status_condition(fixture_get(s, kind_replicaset, "r")->status, "ReplicaFailure");
    assert_true(mp_is(mp_get(failure, "status"), "True"));
    assert_true(mp_is(mp_get(failure, "reason"), "FailedCreate"));
    assert_non_null(strstr(mp_str(mp_get(failure, "message")).p, "exceeded quota: q"));
    fixture_edit(s, kind_quota, "q", "spec.hard", "{'pods':'10'}");
    fixture_advance(s, 60000);
    assert_int_equal(fixture_count_pods(s, NULL, true), 3);
    failure = status_condition(fixture_get(s, kind_replicaset, "r")->status, "ReplicaFailure");
    assert_int_equal(failure.type, MP_END);
    fixture_close(s);
}

static void a_pod_that_never_ends_stops_counting_after_twice_its_grace_period(void **state)
{
    (void)state;
    static const char spec[] = "'spec':{'nodeName':'lost','terminationGracePeriodSeconds':5}";
    struct fixture *s = fixture_open(NULL);
    mem_auto char *old = mem_printf("{'metadata':{'name':'old'},%s}", spec);
    mem_auto char *next = mem_printf("{'metadata':{'name':'next'},%s}", spec);
    fixture_create(s, kind_pod, old);
    fixture_delete(s, kind_pod, "old");
    quota(s, "'pods':'1','count/pods':'9'");
    fixture_advance(s, 8000);
    assert_int_equal(fixture_try_create(s, kind_pod, next).http, 403);
    fixture_advance(s, 3000);
    assert_used(s, "q", "pods", "0");
    assert_used(s, "q", "count/pods", "1");
    fixture_create(s, kind_pod, next);
    fixture_send(s, fixture_command_on(COMMAND_CONFIRM_GONE, kind_pod, "old"));
    assert_used(s, "q", "pods", "1");
    fixture_delete(s, kind_pod, "next");
    fixture_fail_over(s);
    fixture_advance(s, 11000);
    assert_used(s, "q", "pods", "0");
    fixture_close(s);
}

static void a_quota_that_a_finalizer_keeps_still_shows_its_usage(void **state)
{
    (void)state;
    struct fixture *s = fixture_open(NULL);
    quota(s, "'pods':'5'");
    fixture_edit(s, kind_quota, "q", "metadata.finalizers", "['a.b/c']");
    fixture_delete(s, kind_quota, "q");
    fixture_create(s, kind_pod, "{'metadata':{'name':'p'},'spec':{}}");
    assert_used(s, "q", "pods", "1");
    fixture_close(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(creations_in_one_entry_do_not_exceed_a_quota),
        cmocka_unit_test(a_leader_change_releases_what_was_not_committed),
        cmocka_unit_test(a_failed_entry_releases_what_it_held),
        cmocka_unit_test(counts_equal_those_of_a_new_master),
        cmocka_unit_test(a_replica_set_reports_a_full_quota_until_there_is_room),
        cmocka_unit_test(a_pod_that_never_ends_stops_counting_after_twice_its_grace_period),
        cmocka_unit_test(a_quota_that_a_finalizer_keeps_still_shows_its_usage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
