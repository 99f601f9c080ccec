/* How answers about the past name a moment, and texts that may be missing. */
#ifndef LOGSHIP_HISTORY_REPLAY_MOMENT_FIELDS_H
#define LOGSHIP_HISTORY_REPLAY_MOMENT_FIELDS_H

#include "proto/record/record.h"

/* "revision":1042,"time":"..." */
#define MOMENT_FIELDS(revision, time_ms)                                                           \
    FIELD_GROUP(FIELD_UINT("revision", revision), FIELD_TIME_MS("time", time_ms))
/* A struct str; an empty text is written, a missing one is not. */
#define FIELD_GIVEN_TEXT(name, text) FIELD_IF((text).p, FIELD_TEXT(name, text))

#endif
