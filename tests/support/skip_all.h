/* Reports every test of a program as skipped, so that scripts/test counts each. */
#pragma once

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static inline int skip_all(const struct CMUnitTest *tests, size_t count, const char *reason)
{
    for (size_t i = 0; i < count; i++)
        print_message("[  SKIPPED ] %s: %s\n", tests[i].name, reason);
    return 0;
}
