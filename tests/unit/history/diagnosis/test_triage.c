/* Tests that a new loss of service comes first, and that what is normal for a workload is not reported as news. */
#include "history/diagnosis/web_log.h"

#define PLAIN    "'image':'a'"
#define BARE_POD "{'spec':{'containers':[{'name':'c'}]}}"
#define ENDPOINT "{'subsets':[{'addresses':[{'targetRef':{'name':'web-0'}}]}]}"

/* `wanted` has the name, severity and pattern of each item. */
static void expect_items(struct fixture *s, const char *wanted)
{
    mem_auto char *json = ask(s, diagnosis_what_broke, (struct past_params){.ns = "shop"});
    buf_auto struct buf answer = BUF_INIT, found = BUF_INIT;
    assert_ok(s->t, json_parse(json, strlen(json), &answer, &s->t->err));
    for (struct mp_iter it = mp_items(mp_get(mp_read_buf(&answer), "items")); mp_iter_next(&it);)
        buf_printf(&found, "%.*s %.*s %.*s;", STR_ARGS(mp_str(mp_get(it.value, "name"))),
                   STR_ARGS(mp_str(mp_get(it.value, "severity"))),
                   STR_ARGS(mp_str(mp_get(it.value, "pattern"))));
    if (!str_is(buf_str(&found), wanted))
        fail_msg("%.*s instead of %s: %s", STR_ARGS(buf_str(&found)), wanted, json);
}

static struct fixture served_shop(void **state)
{
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_service, "front",
             "{'spec':{'selector':{'app':'web'}}}");
    write_at(&s, MINUTE, ENDPOINTS, EVENT_CREATED, kind_endpoints, "front", ENDPOINT);
    return s;
}

static void a_new_outage_comes_before_what_never_worked(void **state)
{
    struct fixture s = served_shop(state);
    start_pod(&s, 2 * MINUTE, "old", BARE_POD, NO_IMAGE);
    start_pod(&s, LATELY, "young", BARE_POD, NO_IMAGE);
    expect_items(&s, "young degraded new;old degraded chronic;");
    write_at(&s, LATELY + MINUTE, ENDPOINTS, EVENT_UPDATED, kind_endpoints, "front", "{}");
    expect_items(&s, "front outage new;young degraded chronic;old degraded chronic;");
}

static void a_likely_cause_comes_before_an_outage_without_one(void **state)
{
    struct fixture s = served_shop(state);
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_pod, "solo",
             "{'spec':{'containers':[{'name':'c','image':'a'}]}}");
    write_at(&s, MINUTE, NODE, EVENT_STATUS, kind_pod, "solo", WELL);
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_statefulset, "web", SET("'image':'b'"));
    start_pod(&s, LATELY, "web-1", POD("'image':'b'"), NO_IMAGE);
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "solo", UNREADY);
    expect_verdict(&s, "image", "mallory");
}

static void a_pod_that_has_completed_need_not_be_ready(void **state)
{
    static const char once[] = "{'spec':{'restartPolicy':'Never','containers':[{'name':'c'}]}}";
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    start_pod(&s, LATELY, "report", once, WELL);
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "report", ENDED("'exitCode':0"));
    expect_items(&s, "");
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", ENDED("'exitCode':0"));
    expect_items(&s, "web outage new;");
}

