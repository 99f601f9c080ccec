/* The settings as the log stores them: each value, and how it came about. They are the value of a Secret
 * (actors/system/guarded_objects.h) that only the masters can read. This code does no I/O. */
#pragma once

#include "history/backup/archive/private_secret.h"
#include "master/settings/rules/settings.h"

enum { SETTING_SUPERSEDED_MAX = 32 };

struct setting_origin {
    /* The version in which the value or `is_applied` last changed, or 0 if they never have. */
    uint64_t version;
    /* An administrator has set or reset the value. Otherwise it was adopted from the masters' options. */
    bool is_applied;
    /* If masters of a cluster with several sites have used different values, and have not been seen to agree since,
     * this is the number of masters at that time. Otherwise it is 0. */
    unsigned disputed_among;
    /* The digests of the options that masters had when the value was applied. These options have no effect. */
    uint64_t superseded[SETTING_SUPERSEDED_MAX];
    unsigned superseded_count;
};

/* A zeroed struct has no settings. */
struct stored_settings {
    uint64_t version; /* Counts the changes. */
    struct settings values;
    struct setting_origin origins[SETTING_COUNT];
    /* A msgpack map with the settings that only newer versions know, which are written back unchanged. */
    struct buf unknown;
};
#define stored_settings_auto __attribute__((cleanup(stored_settings_free)))

extern const struct private_secret settings_secret;

void stored_settings_free(struct stored_settings *s);
/* These two functions fill an empty `out`. */
void stored_settings_copy(const struct stored_settings *s, struct stored_settings *out);
MUST_CHECK int stored_settings_read(struct str packed, struct stored_settings *out,
                                    struct error *err);
void stored_settings_write(const struct stored_settings *s, struct buf *packed);
bool stored_settings_equal(const struct stored_settings *a, const struct stored_settings *b);
/* Returns the settings that have an adopted value. */
uint64_t stored_settings_adopted(const struct stored_settings *s);

/* Returns the body of the Secret. It has an annotation for each setting, so that the history shows who changed which
 * setting without showing a value. */
struct doc *stored_settings_to_secret(const struct stored_settings *s,
                                      const struct seal_keys *keys);
