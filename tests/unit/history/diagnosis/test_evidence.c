/* Tests that a verdict says no more than its evidence: late failures, effective inputs, dependencies and nodes. */
#include "history/diagnosis/web_log.h"

#define IMAGE(name)    "'image':'" name "'"
#define DIGEST(digit)  "'imageID':'repo@sha256:00000000000" digit "'"
#define RUNS(digest)   STATUS("True", "'ready':true," digest)
#define EXITED(digest) STATUS("False", "'state':{'terminated':{'exitCode':1}}," digest)

static void release(struct fixture *s, int64_t at_ms, const char *who, const char *set,
                    const char *pod, const char *status)
{
    write_at(s, at_ms, who, EVENT_UPDATED, kind_statefulset, "web", set);
    write_at(s, at_ms, NODE_CONTROLLER, EVENT_REMOVED, kind_pod, "web-0", NULL);
    start_pod(s, at_ms, "web-0", pod, status);
}
#define RELEASE(s, at_ms, who, container, status)                                                  \
    release(s, at_ms, who, SET(container), POD(container), status)

/* The container of web-0 exits, and is ready again a second later if `restarts` is set. */
static void crash(struct fixture *s, int64_t at_ms, int number, bool restarts)
{
    mem_auto char *ended = mem_printf(
                      STATUS("False", "'restartCount':%d,'state':{'terminated':{'exitCode':2}}"),
                      number - 1),
                  *again = mem_printf(STATUS("True", "'ready':true,'restartCount':%d"), number);
    write_at(s, at_ms, NODE, EVENT_STATUS, kind_pod, "web-0", ended);
    if (restarts) write_at(s, at_ms + SECOND, NODE, EVENT_STATUS, kind_pod, "web-0", again);
}

static void a_version_that_always_crashes_is_the_cause_however_long_it_takes(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, NOW - 361 * MINUTE, "mallory", IMAGE("b"), WELL);
    crash(&s, NOW - 241 * MINUTE, 1, true);
    crash(&s, NOW - 131 * MINUTE, 2, true);
    crash(&s, NOW - MINUTE, 3, true);
    expect_verdict(&s, "crash", "mallory");
}

static void the_first_crash_soon_after_a_release_is_enough(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, NOW - 20 * SECOND, "mallory", IMAGE("b"), WELL);
    crash(&s, NOW - 4 * SECOND, 1, true);
    expect_verdict(&s, "crash", "mallory");
}

static void a_version_that_outlasts_its_crash_is_no_cause(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, LATELY, "ivan", IMAGE("b"), WELL);
    crash(&s, LATELY + 15 * SECOND, 1, true);
    expect_headline(&s, NULL, "Cause unknown: found no change that explains it");
}

static void a_version_that_was_replaced_too_soon_is_not_cleared(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, LATELY, "mallory", IMAGE("b"), WELL);
    RELEASE(&s, LATELY + 20 * SECOND, "ivan", IMAGE("b") ",'env':[{'name':'TEAM','value':'x'}]",
            WELL);
    crash(&s, LATELY + 80 * SECOND, 1, true);
    crash(&s, LATELY + 140 * SECOND, 2, false);
    expect_verdict(&s, "crash", "mallory");
}

#define READS_TWO "'envFrom':[{'configMapRef':{'name':'cfg'}},{'configMapRef':{'name':'shared'}}]"

static struct fixture two_sources(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_configmap, "shared",
             "{'data':{'color':'green'}}");
    RELEASE(&s, MINUTE, "setup", IMAGE("a") "," READS_TWO, RUNS(DIGEST("1")));
    return s;
}

static void override_mode(struct fixture *s)
{
    write_at(s, LATELY, "mallory", EVENT_UPDATED, kind_configmap, "shared",
             "{'data':{'color':'green','mode':'b'}}");
}

static void a_new_key_that_overrides_a_variable_is_a_suspect(void **state)
{
    struct fixture s = two_sources(state);
    override_mode(&s);
    RELEASE(&s, LATELY, "ivan", IMAGE("b") "," READS_TWO, EXITED(DIGEST("2")));
    expect_verdict(&s, "crash", NULL);
    mem_auto char *json = ask(&s, diagnosis_what_broke, (struct past_params){.ns = "shop"});
    expect(json, "\"who\":\"mallory\",\"leading\":true", true);
}

