/* The code that all subcommands of `logship past` share: common options, the connection to the cluster, requests, and
 * the parsing of object names. */
#pragma once

#include "client/session.h"

struct time_zone;

/* The User-Agent of the subcommands, and therefore the field manager of their writes. */
#define PAST_AGENT "kubectl-past"

/* The state that every subcommand has: the common options and, after past_cli_open, the connection to the cluster. */
struct past_cli {
    const char *verb; /* The command's name, such as "past changes". */
    struct access_options access;
    const char *ns, *output;
    bool all, utc;
    const char *clusters; /* The value of --clusters, or NULL. */
    unsigned connect_timeout_s;
    const char
        *site; /* The name of the cluster that this process queries for --clusters, or NULL. */

    struct session *session;
    struct time_zone *zone; /* The user's time zone, or NULL for UTC. */
    int64_t now_ms;
    bool json, yaml, wide;
    /* Whether past_cli_ask hides the server's warnings about deprecated types. */
    bool quiet;
    bool lacks_type; /* Whether past_cli_resolve has failed because the cluster has no such type. */
    /* The `continue` token at which past_cli_list starts, or NULL to start at the beginning. */
    const char *resume;
};

#define PAST_OPTIONS(p)                                                                            \
    {.name = "namespace",                                                                          \
     OPTION_IN((p).ns),                                                                            \
     .help = "NS  namespace to use (default: the context's namespace)"},                           \
        {.name = "n", OPTION_IN((p).ns), .help = "NS  same as --namespace"},                       \
        {.name = "all-namespaces", OPTION_IN((p).all), .help = "include all namespaces"},          \
        {.name = "A", OPTION_IN((p).all), .help = "same as --all-namespaces"},                     \
        {.name = "output",                                                                         \
         OPTION_IN((p).output),                                                                    \
         .help = "FORMAT  output format: json, yaml, or wide (do not truncate long values)"},      \
        {.name = "o", OPTION_IN((p).output), .help = "FORMAT  same as --output"},                  \
        {.name = "utc",                                                                            \
         OPTION_IN((p).utc),                                                                       \
         .help = "show times in UTC instead of the local time zone"},                              \
        ACCESS_OPTIONS((p).access)

/* Rewrites --dry-run=client and --dry-run=server, which people know from kubectl, to --dry-run. Call it before parsing
 * the options. */
void past_cli_accept_dry_run(int argc, char **argv);
/* Checks the output format, and reads the clock and the time zone, unless that has been done. */
MUST_CHECK int past_cli_prepare(struct past_cli *p, struct error *err);
/* Calls past_cli_prepare and opens the session with the cluster, unless it is open. Returns an error if the options are
 * invalid or the cluster cannot be found. */
MUST_CHECK int past_cli_open(struct past_cli *p, struct error *err);
void past_cli_close(struct past_cli *p);
struct past_target;
/* Returns the namespace for a query about `t`, which may be NULL for all types. Returns NULL with --all-namespaces, and
 * for cluster-scoped types. */
const char *past_cli_namespace(const struct past_cli *p, const struct past_target *t);

/* Appends a query parameter to the request path in `target`. Does nothing if `value` is NULL. */
void past_cli_param(struct buf *target, const char *name, const char *value);
/* Appends a query parameter for a point in time that the user entered, converted to a revision or to UTC. Does nothing
 * if `moment` is NULL. */
MUST_CHECK int past_cli_moment_param(const struct past_cli *p, struct buf *target, const char *name,
                                     const char *moment, struct error *err);

/* Sends a GET request, usually to a path under /logship/past or /logship/at. Any status other than 200 becomes an error
 * that names the cause and the remedy. */
MUST_CHECK int past_cli_ask(struct past_cli *p, const char *target, struct session_answer *out,
                            struct error *err);
/* Prints the document and returns true if the user asked for JSON or YAML. Returns false if the caller must show it as
 * text. */
bool past_cli_print_document(const struct past_cli *p, struct str packed);

/* The objects that a command applies to: one object (TYPE/NAME or TYPE NAME), all objects of a type (TYPE), or
 * everything (no argument). */
struct past_target {
    char *type, *name; /* The type and name as the user typed them, or NULL if omitted. */
    /* The full resource name, such as "deployments.apps". It is set by past_cli_resolve. */
    char *key;
    bool cluster_wide; /* Whether the type is cluster-scoped. */
};
MUST_CHECK int past_target_parse(char *const *words, int count, struct past_target *out,
                                 struct error *err);
void past_target_free(struct past_target *t);
/* Resolves the target's type, and queries the cluster if it is not built in. Returns E_INVALID if there is no such
 * type. */
MUST_CHECK int past_cli_resolve(struct past_cli *p, struct past_target *t, struct error *err);
/* Appends the query parameters that identify the target: resource, name and namespace. */
void past_cli_target_params(const struct past_cli *p, const struct past_target *t,
                            struct buf *target);
