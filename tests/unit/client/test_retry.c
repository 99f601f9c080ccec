/* Which failed requests are sent again. */
#include "client/retry.h"

#include "base/error.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void each_outcome_has_its_action(void **state)
{
    (void)state;
    static const struct {
        struct retry_attempt attempt;
        enum retry_action read, write, idempotent_write;
    } rows[] = {
        {{.status = 200}, RETRY_NEVER, RETRY_NEVER, RETRY_NEVER},
        {{.status = 403}, RETRY_NEVER, RETRY_NEVER, RETRY_NEVER},
        {{.status = 500}, RETRY_NEVER, RETRY_NEVER, RETRY_NEVER},
        {{.status = 500, .has_retry_after = true},
         RETRY_ELSEWHERE_OR_LATER,
         RETRY_NEVER,
         RETRY_ELSEWHERE_OR_LATER},
        {{.error = E_IO}, RETRY_ELSEWHERE, RETRY_ELSEWHERE, RETRY_ELSEWHERE},
        {{.error = E_UNKNOWN}, RETRY_ELSEWHERE, RETRY_NEVER, RETRY_ELSEWHERE},
        {{.error = E_TOOBIG}, RETRY_NEVER, RETRY_NEVER, RETRY_NEVER},
        {{.error = E_CLOSED, .has_streamed = true}, RETRY_NEVER, RETRY_NEVER, RETRY_NEVER},
        {{.status = 429, .has_retry_after = true}, RETRY_LATER, RETRY_LATER, RETRY_LATER},
        {{.status = 429}, RETRY_LATER, RETRY_NEVER, RETRY_LATER},
        {{.status = 503}, RETRY_ELSEWHERE, RETRY_NEVER, RETRY_ELSEWHERE_OR_LATER},
        {{.status = 503, .has_retry_after = true},
         RETRY_ELSEWHERE_OR_LATER,
         RETRY_ELSEWHERE_OR_LATER,
         RETRY_ELSEWHERE_OR_LATER},
        {{.status = 504, .has_retry_after = true}, RETRY_ELSEWHERE, RETRY_NEVER, RETRY_ELSEWHERE},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct retry_attempt a = rows[i].attempt;
        if (retry_decide(&a) != rows[i].read) fail_msg("the read of row %zu", i);
        a.is_write = true;
        if (retry_decide(&a) != rows[i].write) fail_msg("the write of row %zu", i);
        a.is_idempotent = true;
        if (retry_decide(&a) != rows[i].idempotent_write)
            fail_msg("the idempotent write of row %zu", i);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_outcome_has_its_action)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
