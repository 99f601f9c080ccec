/* Checks every few seconds that this master could start again, while it can still be helped. The files in its data
 * directory are written again from memory (store/small_files.h). Those that its options name belong to the operator, so
 * they are only read as a start would read them, and reported. certificate_files.h and option_files.h do that for the
 * files that are reloaded. It runs on the core thread. */
#pragma once

#include "master/master.h"

struct restart_watch {
    struct bulk_job job;
    struct core *core;
    const struct master_options *options;
    bool running;
    uint64_t due_ms;
    struct error data_error; /* The result of the job. */
    /* The digest of the inodes and change times that the named files had when they were last found usable. */
    struct digest usable;
    bool was_signed; /* The CA file has been seen to vouch for the master's certificate. */
};

void restart_watch_tick(struct restart_watch *w, struct bulk *bulk);
