/* What all verbs of `logship past` share: options, the cluster, requests, and how users name objects. */
#ifndef LOGSHIP_CLI_PAST_ASK_PAST_CLI_H
#define LOGSHIP_CLI_PAST_ASK_PAST_CLI_H

#include "cli/access/session.h"

struct time_zone;

/* What all verbs have: their common options, and after past_cli_open the cluster. */
struct past_cli {
    const char *verb; /* "past changes" */
    struct access_options access;
    const char *ns, *output;
    bool all, utc;

    struct session *session;
    struct time_zone *zone; /* the user's */
    int64_t now_ms;
    bool json, yaml, wide;
    const char *resume; /* the `continue` with which a list begins, or NULL */
};

#define PAST_OPTIONS(p)                                                                            \
    {.name = "namespace",                                                                          \
     OPTION_IN((p).ns),                                                                            \
     .help = "NS  namespace (default: that of the context)"},                                      \
        {.name = "n", OPTION_IN((p).ns), .help = "NS  the same as --namespace"},                   \
        {.name = "all-namespaces", OPTION_IN((p).all), .help = "in all namespaces"},               \
        {.name = "A", OPTION_IN((p).all), .help = "the same as --all-namespaces"},                 \
        {.name = "output",                                                                         \
         OPTION_IN((p).output),                                                                    \
         .help = "FORMAT  json, yaml, or wide for texts in full length"},                          \
        {.name = "o", OPTION_IN((p).output), .help = "FORMAT  the same as --output"},              \
        {.name = "utc",                                                                            \
         OPTION_IN((p).utc),                                                                       \
         .help = "show times in UTC, not in this machine's zone"},                                 \
        ACCESS_OPTIONS((p).access)

/* Before the options are parsed: people type --dry-run=client and --dry-run=server, as for kubectl. */
void past_cli_accept_dry_run(int argc, char **argv);
/* 0, or E_*: the options do not fit, or the cluster cannot be found. */
int past_cli_open(struct past_cli *p, struct error *err);
void past_cli_close(struct past_cli *p);
/* For a question about this (NULL: anything): NULL with --all-namespaces, and for types without
 * namespaces. */
struct past_target;
const char *past_cli_namespace(const struct past_cli *p, const struct past_target *t);

/* A request's path with its query. Parameters with the value NULL are left out. */
void past_cli_param(struct buf *target, const char *name, const char *value);
int past_cli_moment_param(const struct past_cli *p, struct buf *target, const char *name,
                          const char *moment, struct error *err);

/* GET below /logship/past or /logship/at. Any answer but 200 is an error that names cause and cure. */
int past_cli_ask(struct past_cli *p, const char *target, struct session_answer *out,
                 struct error *err);
/* Prints the document if the user wants JSON or YAML; false: it is to be shown as text. */
bool past_cli_print_document(const struct past_cli *p, struct str packed);

/* One object, or all of a type, or everything: TYPE/NAME, TYPE NAME, TYPE, or nothing. */
struct past_target {
    char *type, *name; /* as typed, or NULL */
    char *key;         /* of the type, after past_cli_resolve: "deployments.apps" */
    bool cluster_wide; /* the type has no namespaces */
};
int past_target_parse(char *const *words, int count, struct past_target *out, struct error *err);
void past_target_free(struct past_target *t);
/* Finds the type; custom ones in the cluster. E_INVALID: there is none. */
int past_cli_resolve(struct past_cli *p, struct past_target *t, struct error *err);
/* Parameters of a question: resource, name and namespace. */
void past_cli_target_params(const struct past_cli *p, const struct past_target *t,
                            struct buf *target);

/* A whole verb of the form `VERB TYPE/NAME [--as-of TIME]`; returns the exit status. as_of is NULL for now. */
typedef int past_object_fn(struct past_cli *p, struct past_target *t, const char *as_of,
                           struct error *err);
int past_cli_object_verb(const char *verb, const char *about, past_object_fn *run, int argc,
                         char **argv);

#endif
