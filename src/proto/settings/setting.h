/* The identifiers, defaults and current values of the cluster's settings (settings.def). */
#pragma once

#include "base/str.h"

#include <stdint.h>

enum setting {
#define SETTING(id, ...) SETTING_##id,
#define SETTING_NUMBER   SETTING
#include "proto/settings/settings.def"
#undef SETTING
#undef SETTING_NUMBER
    SETTING_COUNT
};

/* The defaults of numbers are also constants, such as SETTING_DEFAULT_ELECTION_MS. */
enum {
#define SETTING(...)
#define SETTING_NUMBER(id, name, number, ...) SETTING_DEFAULT_##id = (number),
#include "proto/settings/settings.def"
#undef SETTING
#undef SETTING_NUMBER
};

/* The canonical texts that are in effect on a master, without those of files. Any thread may read them: the API through
 * its gate, and controllers through the options of their actor system. */
struct live_settings {
    _Atomic(istr) of[SETTING_COUNT];
};

/* Returns the canonical text of the default, which may be empty. */
const char *setting_default(enum setting which);
/* These return the value, or else the default. `live` is NULL where there is no master, as in a fork. */
const char *setting_text(const struct live_settings *live, enum setting which);
uint64_t setting_number(const struct live_settings *live, enum setting which);
