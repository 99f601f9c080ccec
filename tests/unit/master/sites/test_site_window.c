/* The ranges that a standby master keeps in flight. */
#include "master/sites/site_window.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

struct window_run {
    struct site_window window;
    struct site_range sent[SITE_WINDOW_DEPTH];
    unsigned count;
    uint64_t position;
};

/* Takes what has arrived, and sends what may be sent. */
static void window_turn(struct window_run *run, uint64_t span)
{
    for (struct site_range r; site_window_take(&run->window, run->position, &r);
         buf_free(&r.response)) {
        assert_memory_equal(r.response.data, &run->position, sizeof run->position);
        run->position = r.until;
    }
    for (const struct site_range *r;
         (r = site_window_plan(&run->window, run->position, UINT32_MAX, span, 0));) {
        assert_true(run->count < SITE_WINDOW_DEPTH);
        run->sent[run->count++] = *r;
    }
}

static void window_respond(struct window_run *run, unsigned i, uint64_t until, uint64_t ms)
{
    struct site_range *r = &run->sent[i];
    site_window_answer(&run->window, r->id, until, (struct str){(char *)&r->after, sizeof r->after},
                       ms);
    *r = run->sent[--run->count];
}

static void the_depth_follows_the_link(void **state)
{
    (void)state;
    static const struct {
        unsigned depth, ms;
    } trips[] = {{1, 100}, {2, 100}, {4, 100}, {8, 100}, {8, 2000}, {1, 2000}, {1, 0}};
    struct window_run run = {0};
    for (size_t i = 0; i < sizeof trips / sizeof *trips; i++) {
        window_turn(&run, 10);
        assert_int_equal(run.count, trips[i].depth);
        while (run.count) window_respond(&run, 0, run.sent[0].until, trips[i].ms);
    }
    site_window_clear(&run.window);
}

static void lost_short_and_reordered_responses_leave_no_gap(void **state)
{
    (void)state;
    for (unsigned round = 0; round < 100; round++) {
        unsigned seed = round;
        struct window_run run = {0};
        for (unsigned step = 0; step < 1000; step++) {
            window_turn(&run, 1 + (unsigned)rand_r(&seed) % (step % 50 < 10 ? 1000 : 10));
            assert_true(run.count > 0);
            unsigned i = run.count ? (unsigned)rand_r(&seed) % run.count : 0,
                     fate = (unsigned)rand_r(&seed) % 200;
            if (!fate) site_window_clear(&run.window);
            window_respond(&run, i,
                           fate < 10   ? 0
                           : fate < 60 ? run.sent[i].after + 1
                                       : run.sent[i].until,
                           0);
        }
        assert_true(run.position > 1000);
        site_window_clear(&run.window);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_depth_follows_the_link),
        cmocka_unit_test(lost_short_and_reordered_responses_leave_no_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