/* The episodes have random lengths and pauses, and go on for hours. */
static void episodes_are_one_item_until_one_is_much_longer(void **state)
{
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    uint64_t seed = 1;
    for (int64_t at_ms = NOW - 200 * MINUTE; at_ms < LATELY - MINUTE;
         at_ms += (60 + draw(&seed, 400)) * (int64_t)SECOND) {
        write_at(&s, at_ms, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
        write_at(&s, at_ms + (3 + draw(&seed, 20)) * (int64_t)SECOND, NODE, EVENT_STATUS, kind_pod,
                 "web-0", WELL);
    }
    expect_items(&s, "web outage recurring;");
    write_at(&s, LATELY, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_items(&s, "web outage new;web outage recurring;");
}

static void episodes_after_a_long_calm_are_news(void **state)
{
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    for (int64_t at_ms = LATELY; at_ms < LATELY + 3 * MINUTE; at_ms += MINUTE) {
        write_at(&s, at_ms, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
        write_at(&s, at_ms + 9 * SECOND, NODE, EVENT_STATUS, kind_pod, "web-0", WELL);
    }
    expect_items(&s, "web outage new;web outage new;web outage new;");
}

static void a_start_that_is_always_slow_is_no_incident(void **state)
{
    struct fixture s = fixture_new(*state);
    write_at(&s, 0, "setup", EVENT_CREATED, kind_statefulset, "web", SET(PLAIN));
    start_pod(&s, 0, "web-0", POD(PLAIN), UNREADY);
    write_at(&s, 6 * MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", WELL);
    start_pod(&s, LATELY, "web-1", POD(PLAIN), UNREADY);
    expect_items(&s, "web minor new;");
}

static void removing_a_service_with_its_workload_is_intended(void **state)
{
    struct fixture s = served_shop(state);
    write_at(&s, LATELY, "ivan", EVENT_REMOVED, kind_statefulset, "web", NULL);
    write_at(&s, LATELY, NODE_CONTROLLER, EVENT_REMOVED, kind_pod, "web-0", NULL);
    write_at(&s, LATELY, ENDPOINTS, EVENT_UPDATED, kind_endpoints, "front", "{}");
    expect_items(&s, "front outage new;web minor intended;");
    write_at(&s, LATELY + SECOND, "ivan", EVENT_REMOVED, kind_service, "front", NULL);
    expect_items(&s, "web minor intended;front minor intended;");
}

static void deny(struct fixture *s, int count)
{
    mem_auto char *body =
        mem_printf("{\"type\":\"Warning\",\"count\":%d,\"message\":\"cannot create pods in shop\","
                   "\"involvedObject\":{\"kind\":\"User\",\"name\":\"zoe\"}}",
                   count);
    add(s, &(struct step){.at_ms = LATELY + count * SECOND,
                          .who = "system:audit",
                          .type = count > 1 ? EVENT_UPDATED : EVENT_CREATED,
                          .kind = kind_event,
                          .ns = "kube-system",
                          .name = "denied",
                          .body = body});
}

static void a_revocation_is_intended_unless_a_client_keeps_trying(void **state)
{
    struct fixture s = fixture_new(*state);
    write_at(&s, 0, "setup", EVENT_CREATED, kind_role, "writer",
             "{'rules':[{'verbs':['create'],'apiGroups':[''],'resources':['pods']}]}");
    write_at(
        &s, 0, "setup", EVENT_CREATED, kind_binding, "zoe",
        "{'subjects':[{'kind':'User','name':'zoe'}],'roleRef':{'kind':'Role','name':'writer'}}");
    write_at(&s, LATELY, "ivan", EVENT_REMOVED, kind_binding, "zoe", NULL);
    deny(&s, 1);
    expect_items(&s, "zoe minor intended;");
    deny(&s, 30);
    expect_items(&s, "zoe degraded new;");
}

static void a_third_long_outage_is_still_news(void **state)
{
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    for (int64_t at_ms = LATELY - 400 * MINUTE; at_ms <= LATELY; at_ms += 200 * MINUTE) {
        write_at(&s, at_ms, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
        if (at_ms < LATELY)
            write_at(&s, at_ms + 20 * MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", WELL);
    }
    expect_items(&s, "web outage new;");
}

static void an_old_failure_of_one_replica_does_not_absorb_a_new_one(void **state)
{
    struct fixture s = shop_new(state, SET(PLAIN), POD(PLAIN));
    write_at(&s, MINUTE, NODE_CONTROLLER, EVENT_STATUS, kind_statefulset, "web",
             "{'readyReplicas':1}");
    start_pod(&s, MINUTE, "web-1", POD(PLAIN), ENDED("'exitCode':1"));
    write_at(&s, LATELY, NODE, EVENT_STATUS, kind_pod, "web-0", ENDED("'exitCode':1"));
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", WELL);
    expect_items(&s, "web degraded new;web degraded chronic;");
}

static void a_warning_that_is_repeated_slowly_is_chronic(void **state)
{
    struct fixture s = fixture_new(*state);
    write_at(&s, LATELY - 30 * MINUTE, "setup", EVENT_CREATED, kind_pvc, "data", "{}");
    for (int64_t at_ms = LATELY - 30 * MINUTE; at_ms <= LATELY; at_ms += 10 * MINUTE)
        write_at(&s, at_ms, NODE_CONTROLLER, EVENT_CREATED, kind_event, "data",
                 "{'type':'Warning','reason':'ProvisioningFailed','involvedObject':{'kind':'"
                 "PersistentVolumeClaim','namespace':'shop','name':'data'}}");
    expect_items(&s, "data degraded chronic;");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        on_log(a_new_outage_comes_before_what_never_worked),
        on_log(a_likely_cause_comes_before_an_outage_without_one),
        on_log(a_pod_that_has_completed_need_not_be_ready),
        on_log(episodes_are_one_item_until_one_is_much_longer),
        on_log(episodes_after_a_long_calm_are_news),
        on_log(a_start_that_is_always_slow_is_no_incident),
        on_log(removing_a_service_with_its_workload_is_intended),
        on_log(a_revocation_is_intended_unless_a_client_keeps_trying),
        on_log(a_third_long_outage_is_still_news),
        on_log(an_old_failure_of_one_replica_does_not_absorb_a_new_one),
        on_log(a_warning_that_is_repeated_slowly_is_chronic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