static void a_new_tag_for_the_same_digest_changes_nothing(void **state)
{
    struct fixture s = two_sources(state);
    override_mode(&s);
    RELEASE(&s, LATELY, "ivan", IMAGE("b") "," READS_TWO, EXITED(DIGEST("1")));
    expect_verdict(&s, "crash", "mallory");
}

static void a_moved_tag_is_the_cause_and_an_overridden_key_is_not(void **state)
{
    struct fixture s = two_sources(state);
    write_at(&s, LATELY, "irene", EVENT_UPDATED, kind_configmap, "cfg",
             "{'data':{'mode':'a','color':'blue'}}");
    RELEASE(&s, LATELY, "ivan", IMAGE("a") "," READS_TWO, EXITED(DIGEST("2")));
    expect_headline(&s, NULL, "Likely cause: the image a was replaced outside the cluster");
}

static void an_edit_is_not_accused_of_a_server_that_is_down(void **state)
{
    struct fixture s = two_sources(state);
    override_mode(&s);
    RELEASE(&s, LATELY, "ivan", IMAGE("a") "," READS_TWO, EXITED(DIGEST("1")));
    /* The logs are "connection refused" and "fatal". */
    expect_headline(&s, "web-0:Y29ubmVjdGlvbiByZWZ1c2Vk", "Cause unknown: ");
    expect_headline(&s, "web-0:ZmF0YWw=", "Suspect (cause unknown): ConfigMap shared");
}

#define HOST "{'name':'HOST','value':'a'}"
#define URL  "{'name':'URL','value':'//$(HOST)'}"

static void the_order_of_variables_matters_for_references(void **state)
{
    struct fixture s =
        shop_new(state, SET("'env':[" HOST "," URL "]"), POD("'env':[" HOST "," URL "]"));
    RELEASE(&s, LATELY, "mallory", "'env':[" URL "," HOST "]", ENDED("'exitCode':1"));
    expect_verdict(&s, "crash", "mallory");
}

#define DB(image)                                                                                  \
    "{'spec':{'template':{'metadata':{'labels':{'app':'db'}},'spec':{'containers':[{'name':'c'"    \
    "," IMAGE(image) "}]}}}}"

static void a_healthy_dependency_that_changed_is_the_first_suspect(void **state)
{
    struct fixture s = shop_new(state, SET("'args':['db:80']"), POD("'args':['db:80']"));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_service, "db",
             "{'spec':{'selector':{'app':'db'}}}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_statefulset, "db", DB("a"));
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_statefulset, "db", DB("b"));
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_headline(&s, NULL, "Suspect (cause unknown): StatefulSet db was changed by mallory");
}

#define USES_NODE "'env':[{'name':'AGENT','valueFrom':{'fieldRef':{'fieldPath':'status.hostIP'}}}]"
#define AGENT_SPEC                                                                                 \
    "'spec':{'hostNetwork':true,'nodeSelector':{'edge':'yes'},'containers':[{'name':'c'}]}"

static void a_label_that_removes_the_agent_of_a_node_is_the_cause(void **state)
{
    struct fixture s = shop_new(state, SET(USES_NODE), POD(USES_NODE));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_node, "n2",
             "{'metadata':{'labels':{'edge':'yes'}}}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_daemonset, "agent",
             "{'spec':{'template':{" AGENT_SPEC "}}}");
    start_pod(&s, MINUTE, "agent-x",
              "{'metadata':{'ownerReferences':[{'apiVersion':'apps/"
              "v1','kind':'DaemonSet','name':'agent','controller':true}]}," AGENT_SPEC "}",
              WELL);
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_node, "n2", "{'metadata':{'labels':{}}}");
    write_at(&s, LATELY, NODE_CONTROLLER, EVENT_REMOVED, kind_pod, "agent-x", NULL);
    write_at(&s, LATELY + MINUTE, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_headline(&s, NULL, "Likely cause: Node n2 was changed by mallory");
}

static void the_undo_of_a_creation_says_what_it_deletes(void **state)
{
    struct fixture s = fixture_new(*state);
    write_at(&s, LATELY, "mallory", EVENT_CREATED, kind_statefulset, "web", SET(IMAGE("a")));
    start_pod(&s, LATELY, "web-0", POD(IMAGE("a")), WELL);
    crash(&s, LATELY + 15 * SECOND, 1, false);
    expect_verdict(&s, "crash", "mallory");
    mem_auto char *json = ask(&s, diagnosis_what_broke, (struct past_params){.ns = "shop"});
    expect(json, "\"deletes\":[\"StatefulSet web\"]", true);
}

