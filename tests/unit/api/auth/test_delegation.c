/* A shared recording asks its source who a client is and what the client may do. */
#include "api/auth/authorize.h"
#include "api/auth/delegation.h"
#include "api/auth/endpoints/handlers.h"
#include "api/auth/held_request.h"
#include "api/auth/history_access.h"
#include "api/auth/viewer.h"
#include "api/server/coverage.h"
#include "api/source/source_client.h"

#define SECRET "/api/v1/namespaces/default/secrets/pw"

static struct holder source;
static struct http_client *connections[16];
static unsigned connection_count, steps;
/* Recordings are never freed, so they have to stay reachable. */
static struct api_recording *volatile recordings[16];

static int log_in(const struct api_source *s, struct source_login *login, struct error *err)
{
    (void)s, (void)err;
    *login = (struct source_login){.prefix = "", .headers = STR("")};
    return 0;
}

static struct http_client *connect_to_source(const struct source_login *login, uv_loop_t *loop)
{
    (void)login;
    return connections[connection_count++] =
               http_client_new(loop, http_server_address(source.server), NULL);
}

static int setup(void **state)
{
    static const struct api_source shared = {
        .is_shared = true, .log_in = log_in, .connect = connect_to_source};
    static unsigned count;
    held_setup(state);
    holder_start(&source, NULL);
    cluster->gate.is_recording = true;
    api->options.source = &shared;
    api->recording = recordings[count++] = api_recording_new(&api->options);
    return 0;
}

static int teardown(void **state)
{
    while (connection_count) http_client_close(connections[--connection_count]);
    holder_stop(&source);
    return held_teardown(state);
}

static request_handler *repeated_step;

static void count_step(struct request *r)
{
    steps++;
    assert_null(r->state);
    repeated_step(r);
}

/* Runs a step that has to wait for the source. */
static struct request *begin(struct request *r, request_handler *step)
{
    repeated_step = step;
    r->step = count_step;
    step(r);
    assert_unanswered(r);
    assert_non_null(r->review_wait->then);
    return r;
}

/* Answers the next review, or fails it if `status` is NULL, and returns its spec. */
static struct mp decide(const char *status)
{
    struct http_exchange *x = holder_next(&source);
    struct mp spec = mp_get(yaml(keep(http_body(x))), "spec");
    respond(x, status ? 201 : 403, JSON("{status: {%s}}", status ? status : ""));
    steps = 0;
    RUN_UNTIL(steps);
    return spec;
}

static const char *token;

static void identify(struct request *r)
{
    r->user = NULL;
    delegation_identify(r, str_of(token), note_user);
}

#define JOE "{username: joe, uid: u, groups: [g], extra: {k: [v]}}"

static void only_a_named_and_authenticated_user_is_accepted(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"user: " JOE, ""},
        {"authenticated: false, user: " JOE, ""},
        {"authenticated: true, user: {}", ""},
        {"authenticated: true, user: {username: 'system:anonymous'}", ""},
        {"authenticated: true, user: " JOE, "joe"}};
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        token = TEXT("t%zu", i);
        begin(hold("GET", PODS), identify);
        assert_document(decide(cases[i][0]), TEXT("{token: %s}", token));
        assert_int_equal(identified.calls, i + 1);
        assert_string_equal(identified.name, cases[i][1]);
        if (!*cases[i][1]) assert_int_equal(identified.info.type, MP_END);
    }
    assert_document(identified.info, JOE);
    delegation_identify(hold("GET", PODS), STR(""), note_user);
    delegation_identify(hold("GET", PODS), STR("\xff"), note_user);
    assert_int_equal(identified.calls, COUNT_OF(cases) + 2);
    assert_string_equal(identified.name, "");
}

static void a_token_has_the_queue_of_known_tokens_while_it_is_valid(void **state)
{
    (void)state;
    const struct digest digest = digest_of("t", 1);
    const struct digest *slot =
        &api->recording->valid_tokens[digest.lane[0] % COUNT_OF(api->recording->valid_tokens)];
    token = "t";
    begin(hold("GET", PODS), identify);
    decide("authenticated: true, user: " JOE);
    assert_true(digest_equal(slot, &digest));
    begin(hold("GET", PODS), identify);
    decide("");
    assert_false(digest_equal(slot, &digest));
}

