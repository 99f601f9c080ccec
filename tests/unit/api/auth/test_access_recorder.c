/* Records of shells and of reads of live Secrets, which delay a request but never refuse it. */
#include "api/auth/secret_reads.h"
#include "api/auth/sent_events.h"

#include <sys/mman.h>

#define SHELL "ann ran a command in the pod shop/x"
#define READ  "ann read the Secret shop/x"

static void note(struct request *r, enum access_type type, const char *name)
{
    const struct access_record a = {
        .type = type, .verb = STR("get"), .ns = STR("shop"), .name = str_of(name)};
    access_note_request(r, &a, proceed);
}

/* Returns what the process logs about one more shell. */
static const char *log_of_shell(struct request *r)
{
    char text[1024] = "";
    int saved = dup(STDERR_FILENO), file = memfd_create("log", MFD_CLOEXEC);
    dup2(file, STDERR_FILENO);
    trace_level = TRACE_WARN;
    note(r, ACCESS_SHELL, "x");
    trace_level = TRACE_ERROR;
    dup2(saved, STDERR_FILENO);
    assert_true(pread(file, text, sizeof text - 1, 0) >= 0);
    close(file);
    close(saved);
    return keep(str_of(text));
}

static void every_shell_waits_for_its_own_record(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    for (unsigned i = 0; i < 2; i++) {
        assert_string_equal(log_of_shell(r), "");
        assert_int_equal(proceeded, i);
        take_event("ShellOpened", 1, SHELL);
    }
    note(r, ACCESS_SHELL, "x");
    disconnect(r);
    complete(201);
    assert_int_equal(proceeded, 2);
    assert_int_equal(tick_after(PERIOD_MS), 0);
}

static void nobody_waits_while_a_record_is_overdue(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    note(r, ACCESS_SHELL, "x");
    assert_int_equal(tick_after(WAIT_MS - 1), 1);
    assert_int_equal(proceeded, 0);
    assert_int_equal(tick_after(1), 1);
    assert_int_equal(proceeded, 1);
    assert_contains(log_of_shell(r), "not in the cluster's log yet: " SHELL
                                     " (authenticated as ann, from 127.0.0.1)");
    assert_int_equal(proceeded, 2);
    complete(400);
    assert_int_equal(tick_after(0), 2);
    complete(409); /* The first attempts have succeeded after all. */
    assert_int_equal(tick_after(0), 0);
    note(r, ACCESS_SHELL, "x");
    assert_int_equal(proceeded, 2);
    complete(503);
    assert_int_equal(proceeded, 3);
}

static void overdue_records_and_their_retries_are_limited(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    for (unsigned i = 0; i < 10000; i++) {
        note(r, ACCESS_SHELL, "x");
        assert_int_equal(complete(503), 1);
    }
    assert_contains(log_of_shell(r), "too many access records are queued");
    assert_int_equal(proceeded, 10001);
    assert_int_equal(tick_after(0), 100);
}

static void repeated_reads_are_reported_when_their_period_ends(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    note(r, ACCESS_SECRET_READ, "x");
    note(r, ACCESS_SECRET_READ, "x");
    note(r, ACCESS_SECRET_READ, "only-once");
    assert_int_equal(complete(201), 3);
    for (int hour = 1; hour <= 3; hour++) {
        set_hour(hour);
        note(r, ACCESS_SECRET_READ, "x");
    }
    assert_int_equal(proceeded, 6);
    assert_int_equal(tick_after(PERIOD_MS - 1), 0);
    assert_int_equal(tick_after(1), 1);
    assert_hours(doc_root(sent[0]->body), 1, 3);
    assert_int_equal(number_at(doc_root(sent[0]->body), "count"), 3);
    assert_memory_equal(sent[0]->request.bytes, api->id, sizeof api->id);
    note(r, ACCESS_SECRET_READ, "x");
    assert_int_equal(proceeded, 6);
    assert_int_equal(complete(201), 2);
    note(hold_with("GET", PODS, AS_ANN "User-Agent: other\r\n", NULL), ACCESS_SECRET_READ, "x");
    take_event("SecretRead", 1, READ);
}

static void reads_beyond_the_remembered_ones_are_recorded_every_time(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    for (unsigned i = 1; i <= 4097; i++) {
        note(r, ACCESS_SECRET_READ, TEXT("%u", i));
        complete(201);
    }
    note(r, ACCESS_SECRET_READ, "4096");
    note(r, ACCESS_SECRET_READ, "4097");
    take_event("SecretRead", 1, "ann read the Secret shop/4097");
}

