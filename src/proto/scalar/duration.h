/* Parses durations in Go's notation, as used in schedules and annotations: "1h30m", "1.5s", "250ms". It does no I/O. */
#pragma once

#include "base/error.h"
#include "base/str.h"

/* Parses a duration into nanoseconds. If it is invalid, returns E_INVALID with the same message as Go. */
MUST_CHECK int duration_parse(struct str text, int64_t *out_ns, struct error *err);
