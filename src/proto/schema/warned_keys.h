/* The labels and annotations that are stored with a warning. They are compiled from well_known_keys.tsv. */
#pragma once

#include "proto/schema/schema.h"

struct warned_key {
    const struct kind *kind;
    const char *map; /* The path of the labels or of the annotations. */
    const char *key;
    const char *harmless[2]; /* These values need no warning. */
    const char *only;        /* If this is set, only this value needs a warning. */
    const char *message;
};

extern const struct warned_key schema_warned_keys[];
extern const unsigned schema_warned_key_count;
