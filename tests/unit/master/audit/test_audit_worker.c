/* A back end that fails: its events wait, nobody waits for them, and what does not fit is counted. */
#include "base/clock.h"
#include "base/mem.h"
#include "master/audit/audit_webhook.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

struct place {
    struct audit_worker worker;
    atomic_bool works, hangs;
    struct buf got;
};

static int deliver(struct audit_worker *w, struct str lines, size_t *at, struct error *err)
{
    struct place *p = container_of(w, struct place, worker);
    while (atomic_load(&p->hangs)) usleep(1000);
    if (!atomic_load(&p->works)) return error_set(err, E_FULL, "there is no space");
    buf_append(&p->got, lines.p + *at, lines.n - *at);
    *at = lines.n;
    return 0;
}

static struct place *start(bool works, size_t events_max)
{
    struct place *p = mem_new(struct place);
    p->works = works;
    p->worker = (struct audit_worker){.backend.plugin = "test",
                                      .gather_events = 10,
                                      .gather_ms = 5,
                                      .retry_max_ms = 1000,
                                      .deliver = deliver};
    audit_worker_start(&p->worker, 1000, events_max);
    return p;
}

static void send(struct place *p, unsigned first, unsigned count)
{
    for (unsigned i = first; i < first + count; i++) {
        char line[16];
        snprintf(line, sizeof line, "%03u\n", i);
        p->worker.backend.take(&p->worker.backend, str_of(line));
    }
}

static void stop(struct place *p)
{
    audit_worker_stop(&p->worker);
    buf_free(&p->got);
    mem_free(p);
}

static void all_events_arrive_in_order(void **state)
{
    (void)state;
    struct place *p = start(true, 1000);
    buf_auto struct buf wanted = BUF_INIT;
    send(p, 0, 200);
    for (unsigned i = 0; i < 200; i++) buf_printf(&wanted, "%03u\n", i);
    audit_worker_stop(&p->worker);
    assert_string_equal(p->got.data, wanted.data);
    assert_int_equal(atomic_load(&p->worker.backend.errors), 0);
    buf_free(&p->got);
    mem_free(p);
}

static bool has_problem(struct place *p, struct audit_health *health)
{
    audit_worker_check(&p->worker, 0, health);
    return health->problem[0] != '\0';
}

static void events_wait_until_it_works_again(void **state)
{
    (void)state;
    struct audit_health health;
    struct place *p = start(false, 6);
    send(p, 0, 9); /* three do not fit */
    for (unsigned i = 0; i < 6000 && !has_problem(p, &health); i++) usleep(10000);
    assert_string_equal(health.problem, "there is no space");
    assert_in_range(atomic_load(&p->worker.backend.errors), 4, 9); /* also those that are late */
    assert_int_equal(atomic_load(&p->worker.lost), 3);
    atomic_store(&p->works, true);
    for (unsigned i = 0; i < 6000 && has_problem(p, &health); i++) usleep(10000);
    assert_string_equal(health.problem, "");
    assert_int_equal(health.lost, 3); /* the loss is reported for a while longer */
    audit_worker_check(&p->worker, 10000, &health);
    assert_int_equal(health.lost, 0);
    unsigned long long errors;
    do { /* until there is room */
        usleep(1000);
        errors = atomic_load(&p->worker.backend.errors);
        send(p, 9, 1);
    } while (atomic_load(&p->worker.backend.errors) != errors);
    audit_worker_stop(&p->worker);
    assert_string_equal(p->got.data, "000\n001\n002\n003\n004\n005\n009\n");
    buf_free(&p->got);
    mem_free(p);
}

static void the_end_does_not_wait_for_a_place_that_fails(void **state)
{
    (void)state;
    struct place *p = start(false, 10);
    send(p, 0, 1);
    stop(p);
}

static void a_webhook_gets_a_list(void **state)
{
    (void)state;
    buf_auto struct buf list = BUF_INIT;
    audit_put_list(STR("{\"a\":1}\n{\"b\":2}\n"), &list);
    assert_string_equal(list.data, "{\"kind\":\"EventList\",\"apiVersion\":\"audit.k8s.io/v1\","
                                   "\"metadata\":{},\"items\":[{\"a\":1},{\"b\":2}]}");
}

static void a_delivery_that_hangs_is_a_problem(void **state)
{
    (void)state;
    struct audit_health health = {0};
    struct place *p = start(true, 10);
    for (int hangs = 1; hangs >= 0; hangs--) {
        atomic_store(&p->hangs, hangs);
        send(p, 0, 1);
        for (unsigned i = 0; i < 6000 && (health.problem[0] != 0) != hangs; i++) {
            usleep(10000);
            audit_worker_check(&p->worker, clock_now_ms() + 60000, &health);
        }
        assert_string_equal(health.problem, hangs ? "a delivery has hung for more than 10 s" : "");
    }
    stop(p);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_events_arrive_in_order),
        cmocka_unit_test(events_wait_until_it_works_again),
        cmocka_unit_test(the_end_does_not_wait_for_a_place_that_fails),
        cmocka_unit_test(a_webhook_gets_a_list),
        cmocka_unit_test(a_delivery_that_hangs_is_a_problem),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
