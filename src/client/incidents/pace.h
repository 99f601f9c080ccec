/* Decides when `what-broke --watch` repeats the diagnosis, which is expensive for a master. It does no I/O. */
#pragma once

#include <stdint.h>

/* All times are monotonic, in milliseconds. */
struct diagnosis_pace {
    uint64_t asked_ms, took_ms; /* When the last diagnosis ended, and how long it took. */
    uint64_t changed_ms;        /* When a change was last noticed. */
    uint64_t due_ms;            /* When an incident will have settled, or 0. */
};

/* Returns whether the master has rested for long enough since the last diagnosis. */
bool pace_allows(const struct diagnosis_pace *p, uint64_t now_ms);
/* Returns whether the response can differ from the last one. */
bool pace_wants(const struct diagnosis_pace *p, uint64_t now_ms);
