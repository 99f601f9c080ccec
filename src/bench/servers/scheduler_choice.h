/* The value of --scheduler, which names the scheduler of a new Logship cluster. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "bench/servers/kubernetes.h"
#include "proto/record/record.h"

enum scheduler_type { SCHEDULER_BUILT_IN, SCHEDULER_KUBERNETES, SCHEDULER_COMMAND };

/* All strings live until the process exits. */
struct scheduler_choice {
    const char *text; /* The value as it was given, or NULL if the option was not. */
    enum scheduler_type type;
    const char *title;
    const char *strategy; /* The built-in scheduler's scoring strategy, or NULL. */
    const char *program;  /* The name or path of kube-scheduler. */
    const char *config;   /* Its KubeSchedulerConfiguration, as JSON. */
    const char *file;     /* The file that this came from, or NULL. */
    const char *name;     /* The schedulerName that pods need, or NULL for the default. */
    unsigned long long seed;
    const char *log_prefix; /* If this is set, the output goes to the files PREFIX-ROUND.log. */
};

/* Reads the value, and the configuration file that it names. `gpu_weight` applies to a strategy of kube-scheduler. */
MUST_CHECK int scheduler_choice_parse(const char *text, unsigned gpu_weight,
                                      struct scheduler_choice *out, struct error *err);
/* Appends a msgpack map with what it takes to run the same scheduler again. `logship` is the cluster's program. */
void scheduler_choice_describe(const struct scheduler_choice *s, const char *logship,
                               struct buf *out);

/* Adds a map with the file's name and SHA-256 to the list. The hash is missing if the file cannot be read again. */
void bench_add_file_hash(struct record_list *files, const char *path);
