/* Load for tests of what controllers do in a busy cluster. */
#pragma once

#include "actors/fixture.h"
#include "actors/system/pace.h"

/* Makes the cluster busy for the next half second. Commands without a request ID count like those of controllers. */
static inline void load_make_busy(struct fixture *s)
{
    for (int i = 0; i < 2 * PACE_BUSY_BURST; i++) {
        mem_auto char *text =
            mem_printf("{'metadata':{'name':'c%llu'}}", (unsigned long long)fixture_random64(s));
        system_send(s->system, fixture_command(COMMAND_CREATE, kind_configmap, text));
    }
    fixture_settle(s);
    assert_true(pace_is_busy(s->system, s->now_ms));
}
