/* Limits how long a test waits for something that should happen, so that a hang becomes a failure. The limit says
 * nothing about speed, and time that the process spends waiting for a CPU does not count towards it. */
#pragma once

#include <stdint.h>

enum { DEADLINE_S = 60 };

struct deadline {
    uint64_t at_ns;
};

struct deadline deadline_in_ms(uint64_t ms);
#define deadline_new() deadline_in_ms(DEADLINE_S * 1000)
bool deadline_has_passed(struct deadline d);
