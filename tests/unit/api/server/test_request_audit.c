/* What Kubernetes' audit log tells of requests: who did what, how it was decided, and what came of it. */
#include "api/local_roles.h"

#include "api/audit/audit_trail.h"
#include "api/server/request_audit.h"
#include "deadline.h"
#include "net/http_server/http_server.h"

static struct buf events; /* a list, as it is told to the back end */
static uint32_t event_count;

static void take(struct audit_backend *b, struct str line)
{
    (void)b;
    assert_ptr_equal(memchr(line.p, '\n', line.n), line.p + line.n - 1);
    assert_int_equal(json_parse(line.p, line.n, &events, NULL), 0);
    event_count++;
}

static struct audit_backend memory = {.plugin = "memory", .take = take};

/* The n-th event, once there is one. */
static struct mp event(struct local_cluster *c, uint32_t n)
{
    struct deadline until = deadline_new();
    while (event_count <= n && !deadline_has_passed(until)) uv_run(&c->loop, UV_RUN_ONCE);
    assert_true(event_count > n);
    struct mp_cursor at = {events.data, events.data + events.len};
    struct mp e;
    do assert_true(mp_next(&at, &e));
    while (n--);
    return e;
}

static void forget_events(void)
{
    buf_clear(&events);
    event_count = 0;
}

static void annotate(struct request *r)
{
    request_annotate(r, "example.com/first", STR("1"));
    request_annotate(r, "example.com/first", STR("2"));
    request_annotate(r, "authorization.k8s.io/decision", STR("forged"));
    request_annotate(r, "example.com/second", STR("\"x\""));
    http_reply(r->x, 200, "text/plain", NULL, "", 0);
}

static int make_files(void **state)
{
    (void)state;
    tls_files_make("root,root,1,system:masters\nnone,nora\nview,vera,2,viewers\nact,adam\n");
    return 0;
}

static int remove_files(void **state)
{
    (void)state;
    tls_files_remove();
    buf_free(&events);
    return 0;
}

static int setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->tls = server_tls;
    c->client_tls = anonymous_tls;
    c->tokens_file = tls_file("tokens");
    c->master_handlers[MASTER_HEAD] = annotate;
    c->audit_trail = audit_trail_new();
    audit_trail_add(c->audit_trail, &memory);
    forget_events();
    local_default_roles(c);
    local_bind(c, "default", "viewers", "system:aggregate-to-view", "Group", "viewers");
    local_create_json(c, kind_clusterrole, NULL, "act",
                      "{\"metadata\":{},\"rules\":[{\"verbs\":[\"impersonate\"],\"apiGroups\":["
                      "\"\"],\"resources\":[\"users\",\"groups\"]}]}");
    local_bind(c, NULL, "act", "act", "User", "adam");
    return local_cluster_listen(c, "127.0.0.1:0");
}

static int teardown(void **state)
{
    struct audit_trail *trail = ((struct local_cluster *)*state)->audit_trail;
    int rc = local_teardown(state);
    audit_trail_free(trail);
    return rc;
}

static void use_policy(struct local_cluster *c, const char *fields, const char *rule)
{
    struct audit_policy *p;
    struct error err;
    mem_auto char *text =
        mem_printf("{apiVersion: audit.k8s.io/v1, kind: Policy, %s rules: [%s]}", fields, rule);
    assert_int_equal(audit_policy_parse(str_of(text), &p, &err), 0);
    audit_trail_set_policy(c->audit_trail, p);
}

#define ANNOTATION(e, key) mp_str(mp_get(mp_get((e), "annotations"), (key)))
#define assert_annotation(e, key, text)                                                            \
    assert_true(str_is(ANNOTATION(e, key), text) ||                                                \
                (print_message("%.*s\n", STR_ARGS(ANNOTATION(e, key))), 0))

