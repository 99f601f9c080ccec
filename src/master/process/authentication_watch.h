/* Gives the API threads the current AuthenticationConfiguration, and reports problems with it or with its issuers as
 * health problems of this master. It runs on the core thread. */
#ifndef LOGSHIP_MASTER_PROCESS_AUTHENTICATION_WATCH_H
#define LOGSHIP_MASTER_PROCESS_AUTHENTICATION_WATCH_H

#include "master/authentication_options.h"
#include "master/core.h"
#include "master/watched_file.h"

struct authentication_watch {
    struct oidc_shared *shared; /* This is NULL if the master has no configuration. */
    struct watched_file file;
    uint64_t due_ms;
};

int authentication_watch_open(struct authentication_watch *w,
                              const struct authentication_options *options, struct error *err);
void authentication_watch_tick(struct authentication_watch *w, struct core *core);

#endif