static void get(struct request *r)
{
    if (authorize_route(r, VERB_GET)) proceed(r);
}

static void the_source_decides_regardless_of_recorded_roles(void **state)
{
    (void)state;
    begin(hold("GET", SETS "/web/scale"), get);
    assert_document(
        decide("allowed: true"),
        "{user: ann, uid: '7', groups: [dev, 'system:authenticated'], resourceAttributes: {verb: "
        "get, "
        "group: apps, resource: replicasets, subresource: scale, namespace: default, name: web}}");
    grant(NULL, "get", "pods");
    struct request *r = begin(hold("GET", PODS "/a"), get);
    decide("");
    assert_failure(r, 403, "cannot get resource");
    disconnect(begin(hold("GET", PODS "/b"), get));
    begin(hold("GET", PODS "/b"), get);
    decide("allowed: true");
    assert_int_equal(proceeded, 2);
    grant_to("system:unauthenticated", NULL, "verbs: [get], nonResourceURLs: [/metrics]");
    assert_false(authorize_anonymous(hold("GET", "/metrics"), 0));
}

static void only_known_users_learn_why_a_review_failed(void **state)
{
    (void)state;
    struct request *r = begin(hold("GET", PODS "/a"), get);
    decide(NULL);
    assert_failure(r, 503, "the recorder needs the ClusterRole system:auth-delegator");
    token = "t";
    r = begin(hold("GET", PODS), identify);
    decide(NULL);
    assert_failure(r, 503, "cannot ask the recorded cluster about your token");
    assert_int_equal(proceeded + identified.calls, 0);
}

static void only_a_small_body_is_read_before_its_token_is_reviewed(void **state)
{
    (void)state;
    struct http_exchange *largest = hold_with("POST", PODS, AS_ANN, repeated("x", 16384))->x;
    assert_true(delegation_admits_body(api, largest));
    assert_false(
        delegation_admits_body(api, hold_with("POST", PODS, AS_ANN, repeated("x", 16385))->x));
    assert_false(delegation_admits_body(api, hold_with("POST", PODS, NULL, "x")->x));
    assert_false(delegation_admits_body(api, hold("GET", PODS)->x));
    api->recording = NULL;
    assert_false(delegation_admits_body(api, largest));
}

static void prepare_past(struct request *r)
{
    if (authorize_prepare_past(r)) proceed(r);
}

static void old_versions_of_every_kind_are_guarded(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    assert_true(authorize_prepare_past(r));
    assert_false(authorize_past_quietly(r));
    r->masters = true;
    assert_true(authorize_past_quietly(r));
    for (unsigned allowed = 0; allowed < 2; allowed++) {
        r = begin(hold("GET", TEXT(SECRET "%u", allowed)), prepare_past);
        assert_text(decide(allowed ? "allowed: true" : ""), "resourceAttributes.subresource",
                    "past");
        assert_int_equal(proceeded, allowed + 1);
        assert_int_equal(authorize_past_quietly(r), allowed);
    }
}

static struct request *own_review(const char *path)
{
    return hold_with("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", AS_ANN,
                     JSON("{spec: {nonResourceAttributes: {verb: get, path: %s}}}", path));
}

static void a_review_of_own_access_is_passed_on(void **state)
{
    (void)state;
    struct request *r = begin(own_review("/a"), serve_review);
    assert_document(mp_get(decide("allowed: true"), "nonResourceAttributes"),
                    "{verb: get, path: /a}");
    assert_document(mp_get(answer_to(r, 201), "status"), "{allowed: true}");
    r = begin(own_review("/b"), serve_review);
    decide("");
    assert_document(mp_get(answer_to(r, 201), "status"), "{allowed: false}");
    r = own_review("/c");
    r->masters = true;
    serve_review(r);
    answer_to(r, 201);
}

static void read_history(struct request *r)
{
    history_authorize(r, STR("default"), proceed);
}

static void an_open_gap_suspends_access_to_the_history_of_a_namespace(void **state)
{
    (void)state;
    struct coverage_gap gap = {.to_ms = INT64_MAX};
    struct coverage coverage = {.gaps = &gap, .count = 1};
    doc_auto struct doc *body = doc_of("{resources: [namespaces]}");
    gap.body = body;
    struct request *r = begin(hold("GET", "/logship/log"), read_history);
    decide("");
    decide("allowed: true");
    settle();
    assert_int_equal(proceeded, 1);
    r->coverage = &coverage;
    read_history(r);
    settle();
    r->coverage = NULL;
    assert_failure(r, 503, "the recording has an open gap");
    assert_int_equal(proceeded, 1);
}