static int what_broke_without_time(struct past_question *q, struct past_log *log)
{
    q->end_ms = 1;
    return diagnosis_what_broke(q, log);
}

static void a_search_without_time_gives_no_all_clear(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    crash(&s, LATELY, 1, false);
    mem_auto char *json = ask(&s, what_broke_without_time,
                              (struct past_params){.resource = "sts", .ns = "shop", .name = "web"});
    expect(json, "\"confidence\":\"unfinished\"", true);
    expect(json, "reports no failure", false);
}

#define PROBE(path) "'readinessProbe':{'httpGet':{'path':'" path "'}}"

static void a_probe_that_passed_for_hours_is_not_accused(void **state)
{
    struct fixture s = shop_new(state, SET(PROBE("/a")), POD(PROBE("/a")));
    RELEASE(&s, NOW - 300 * MINUTE, "ivan", PROBE("/b"), WELL);
    write_at(&s, LATELY, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_verdict(&s, "probe", NULL);
}

static void rare_crashes_do_not_convict_a_version_that_outlasts_the_earlier_one(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, MINUTE, "ivan", IMAGE("b"), WELL);
    crash(&s, NOW / 2, 1, true);
    crash(&s, LATELY, 2, true);
    expect_verdict(&s, "crash", NULL);
    RELEASE(&s, LATELY + MINUTE, "mallory", IMAGE("c"), NO_IMAGE);
    expect_verdict(&s, "image", "mallory");
}

static void a_log_counts_only_for_its_own_symptom(void **state)
{
    struct fixture s = two_sources(state);
    override_mode(&s);
    RELEASE(&s, LATELY, "ivan", IMAGE("a") "," READS_TWO, EXITED(DIGEST("1")));
    mem_auto char *own = mem_printf("%u/web-0:ZmF0YWw=", (unsigned)s.revision);
    expect_headline(&s, own, "Suspect");
    expect_headline(&s, "1/web-0:ZmF0YWw=", "Likely cause");
}

static void an_object_that_only_the_error_names_is_a_suspect(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    write_at(&s, LATELY, "mallory", EVENT_REMOVED, kind_configmap, "cfg", NULL);
    crash(&s, LATELY + SECOND, 1, false);
    expect_headline(&s, NULL, "Cause unknown");
    /* The log is "cfg not found". */
    expect_headline(&s, "web-0:Y2ZnIG5vdCBmb3VuZA==", "Suspect (cause unknown): ConfigMap cfg");
}

#define SLICE(port)                                                                                \
    "{'metadata':{'labels':{'kubernetes.io/service-name':'db'}},'ports':[{'port':" port "}]}"

static struct fixture shop_with_database(void **state)
{
    struct fixture s = shop_new(state, SET("'args':['db:80']"), POD("'args':['db:80']"));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_service, "db", "{'spec':{}}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_endpointslice, "db-1", SLICE("80"));
    return s;
}

static void a_manual_endpoint_slice_is_a_suspect(void **state)
{
    struct fixture s = shop_with_database(state);
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_endpointslice, "db-1", SLICE("81"));
    write_at(&s, LATELY + SECOND, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_headline(&s, NULL, "Suspect (cause unknown): EndpointSlice db-1 was changed by mallory");
}

static void a_new_client_of_the_same_server_is_a_suspect(void **state)
{
    struct fixture s = shop_with_database(state);
    write_at(&s, LATELY, "mallory", EVENT_CREATED, kind_job, "migrate", SET("'args':['db:80']"));
    write_at(&s, LATELY, "ivan", EVENT_CREATED, kind_job, "other", SET(IMAGE("a")));
    write_at(&s, LATELY + SECOND, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_headline(&s, NULL, "Suspect (cause unknown): Job migrate was created by mallory");
}

static void a_release_is_not_accused_of_what_admission_made_of_it(void **state)
{
    const struct kind *webhooks =
        kind_by_key(STR("mutatingwebhookconfigurations.admissionregistration.k8s.io"));
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    write_at(&s, LATELY, "mallory", EVENT_CREATED, webhooks, "mirror", "{'webhooks':[]}");
    release(&s, LATELY, "ivan", SET(IMAGE("b")), POD(IMAGE("mirror/b")), NO_IMAGE);
    expect_headline(&s, NULL, "Suspect (cause unknown): MutatingWebhookConfiguration mirror");
}

static void a_permission_can_be_lost_through_aggregation(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_serviceaccount, "default", "{}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_clusterrole, "part", "{}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_clusterrole, "whole",
             "{'rules':[{'verbs':['list'],'apiGroups':[''],'resources':['pods']}]}");
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_binding, "whole",
             "{'subjects':[{'kind':'ServiceAccount','name':'default'}],'roleRef':{'kind':'"
             "ClusterRole','name':'whole'}}");
    write_at(&s, LATELY, "mallory", EVENT_REMOVED, kind_clusterrole, "part", NULL);
    write_at(&s, LATELY, NODE_CONTROLLER, EVENT_UPDATED, kind_clusterrole, "whole", "{'rules':[]}");
    expect_verdict(&s, "rights", "mallory");
}