static void a_standby_master_writes_to_its_process_log(void **state)
{
    (void)state;
    struct request *r = hold("GET", PODS);
    cluster->gate.follows = true;
    assert_contains(log_of_shell(r),
                    "a standby master cannot add this to the cluster's log: " SHELL);
    for (unsigned i = 0; i < 3; i++) note(r, ACCESS_SECRET_READ, "x");
    assert_int_equal(proceeded, 4);
    cluster->gate.follows = false;
    tick_after(PERIOD_MS);
    take_event("SecretRead", 2, READ);
}

static void a_record_may_outlive_its_recorder(void **state)
{
    (void)state;
    note(hold("GET", PODS), ACCESS_SHELL, "x");
    access_events_free(api->access_events);
    api->access_events = NULL;
    assert_int_equal(complete(503), 1);
    assert_int_equal(proceeded, 0);
}

static void every_request_that_reveals_secrets_is_recorded(void **state)
{
    (void)state;
#define IN_RESPONSE "received, in the response to a write, the Secret"
    static const struct {
        uint32_t verb;
        const char *target;
        struct form form;
        const char *message;
    } cases[] = {
        {VERB_GET, "/a?labelSelector=l", {0}, "read the Secret s/a"},
        {VERB_GET, "/b", {.hides_secrets = true}, NULL},
        {VERB_PATCH, "/c", {.hides_secrets = true}, IN_RESPONSE " s/c"},
        {VERB_DELETE, "/d", {0}, NULL},
        {VERB_DELETE, "/e?dryRun=All", {0}, IN_RESPONSE " s/e"},
        {VERB_UPDATE, "/f?dryRun=All", {0}, NULL},
        {VERB_GET, "/g", {.kind = FORM_PARTIAL}, "read the Secret s/g, without values"},
        {VERB_GET, "/h", {.kind = FORM_TABLE}, "read the Secret s/h, without values"},
        {VERB_GET, "/i", {.kind = FORM_TABLE, .include = INCLUDE_OBJECT}, "read the Secret s/i"},
        {VERB_WATCH, "?fieldSelector=metadata.name=j", {0}, "started watching the Secret s/j"},
        {VERB_LIST, "?fieldSelector=wrong", {0}, "listed the Secrets in s: wrong"},
        {VERB_LIST,
         "?fieldSelector=type=t&labelSelector=l",
         {0},
         "listed the Secrets in s: type=t,l"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct request *r = hold("GET", TEXT("/api/v1/namespaces/s/secrets%s", cases[i].target));
        r->form = cases[i].form;
        secret_read_record(r, cases[i].verb, proceed);
        if (cases[i].message) take_event("SecretRead", 1, TEXT("ann %s", cases[i].message));
        assert_int_equal(proceeded, i + 1);
    }
}

static void old_values_are_hidden_from_clients_that_do_not_show_them(void **state)
{
    (void)state;
#define DESCRIBE "Kubectl-Command: kubectl describe\r\n"
    static const struct {
        const char *headers;
        struct form form;
        bool is_past, watches, hides, keeps_lengths;
    } cases[] = {
        {.headers = "Hide-Secrets: true\r\n", .hides = true},
        {.headers = DESCRIBE},
        {.headers = DESCRIBE, .is_past = true, .watches = true},
        {.headers = DESCRIBE, .is_past = true, .hides = true, .keeps_lengths = true},
        {.is_past = true},
        {.form = {.kind = FORM_TABLE}, .is_past = true, .hides = true},
        {.form = {.kind = FORM_TABLE, .include = INCLUDE_OBJECT}, .is_past = true},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        struct request *r = hold_with("GET", "/api/v1/secrets", cases[i].headers, NULL);
        r->form = cases[i].form;
        api->live = cases[i].is_past ? api : NULL;
        secret_read_choose_form(r, cases[i].watches);
        api->live = NULL;
        assert_int_equal(r->form.hides_secrets, cases[i].hides);
        assert_int_equal(r->form.keeps_lengths, cases[i].keeps_lengths);
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, events_setup, events_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(every_shell_waits_for_its_own_record),
        TEST(nobody_waits_while_a_record_is_overdue),
        TEST(overdue_records_and_their_retries_are_limited),
        TEST(repeated_reads_are_reported_when_their_period_ends),
        TEST(reads_beyond_the_remembered_ones_are_recorded_every_time),
        TEST(a_standby_master_writes_to_its_process_log),
        TEST(a_record_may_outlive_its_recorder),
        TEST(every_request_that_reveals_secrets_is_recorded),
        TEST(old_values_are_hidden_from_clients_that_do_not_show_them),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
