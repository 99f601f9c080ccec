/* Tries restores and prints the results. It only reads the backups, and starts no master. */
#pragma once

#include "setup/backup/fetch_args.h"

struct rehearse_args {
    const char *from, *dir, *seal_key;
    struct fetch_args fetch;
};
MUST_CHECK int rehearse_run(const struct rehearse_args *w, struct error *err);
/* Verifies the named scheduled backup, or all complete ones if `name` is NULL. */
MUST_CHECK int rehearse_verify_backups(struct archive *a, const char *name, struct error *err);