#define LIMITED(size) "'env':[{'name':'LIMIT','value':'" size "'}]"

static void a_large_number_is_no_release_marker(void **state)
{
    struct fixture s = shop_new(state, SET(LIMITED("8388608")), POD(LIMITED("8388608")));
    RELEASE(&s, LATELY, "mallory", LIMITED("1048576"), ENDED("'exitCode':1"));
    expect_verdict(&s, "crash", "mallory");
}

static void an_error_may_name_a_flag_without_its_dashes(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a") ",'args':['--dir=a']"),
                                POD(IMAGE("a") ",'args':['--dir=a']"));
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_statefulset, "web", SET(IMAGE("a")));
    RELEASE(&s, LATELY, "ivan", IMAGE("b"), ENDED("'exitCode':1"));
    /* The log is "flag dir not set". */
    expect_headline(&s, "web-0:ZmxhZyBkaXIgbm90IHNldA==",
                    "Likely cause: StatefulSet web was changed by mallory");
}

static void a_bad_status_at_the_start_does_not_hide_a_later_change(void **state)
{
    static const char failed[] =
        "{'conditions':[{'type':'Failed','status':'True','message':'no class slow'}]}";
    struct fixture s = fixture_new(*state);
    write_at(&s, LATELY, "setup", EVENT_CREATED, kind_ingress, "front", "{'spec':{}}");
    write_at(&s, LATELY, NODE, EVENT_STATUS, kind_ingress, "front", failed);
    write_at(&s, LATELY + 3 * SECOND, NODE, EVENT_STATUS, kind_ingress, "front", "{}");
    write_at(&s, LATELY + 4 * SECOND, "mallory", EVENT_UPDATED, kind_ingress, "front",
             "{'spec':{'ingressClassName':'slow'}}");
    write_at(&s, LATELY + 4 * SECOND, NODE, EVENT_STATUS, kind_ingress, "front", failed);
    expect_verdict(&s, "condition", "mallory");
}

static void text_that_is_not_recognized_accuses_nobody(void **state)
{
    struct fixture s = shop_new(state, SET(READS_ALL), POD(READS_ALL));
    write_at(&s, LATELY, "irene", EVENT_UPDATED, kind_configmap, "cfg",
             "{'data':{'mode':'500','color':'blue'}}");
    RELEASE(&s, LATELY, "ivan", READS_ALL, ENDED("'exitCode':1"));
    expect_with_log(&s, "the provider has suspended this account", "Suspect");
    expect_with_log(&s, "using color blue", "Suspect");
    expect_with_log(&s, "HTTP Error 500: Internal Server Error", "Suspect");
    expect_with_log(&s, "{\"level\":\"error\",\"color\":true}", "Suspect");
    expect_with_log(&s, "{\"level\":\"error\",\"msg\":\"no\\nblue\"}",
                    "Likely cause: ConfigMap cfg");
}

static void last_words_count_unless_a_healthy_start_has_them(void **state)
{
    struct fixture s = shop_new(state, SET(READS_ALL), POD(READS_ALL));
    buf_auto struct buf header = BUF_INIT;
    start_pod(&s, MINUTE, "web-1", POD(READS_ALL), WELL);
    write_at(&s, LATELY, "mallory", EVENT_UPDATED, kind_configmap, "cfg",
             "{'data':{'mode':'a','color':'red','BATCH_LIMIT':'twenty'}}");
    RELEASE(&s, LATELY, "ivan", READS_ALL, ENDED("'exitCode':1"));
    expect_with_log(&s, "revise BATCH_LIMIT.", "Likely cause: ConfigMap cfg");
    expect_with_log(&s, "\"twenty\" ist keine Zahl\nEnde", "Likely cause: ConfigMap cfg");
    expect_with_log(&s, "starting with BATCH_LIMIT=twenty", "Suspect");
    expect_with_log(&s, "INFO reading BATCH_LIMIT", "Suspect");
    expect_with_log(&s, "reading BATCH_LIMIT\nconnection refused", "Suspect");
    buf_puts(&header, "web-0:");
    base64_encode(STR("reading BATCH_LIMIT"), &header);
    buf_puts(&header, ",web-1:");
    base64_encode(STR("reading BATCH_LIMIT\nready"), &header);
    expect_headline(&s, header.data, "Suspect");
}