static void a_request_has_two_events(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "", "{level: Metadata}");
    ask(c, "view", "GET", CONFIGMAPS "?limit=5", NULL);
    assert_int_equal(last_response->status, 200);
    struct mp first = event(c, 0), e = event(c, 1);
    assert_text(first, "stage", "RequestReceived");
    assert_int_equal(mp_get(first, "responseStatus").type, MP_END);
    assert_int_equal(mp_get(first, "annotations").type, MP_END);
    assert_text(e, "stage", "ResponseComplete");
    assert_text(e, "level", "Metadata");
    assert_text(e, "requestURI", CONFIGMAPS "?limit=5");
    assert_text(e, "verb", "list");
    assert_text(e, "user.username", "vera");
    assert_true(mp_list_has(mp_path(e, "user.groups"), STR("viewers")));
    assert_true(
        mp_list_has(mp_get(mp_path(e, "user.extra"), "authentication.kubernetes.io/credential-id"),
                    STR("TokensFile=3")));
    assert_true(mp_list_has(mp_get(e, "sourceIPs"), STR("127.0.0.1")));
    assert_text(e, "objectRef.resource", "configmaps");
    assert_text(e, "objectRef.namespace", "default");
    assert_text(e, "objectRef.apiVersion", "v1");
    assert_int_equal(number_at(e, "responseStatus.code"), 200);
    assert_int_equal(mp_get(e, "responseObject").type, MP_END);
    assert_annotation(e, "authorization.k8s.io/decision", "allow");
    assert_annotation(e, "authorization.k8s.io/reason",
                      "RBAC: allowed by RoleBinding \"viewers/default\" of ClusterRole "
                      "\"system:aggregate-to-view\" to Group \"viewers\"");
    assert_true(str_eq(mp_str(mp_get(first, "auditID")), mp_str(mp_get(e, "auditID"))));
    assert_int_equal(event_count, 2);
}

static void a_refusal_says_why(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: RequestResponse}");
    ask(c, "none", "DELETE", CONFIGMAPS "/x", NULL);
    assert_int_equal(last_response->status, 403);
    struct mp e = event(c, 0);
    assert_text(e, "verb", "delete");
    assert_text(e, "objectRef.name", "x");
    assert_text(e, "responseStatus.status", "Failure");
    assert_text(e, "responseStatus.reason", "Forbidden");
    assert_int_equal(number_at(e, "responseStatus.code"), 403);
    assert_int_equal(mp_path(e, "responseStatus.kind").type, MP_END);
    assert_annotation(e, "authorization.k8s.io/decision", "forbid");
}

static void levels_say_how_much_is_told(void **state)
{
    struct local_cluster *c = *state;
    static const char body[] = "{\"metadata\":{\"name\":\"x\"},\"data\":{\"a\":\"b\"}}";
    use_policy(c, "omitStages: [RequestReceived], omitManagedFields: true,",
               "{level: RequestResponse, verbs: [create, list]}, {level: Request, verbs: [patch]}, "
               "{level: Metadata, verbs: [update]}");
    ask(c, "root", "POST", CONFIGMAPS, body);
    struct mp e = event(c, 0);
    assert_text(e, "objectRef.name", "x");
    assert_text(e, "requestObject.data.a", "b");
    assert_text(e, "responseObject.data.a", "b");
    assert_int_equal(mp_path(e, "responseObject.metadata.managedFields").type, MP_END);
    assert_text(e, "responseObject.metadata.namespace", "default");
    assert_int_equal(number_at(e, "responseStatus.code"), 201);
    request_with(c, "PATCH", CONFIGMAPS "/x",
                 "Authorization: Bearer root\r\nContent-Type: application/merge-patch+json\r\n",
                 STR("{\"data\":{\"a\":\"c\"}}"));
    e = event(c, 1);
    assert_text(e, "requestObject.data.a", "c");
    assert_int_equal(mp_get(e, "responseObject").type, MP_END);
    ask(c, "root", "PUT", CONFIGMAPS "/x", body);
    e = event(c, 2);
    assert_int_equal(mp_get(e, "requestObject").type, MP_END);
    assert_text(e, "objectRef.name", "x");
    ask(c, "root", "GET", CONFIGMAPS "/x", NULL); /* no rule */
    ask(c, "root", "GET", CONFIGMAPS, NULL);
    e = event(c, 3);
    assert_int_equal(mp_path(e, "responseObject.items").count, 1);
    assert_int_equal(event_count, 4);
}

static void a_watch_tells_its_beginning_and_its_end(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: RequestResponse}");
    struct response *watch = request_begin(c, "GET", CONFIGMAPS "?watch=1",
                                           "Authorization: Bearer view\r\n", (struct str){0});
    struct mp e = event(c, 0);
    assert_text(e, "stage", "ResponseStarted");
    assert_text(e, "verb", "watch");
    assert_int_equal(number_at(e, "responseStatus.code"), 200);
    assert_int_equal(event_count, 1);
    response_free(c, watch);
    e = event(c, 1);
    assert_text(e, "stage", "ResponseComplete");
    assert_int_equal(number_at(e, "responseStatus.code"), 200);
}