static void ask_again(void *arg)
{
    (void)arg;
    steps++;
}

/* Each review is written as "+resource/namespace/name" if the source allows it, and with "-" if not. */
static bool may_read_after(const struct viewer *v, const struct kind *kind, const char *ns,
                           const char *reviews)
{
    for (struct str rest = str_of(reviews), review; rest.n && str_split(&rest, ' ', &review);) {
        assert_false(viewer_may_read(v, kind, str_of(ns), STR("x")));
        assert_true(viewer_waits(v, ask_again, NULL));
        struct mp a = mp_get(decide(*review.p == '+' ? "allowed: true" : ""), "resourceAttributes");
        assert_string_equal(keep(review) + 1, TEXT("%s/%s/%s", keep(mp_str(mp_get(a, "resource"))),
                                                   keep(mp_str(mp_get(a, "namespace"))),
                                                   keep(mp_str(mp_get(a, "name")))));
    }
    bool may = viewer_may_read(v, kind, str_of(ns), STR("x"));
    assert_false(viewer_waits(v, ask_again, NULL));
    assert_null(viewer_failure(v));
    return may;
}

static void a_viewer_asks_only_about_promising_scopes(void **state)
{
    (void)state;
    struct request *r = hold("GET", "/logship/log");
    struct viewer *v = viewer_new(r);
    assert_true(may_read_after(v, kind_configmap, "a", "+configmaps//"));
    assert_false(may_read_after(v, kind_node, "", "-nodes//"));
    assert_false(may_read_after(v, kind_secret, "a", "-secrets// -pods/a/"));
    assert_true(may_read_after(v, kind_secret, "b", "+pods/b/ +secrets/b/"));
    assert_false(may_read_after(v, kind_secret, "c", "+pods/c/ -secrets/c/"));
    grant("default", "list", "secrets");
    assert_false(may_read_after(v, kind_secret, "default", "-secrets/default/"));
    grant_to("dev", NULL,
             "verbs: [list], apiGroups: [''], resources: [secrets], resourceNames: [x]");
    assert_true(may_read_after(v, kind_secret, "a", "+secrets/a/x"));
    assert_true(may_read_after(v, kind_secret, "b", ""));
    assert_false(may_read_after(v, kind_secret, "c", "-secrets/c/x"));
    viewer_free(v);
    r->confined.ns = istr_of("d");
    v = viewer_new(r);
    assert_true(
        may_read_after(v, kind_pvc, "d", "-persistentvolumeclaims// +persistentvolumeclaims/d/"));
    viewer_give_up(v);
    assert_contains(viewer_failure(v), "takes too long to review your permissions");
    assert_false(viewer_may_read(v, kind_pvc, STR("d"), STR("x")));
    viewer_free(v);
}

static void a_viewer_keeps_its_first_failure(void **state)
{
    (void)state;
    struct viewer *v = viewer_new(hold("GET", "/logship/log"));
    assert_false(viewer_may_review(v, STR("")));
    assert_true(viewer_waits(v, ask_again, NULL));
    assert_text(decide(NULL), "user", "ann");
    assert_false(viewer_may_review(v, STR("")));
    viewer_give_up(v);
    assert_contains(viewer_failure(v), "system:auth-delegator");
    viewer_free(v);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_a_named_and_authenticated_user_is_accepted),
        TEST(a_token_has_the_queue_of_known_tokens_while_it_is_valid),
        TEST(the_source_decides_regardless_of_recorded_roles),
        TEST(only_known_users_learn_why_a_review_failed),
        TEST(only_a_small_body_is_read_before_its_token_is_reviewed),
        TEST(old_versions_of_every_kind_are_guarded),
        TEST(a_review_of_own_access_is_passed_on),
        TEST(an_open_gap_suspends_access_to_the_history_of_a_namespace),
        TEST(a_viewer_asks_only_about_promising_scopes),
        TEST(a_viewer_keeps_its_first_failure),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