#define EVICTED(message) "{'phase':'Failed','reason':'Evicted','message':'" message "'}"

static void a_limit_of_its_own_is_told_from_a_full_node(void **state)
{
    static const char *const statuses[][2] = {
        {EVICTED("Usage of EmptyDir volume logs exceeds the limit 1Mi. "), "over-limit"},
        {EVICTED("Container c exceeded its local ephemeral storage limit 1Mi. "), "over-limit"},
        {EVICTED("Pod ephemeral local storage usage exceeds the total limit of containers 1Mi. "),
         "over-limit"},
        {EVICTED("The node was low on resource: ephemeral-storage. Container c was using 9Ki, "
                 "which exceeds its request"),
         "crash"}};
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    for (size_t i = 0; i < COUNT_OF(statuses); i++) {
        char name[] = {'p', (char)('0' + i), 0};
        start_pod(&s, LATELY + (int64_t)i * SECOND * 2, name,
                  "{'spec':{'containers':[{'name':'c'}]}}", statuses[i][0]);
        mem_auto char *json =
                          ask(&s, diagnosis_what_broke,
                              (struct past_params){.resource = "pods", .ns = "shop", .name = name}),
                      *reason = mem_printf("\"reason\":\"%s\"", statuses[i][1]);
        expect(json, reason, true);
    }
}

static void a_deleted_service_counts_only_if_the_pods_get_its_variables(void **state)
{
#define NEEDS_LINK "'args':['--port=$(OLD_DB_SERVICE_PORT)']"
    struct fixture s = fixture_new(*state);
    write_at(&s, 0, "setup", EVENT_CREATED, kind_service, "old-db",
             "{'spec':{'clusterIP':'10.0.0.9'}}");
    write_at(&s, 0, "setup", EVENT_CREATED, kind_service, "old",
             "{'spec':{'clusterIP':'10.0.0.8'}}");
    write_at(&s, 0, "setup", EVENT_CREATED, kind_statefulset, "web", SET(NEEDS_LINK));
    start_pod(&s, 0, "web-0", POD(NEEDS_LINK), WELL);
    write_at(&s, LATELY, "mallory", EVENT_REMOVED, kind_service, "old-db", NULL);
    write_at(&s, LATELY, "irene", EVENT_REMOVED, kind_service, "old", NULL);
    RELEASE(&s, LATELY + MINUTE, "ivan", NEEDS_LINK, ENDED("'exitCode':1"));
    expect_verdict(&s, "crash", "mallory");
}

static void a_variable_that_the_pod_sets_is_no_service_link(void **state)
{
#define SETS_PORT "'args':['$(DB_PORT)'],'env':[{'name':'DB_PORT','value':'1'}]"
    struct fixture s = fixture_new(*state);
    write_at(&s, 0, "setup", EVENT_CREATED, kind_service, "db",
             "{'spec':{'clusterIP':'10.0.0.9'}}");
    write_at(&s, 0, "setup", EVENT_CREATED, kind_statefulset, "web", SET(SETS_PORT));
    start_pod(&s, 0, "web-0", POD(SETS_PORT), WELL);
    write_at(&s, LATELY, "irene", EVENT_REMOVED, kind_service, "db", NULL);
    RELEASE(&s, LATELY + MINUTE, "ivan", SETS_PORT, ENDED("'exitCode':1"));
    expect_verdict(&s, "crash", NULL);
}

static void a_release_is_not_accused_of_a_server_in_any_wording(void **state)
{
    struct fixture s = shop_new(state, SET(IMAGE("a")), POD(IMAGE("a")));
    RELEASE(&s, LATELY, "ivan", IMAGE("b"), ENDED("'exitCode':1"));
    expect_with_log(&s, "Error: connect ECONNREFUSED 10.0.0.5:5432", "Suspect");
    expect_with_log(&s, "java.net.UnknownHostException: db", "Suspect");
    expect_with_log(&s, "No space left on device", "Suspect");
    expect_with_log(&s, "Zugang gesperrt", "Suspect");
    expect_with_log(&s, "java.lang.NullPointerException", "Likely cause");
}

