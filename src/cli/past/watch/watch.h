/* `what-broke --watch` runs until it is stopped, and reports each incident once: on stdout, and to a webhook. */
#pragma once

#include "client/past/past_cli.h"

enum { INCIDENT_SETTLE_S = 15 };

struct incident_watch_options {
    bool enabled, sends_ends, sends_logs;
    unsigned settle_s;
    const char *url, *url_file, *ca_file, *state_file;
};

#define INCIDENT_WATCH_OPTIONS(o)                                                                  \
    {.name = "watch",                                                                              \
     OPTION_IN((o).enabled),                                                                       \
     .help = "keep running, and report each incident once, and its end"},                          \
        {.name = "w", OPTION_IN((o).enabled), .help = "same as --watch"},                          \
        {.name = "settle",                                                                         \
         OPTION_IN((o).settle_s),                                                                  \
         .help =                                                                                   \
             "SECONDS  how long an incident or its end must last to be reported (default: 15)"},   \
        {.name = "webhook",                                                                        \
         OPTION_IN((o).url),                                                                       \
         .help =                                                                                   \
             "URL  also POST each incident to this URL as JSON (default: $LOGSHIP_WEBHOOK_URL)"},  \
        {.name = "webhook-file",                                                                   \
         OPTION_IN((o).url_file),                                                                  \
         .help = "FILE  read the webhook's URL from this file, which hides it from 'ps'"},         \
        {.name = "webhook-ca",                                                                     \
         OPTION_IN((o).ca_file),                                                                   \
         .help = "FILE  CA certificates for verifying the webhook (default: the system's)"},       \
        {.name = "webhook-ended",                                                                  \
         OPTION_IN((o).sends_ends),                                                                \
         .help = "also POST the end of each incident"},                                            \
        {.name = "webhook-logs",                                                                   \
         OPTION_IN((o).sends_logs),                                                                \
         .help = "include the last log lines of failed containers in what is POSTed"},             \
    {                                                                                              \
        .name = "state", OPTION_IN((o).state_file),                                                \
        .help = "FILE  remember reported incidents here (default with a webhook: in "              \
                "~/.local/state/logship)"                                                          \
    }

/* Returns E_INVALID if the options contradict each other, --since and --until (`has_period`), or --output. */
int incident_watch_check_options(const struct incident_watch_options *o, bool has_period,
                                 const char *output, struct error *err);
/* Repeats the query `target` until SIGINT or SIGTERM. `ns` is its namespace, or NULL for all. Returns an error only if
 * the watch cannot start or stdout is closed. */
MUST_CHECK int incident_watch_run(struct past_cli *p, const char *ns, const char *target,
                                  const struct incident_watch_options *o, struct error *err);
