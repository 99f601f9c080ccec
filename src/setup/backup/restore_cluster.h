/* Creates the data of new masters for `logship restore`, and prints how to start them. */
#pragma once

#include "setup/backup/fetch_args.h"

struct restore_args {
    const char *from, *dir;
    struct fetch_args fetch;
    const char *fetched; /* The directory into which scheduled backups were fetched, or NULL. */
    struct buf bundles;  /* The keys that came with them. */
};
/* The caller leaves `fetched` and `bundles` empty. */
MUST_CHECK int restore_cluster(struct restore_args *w, struct error *err);
