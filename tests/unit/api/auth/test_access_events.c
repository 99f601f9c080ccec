/* Reads of old Secrets: the log says who read them before the client gets them. */
#include "api/local_http.h"

#include "api/auth/access_events.h"
#include "api/server/request.h"
#include "net/http_server/http_server.h"

#define SECRETS "/api/v1/namespaces/default/secrets"
#define EVENTS  "/api/v1/namespaces/kube-system/events"

static void serve_question(struct request *r)
{
    struct http_exchange *x = r->x;
    http_reply(x, 200, "application/json", NULL, "{}", 2);
}

static int setup(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->audit = AUDIT_TOKENS | AUDIT_REFUSED_WRITES | AUDIT_PAST;
    c->master_handlers[MASTER_QUESTION] = serve_question;
    return local_cluster_listen(c, "127.0.0.1:0");
}

/* Events can be written only when their namespace is there. */
static void let_events_be_written(struct local_cluster *c)
{
    local_create(c, kind_namespace, NULL, "kube-system", doc_empty(), NULL);
}

/* Makes a Secret and changes it; returns the revision in between. */
static long long change_secret(struct local_cluster *c)
{
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"pw\"},\"data\":{\"p\":\"b25l\"}}");
    assert_int_equal(last_response->status, 201);
    long long old = (long long)c->world->revision;
    request(c, "PUT", SECRETS "/pw", "{\"metadata\":{\"name\":\"pw\"},\"data\":{\"p\":\"dHdv\"}}");
    assert_int_equal(last_response->status, 200);
    return old;
}

static unsigned events_with(struct local_cluster *c, const char *text)
{
    unsigned found = 0;
    struct mp list = request(c, "GET", EVENTS, NULL);
    for (struct mp_iter it = mp_items(mp_get(list, "items")); mp_iter_next(&it);) {
        struct str message = mp_str(mp_get(it.value, "message"));
        found += memmem(message.p, message.n, text, strlen(text)) != NULL;
    }
    return found;
}

static void an_old_list_is_in_the_log_before_its_answer(void **state)
{
    struct local_cluster *c = *state;
    long long old = change_secret(c);
    mem_auto char *target =
        mem_printf(SECRETS "?resourceVersion=%lld&resourceVersionMatch=Exact", old);
    mem_auto char *trace = mem_printf("read the past: secrets in default: revision %lld", old);
    request(c, "GET", target, NULL);
    assert_int_equal(last_response->status, 503);
    assert_null(strstr(last_response->body.data, "b25l"));
    let_events_be_written(c);
    request(c, "GET", target, NULL);
    assert_non_null(strstr(last_response->body.data, "b25l"));
    assert_int_equal(events_with(c, trace), 1);
    request(c, "GET", target, NULL); /* is only counted */
    assert_non_null(strstr(last_response->body.data, "b25l"));
    assert_int_equal(events_with(c, trace), 1);
}

static void pages_of_the_present_leave_no_trace(void **state)
{
    struct local_cluster *c = *state;
    let_events_be_written(c);
    change_secret(c);
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"second\"}}");
    struct str next =
        mp_str(mp_path(request(c, "GET", SECRETS "?limit=1", NULL), "metadata.continue"));
    mem_auto char *target = mem_printf(SECRETS "?limit=1&continue=%.*s", (int)next.n, next.p);
    request(c, "PUT", SECRETS "/second",
            "{\"metadata\":{\"name\":\"second\"},\"data\":{\"p\":\"dHdv\"}}");
    assert_int_equal(item_count(request(c, "GET", target, NULL)), 1);
    assert_int_equal(events_with(c, "read the past"), 0);
}

