/* Verifies a backup by doing what a restore does: it downloads and decrypts every file, rebuilds the hash chain, and
 * folds the whole log. Unlike a restore, it does not store the log, so it needs disk space only for one keyframe. */
#ifndef LOGSHIP_HISTORY_ARCHIVE_ARCHIVE_VERIFY_H
#define LOGSHIP_HISTORY_ARCHIVE_ARCHIVE_VERIFY_H

#include "history/archive/archive_read.h"

struct world;

struct verify_options {
    const char
        *scratch; /* A directory that does not exist or is empty. It is removed afterwards. */
    /* Checks that the backup's key bundles (key_bundle.h) fit the final state, and returns E_CORRUPT otherwise. */
    int (*check_keys)(struct mp bundles, struct world *state, struct error *err);
};
/* Verifies a backup that has a manifest. Returns E_CORRUPT if it is damaged. Any other error says nothing about it. */
int archive_verify(struct archive *a, struct archived_backup *b, const struct verify_options *o,
                   struct error *err);

#endif
