/* `what-broke --watch` runs until it is stopped, and reports each incident once: on stdout, and to a webhook. */
#pragma once

#include "client/past/past_cli.h"

enum { INCIDENT_SETTLE_MS = 15 * 1000 };

struct incident_watch_options {
    bool enabled, sends_ends, sends_logs;
    struct option_duration settle;
    const char *url, *url_file, *ca_file, *state_file;
};

/* Returns E_INVALID if the options contradict each other or those in `p`. */
int incident_watch_check_options(const struct incident_watch_options *o, const struct past_cli *p,
                                 struct error *err);
/* Repeats the query `target` until SIGINT or SIGTERM. `ns` is its namespace, or NULL for all. Returns an error only if
 * the watch cannot start or stdout is closed. */
MUST_CHECK int incident_watch_run(struct past_cli *p, const char *ns, const char *target,
                                  const struct incident_watch_options *o, struct error *err);