static void an_old_watch_is_in_the_log_before_its_events(void **state)
{
    struct local_cluster *c = *state;
    long long old = change_secret(c);
    mem_auto char *target = mem_printf(SECRETS "?watch=1&resourceVersion=%lld", old - 1);
    mem_auto char *trace = mem_printf("secrets in default: since revision %lld", old - 1);
    struct response *recent = watch_open(c, target);
    watch_wait(c, recent, 2); /* Kubernetes would know them, too */
    response_free(c, recent);
    struct api *first = c->api;
    assert_int_equal(local_cluster_listen(c, "127.0.0.1:0"), 0); /* as after a restart */
    c->other_api = first;
    request(c, "GET", target, NULL);
    assert_int_equal(last_response->status, 503);
    let_events_be_written(c);
    struct response *late = watch_open(c, target);
    watch_wait(c, late, 2);
    response_free(c, late);
    assert_int_equal(events_with(c, trace), 1);
}

/* Reads of old Secrets in many namespaces use up what is told about one user in detail. */
static void the_log_says_what_was_read_after_much_else(void **state)
{
    struct local_cluster *c = *state;
    long long old = change_secret(c);
    let_events_be_written(c);
    for (unsigned i = 0; i < 50; i++) {
        mem_auto char *target = mem_printf("/api/v1/namespaces/n%u/secrets?resourceVersion=%lld"
                                           "&resourceVersionMatch=Exact",
                                           i, old);
        request(c, "GET", target, NULL);
        assert_int_equal(last_response->status, 200);
    }
    request(c, "GET", "/logship/past/outages?of=web", NULL);
    assert_int_equal(events_with(c, "read the past of much else: /logship/past/outages: of=web"),
                     1);
}

/* --- live Secrets --- */

static int setup_all(void **state)
{
    struct local_cluster *c = local_cluster_new();
    *state = c;
    c->audit = AUDIT_ALL;
    return local_cluster_listen(c, "127.0.0.1:0");
}

static void tick_after(struct local_cluster *c, uint64_t ms)
{
    access_events_tick(c->api->access_events, uv_now(c->api->options.loop) + ms);
}

static void repeated_reads_are_counted_for_a_second_event(void **state)
{
    struct local_cluster *c = *state;
    let_events_be_written(c);
    change_secret(c);
    assert_int_equal(events_with(c, "Secret"), 0);
    for (int i = 0; i < 4; i++) {
        request(c, "GET", SECRETS "/pw", NULL);
        assert_int_equal(events_with(c, "read the Secret default/pw"), 1);
    }
    tick_after(c, 5 * 60 * 1000);
    request(c, "GET", SECRETS "?labelSelector=a", NULL); /* its Event comes behind that one */
    assert_int_equal(events_with(c, "listed the Secrets in default: a"), 1);
    int64_t reads = 0;
    struct mp list = request(c, "GET", EVENTS, NULL);
    for (struct mp_iter it = mp_items(mp_get(list, "items")); mp_iter_next(&it);)
        if (mp_is(mp_get(it.value, "action"), "get")) reads += mp_i64(mp_get(it.value, "count"), 0);
    assert_int_equal(reads, 4);
}

static void a_record_that_is_refused_is_written_later(void **state)
{
    struct local_cluster *c = *state;
    change_secret(c);
    request(c, "GET", SECRETS "/pw", NULL);
    assert_non_null(strstr(last_response->body.data, "dHdv"));
    let_events_be_written(c);
    tick_after(c, 0);
    request(c, "POST", SECRETS, "{\"metadata\":{\"name\":\"behind-the-events\"}}");
    assert_int_equal(events_with(c, "read the Secret default/pw"), 1);
}

static void records_may_still_wait_at_the_end(void **state)
{
    struct local_cluster *c = *state;
    request(c, "GET", SECRETS, NULL);
    assert_int_equal(last_response->status, 200);
    assert_int_equal(events_with(c, "Secrets"), 0);
}

#define test_all(f) cmocka_unit_test_setup_teardown(f, setup_all, local_teardown)
#define test(f)     cmocka_unit_test_setup_teardown(f, setup, local_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        test(an_old_list_is_in_the_log_before_its_answer),
        test(pages_of_the_present_leave_no_trace),
        test(an_old_watch_is_in_the_log_before_its_events),
        test(the_log_says_what_was_read_after_much_else),
        test_all(repeated_reads_are_counted_for_a_second_event),
        test_all(a_record_that_is_refused_is_written_later),
        test_all(records_may_still_wait_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