static void a_value_between_two_lines_of_an_error_counts(void **state)
{
    struct fixture s = shop_new(state, SET(MEMORY("1Gi")), POD(MEMORY("1Gi")));
    write_at(&s, LATELY, "mallory", EVENT_CREATED, kind_service, "redis",
             "{'spec':{'clusterIP':'10.0.0.9'}}");
    RELEASE(&s, LATELY, "ivan", MEMORY("256Mi"), ENDED("'exitCode':1"));
    expect_with_log(
        &s, "FATAL CONFIG FILE ERROR\nline 2\n> port tcp://10.0.0.9:6379\nit couldn't be parsed",
        "Likely cause: Service redis was created by mallory");
}

static void another_client_is_at_most_a_suspect(void **state)
{
    struct fixture s = shop_with_database(state);
    write_at(&s, MINUTE, "setup", EVENT_CREATED, kind_statefulset, "other",
             SET("'args':['db:80']"));
    write_at(&s, LATELY, "ivan", EVENT_UPDATED, kind_statefulset, "other",
             SET("'args':['db:80','5432']"));
    write_at(&s, LATELY + SECOND, NODE, EVENT_STATUS, kind_pod, "web-0", UNREADY);
    expect_with_log(&s, "db:5432: password authentication failed", "Suspect");
}

static void a_sidecar_is_not_accused_of_a_bug_beside_it(void **state)
{
#define SIDECAR(image) "'image':'a'},{'name':'proxy','image':'" image "'"
    struct fixture s = shop_new(state, SET(SIDECAR("a")), POD(SIDECAR("a")));
    RELEASE(&s, LATELY, "ivan", SIDECAR("b"), ENDED("'exitCode':1"));
    expect_with_log(&s, "java.lang.NullPointerException", "Suspect");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        on_log(a_version_that_always_crashes_is_the_cause_however_long_it_takes),
        on_log(the_first_crash_soon_after_a_release_is_enough),
        on_log(a_version_that_outlasts_its_crash_is_no_cause),
        on_log(a_version_that_was_replaced_too_soon_is_not_cleared),
        on_log(a_new_key_that_overrides_a_variable_is_a_suspect),
        on_log(a_new_tag_for_the_same_digest_changes_nothing),
        on_log(a_moved_tag_is_the_cause_and_an_overridden_key_is_not),
        on_log(an_edit_is_not_accused_of_a_server_that_is_down),
        on_log(the_order_of_variables_matters_for_references),
        on_log(a_healthy_dependency_that_changed_is_the_first_suspect),
        on_log(a_label_that_removes_the_agent_of_a_node_is_the_cause),
        on_log(the_undo_of_a_creation_says_what_it_deletes),
        on_log(a_search_without_time_gives_no_all_clear),
        on_log(a_probe_that_passed_for_hours_is_not_accused),
        on_log(rare_crashes_do_not_convict_a_version_that_outlasts_the_earlier_one),
        on_log(a_log_counts_only_for_its_own_symptom),
        on_log(an_object_that_only_the_error_names_is_a_suspect),
        on_log(a_manual_endpoint_slice_is_a_suspect),
        on_log(a_new_client_of_the_same_server_is_a_suspect),
        on_log(a_release_is_not_accused_of_what_admission_made_of_it),
        on_log(a_permission_can_be_lost_through_aggregation),
        on_log(a_large_number_is_no_release_marker),
        on_log(an_error_may_name_a_flag_without_its_dashes),
        on_log(a_bad_status_at_the_start_does_not_hide_a_later_change),
        on_log(text_that_is_not_recognized_accuses_nobody),
        on_log(a_variable_that_the_pod_sets_is_no_service_link),
        on_log(last_words_count_unless_a_healthy_start_has_them),
        on_log(a_limit_of_its_own_is_told_from_a_full_node),
        on_log(a_deleted_service_counts_only_if_the_pods_get_its_variables),
        on_log(a_release_is_not_accused_of_a_server_in_any_wording),
        on_log(a_value_between_two_lines_of_an_error_counts),
        on_log(another_client_is_at_most_a_suspect),
        on_log(a_sidecar_is_not_accused_of_a_bug_beside_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
