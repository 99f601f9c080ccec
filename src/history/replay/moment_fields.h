/* Record fields that history responses share: a point in time, and a string that may be absent. */
#pragma once

#include "proto/record/record.h"

/* Writes a point in time as "revision":1042,"time":"...". */
#define MOMENT_FIELDS(revision, time_ms)                                                           \
    FIELD_GROUP(FIELD_UINT("revision", revision), FIELD_TIME_MS("time", time_ms))
/* Writes a struct str unless its pointer is NULL. An empty string is written. */
#define FIELD_GIVEN_TEXT(name, text) FIELD_IF((text).p, FIELD_TEXT(name, text))