static void who_acts_as_another_is_named_with_both(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: Metadata, users: [adam]}");
    request_with(c, "GET", CONFIGMAPS,
                 "Authorization: Bearer act\r\nImpersonate-User: vera\r\n"
                 "Impersonate-Group: viewers\r\n",
                 (struct str){0});
    assert_int_equal(last_response->status, 200);
    struct mp e = event(c, 0);
    assert_text(e, "user.username", "adam");
    assert_text(e, "impersonatedUser.username", "vera");
    assert_true(mp_list_has(mp_path(e, "impersonatedUser.groups"), STR("viewers")));
    assert_int_equal(mp_get(e, "authenticationMetadata").type, MP_END);
    local_bind(c, NULL, "all", "cluster-admin", "User", "adam");
    c->api->legacy_disabled = true;
    request_with(c, "GET", CONFIGMAPS, "Authorization: Bearer act\r\nImpersonate-User: vera\r\n",
                 (struct str){0});
    assert_text(event(c, 1), "authenticationMetadata.impersonationConstraint",
                "impersonate:user-info");
}

static void strangers_are_told_apart(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: Metadata}");
    ask(c, "wrong", "GET", CONFIGMAPS, NULL);
    assert_int_equal(last_response->status, 401);
    struct mp e = event(c, 0);
    assert_int_equal(mp_path(e, "user.username").type, MP_END);
    assert_text(e, "stage", "ResponseStarted"); /* as in Kubernetes */
    assert_int_equal(number_at(e, "responseStatus.code"), 401);
    ask(c, "wrong", "POST", CONFIGMAPS, "{}"); /* refused before its body has arrived */
    assert_int_equal(last_response->status, 401);
    e = event(c, 1);
    assert_text(e, "verb", "create");
    assert_int_equal(number_at(e, "responseStatus.code"), 401);
    request(c, "GET", "/livez", NULL);
    e = event(c, 2);
    assert_text(e, "user.username", "system:anonymous");
    assert_text(e, "requestURI", "/livez");
    assert_int_equal(mp_get(e, "objectRef").type, MP_END);
}

static void handlers_add_annotations(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: Metadata}");
    ask(c, "root", "GET", "/logship/head", NULL);
    struct mp e = event(c, 0);
    assert_annotation(e, "example.com/first", "1");
    assert_annotation(e, "example.com/second", "\"x\"");
    assert_annotation(e, "authorization.k8s.io/reason", "");
    ask(c, "root", "GET", "/metrics", NULL);
    assert_non_null(strstr(last_response->body.data, "\napiserver_audit_event_total 1\n"));
    assert_non_null(
        strstr(last_response->body.data, "\napiserver_audit_error_total{plugin=\"memory\"} 0\n"));
}

static void pods_that_break_a_standard_are_marked(void **state)
{
    struct local_cluster *c = *state;
    static const char key[] = "pod-security.kubernetes.io/audit-violations";
    use_policy(c, "omitStages: [RequestReceived],", "{level: Metadata, verbs: [create]}");
    request_with(c, "PATCH", "/api/v1/namespaces/default",
                 "Authorization: Bearer root\r\nContent-Type: application/merge-patch+json\r\n",
                 STR("{\"metadata\":{\"labels\":{\"pod-security.kubernetes.io/audit\":"
                     "\"baseline\"}}}"));
    assert_int_equal(last_response->status, 200);
    for (uint32_t i = 0; i < 2; i++) { /* the second one is not taken for a copy of the first */
        mem_auto char *pod =
            mem_printf("{\"metadata\":{\"name\":\"p%u\"},\"spec\":{\"hostPID\":true,"
                       "\"containers\":[{\"name\":\"a\",\"image\":\"a\"}]}}",
                       i);
        ask(c, "root", "POST", PODS, pod);
        assert_int_equal(last_response->status, 201);
        assert_annotation(event(c, i), key,
                          "would violate PodSecurity \"baseline:latest\": host namespaces "
                          "(hostPID=true)");
    }
    assert_text(event(c, 1), "objectRef.name", "p1");
}

static void a_list_that_its_client_leaves_is_left_out(void **state)
{
    struct local_cluster *c = *state;
    mem_auto char *large = mem_printf("{\"metadata\":{},\"data\":{\"a\":\"%100000s\"}}", "");
    for (unsigned i = 0; i < 90; i++) {
        mem_auto char *name = mem_printf("c%u", i);
        local_create_json(c, kind_configmap, "default", name, large);
    }
    use_policy(c, "omitStages: [RequestReceived],", "{level: RequestResponse}");
    struct response *a =
        request_begin(c, "GET", CONFIGMAPS, "Authorization: Bearer root\r\n", STR(""));
    while (!a->body.len) uv_run(&c->loop, UV_RUN_ONCE);
    response_free(c, a);
    struct mp e = event(c, 0);
    assert_int_equal(mp_get(e, "responseObject").type, MP_END);
    assert_annotation(e, "audit.k8s.io/truncated", "true");
    ask(c, "root", "GET", CONFIGMAPS "?limit=10", NULL); /* also written in pieces */
    assert_int_equal(mp_path(event(c, 1), "responseObject.items").count, 10);
}

/* `take` refuses every line that is no JSON. */
static void events_are_json_whatever_is_sent(void **state)
{
    struct local_cluster *c = *state;
    static const char *const headers[] = {"Content-Type: application/json",
                                          "Content-Type: application/yaml",
                                          "Content-Type: text/\xff\"",
                                          "Content-Type: application/vnd.kubernetes.protobuf",
                                          "Content-Type: application/merge-patch+json",
                                          "Accept: application/yaml",
                                          "Accept: application/vnd.kubernetes.protobuf",
                                          "Accept: \xc2",
                                          "Content-Encoding: gzip",
                                          "User-Agent: \xe2\x80\xff\\",
                                          "X-Forwarded-For: \xff, \"",
                                          "Impersonate-User: \xff",
                                          "Impersonate-User: a\r\nImpersonate-Extra-%ff: b"};
    static const char *const bodies[] = {"",
                                         "{\"metadata\":{\"name\":\"\xff\"}}",
                                         "{\"metadata\":{\"name\":\"a\\ud800\\n\"}}",
                                         "\x1f\x8b\x08",
                                         "metadata: {name: \"\\x01\\xff\"}\n? [1]\n: .nan",
                                         "k8s"};
    static const char *const requests[][2] = {
        {"POST", CONFIGMAPS},
        {"PATCH", CONFIGMAPS "/%22%0a%5c?pretty=true"},
        {"GET", CONFIGMAPS "?labelSelector=%c2%9b%22&x=\"\\"}};
    uint32_t asked = 0;
    use_policy(c, "omitStages: [RequestReceived],", "{level: RequestResponse}");
    for (size_t h = 0; h < COUNT_OF(headers); h++)
        for (size_t b = 0; b < COUNT_OF(bodies); b++)
            for (size_t r = 0; r < COUNT_OF(requests); r++) {
                mem_auto char *lines =
                    mem_printf("Authorization: Bearer root\r\n%s\r\n", headers[h]);
                request_with(c, requests[r][0], requests[r][1], lines, str_of(bodies[b]));
                event(c, asked++);
            }
}

static void events_name_what_kubernetes_names(void **state)
{
    struct local_cluster *c = *state;
    use_policy(c, "omitStages: [RequestReceived],", "{level: Metadata}");
    ask(c, "root", "GET", CONFIGMAPS "?fieldSelector=metadata.name%3Done", NULL);
    assert_text(event(c, 0), "objectRef.name", "one");
    ask(c, "root", "GET", "/apis/extensions/v1beta1/ingresses", NULL);
    assert_annotation(event(c, 1), "k8s.io/deprecated", "true");
    for (uint32_t i = 2; i < 4; i++) { /* the second pod is taken for a copy of the first */
        ask(c, "root", "POST", PODS,
            "{\"metadata\":{\"generateName\":\"p\"},\"spec\":{\"containers\":[{\"name\":\"a\","
            "\"image\":\"a\"}]}}");
        assert_annotation(event(c, i), "pod-security.kubernetes.io/enforce-policy",
                          "privileged:latest");
    }
}

#define test(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(a_request_has_two_events),
        test(a_refusal_says_why),
        test(levels_say_how_much_is_told),
        test(a_watch_tells_its_beginning_and_its_end),
        test(who_acts_as_another_is_named_with_both),
        test(strangers_are_told_apart),
        test(handlers_add_annotations),
        test(pods_that_break_a_standard_are_marked),
        test(a_list_that_its_client_leaves_is_left_out),
        test(events_are_json_whatever_is_sent),
        test(events_name_what_kubernetes_names),
    };
    return cmocka_run_group_tests(tests, make_files, remove_files);
}
