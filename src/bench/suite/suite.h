/* Selects workloads from files, and runs them on one or more clusters for several rounds. */
#pragma once

#include "bench/run/run.h"

struct suite_selection {
    /* Workload files or their directories. If there are none, the workloads that ship with Logship are used. */
    struct option_list files;
    struct option_list names; /* Patterns, of which a workload must match one. */
    const char *labels;
    /* The filter that applies if there are no names and labels, unless it would exclude a whole file. */
    const char *default_labels;
    struct option_list params; /* Each has the form NAME=VALUE. */
    const char *topic;
};

enum { SUITE_SIDES_MAX = 3, TABLE_KUBERNETES_SIDE = 1 };

struct suite_entry {
    const struct workload *workload;
    struct loaded_workload loaded;
    /* Why the workload cannot run, or why it has failed on the side `failed_side`. */
    struct error err;
    const char *failed_side;
    struct record_list notes;
    /* For each side, an array of measurements for each finished round. */
    struct record_list rounds[SUITE_SIDES_MAX];
};

struct suite {
    struct arena *arena;
    struct suite_entry *entries;
    size_t count;
    struct cluster_choice sides[SUITE_SIDES_MAX];
    size_t side_count;
    unsigned rounds;
    bool is_table;  /* The results form one table that compares the sides with Kubernetes. */
    bool is_strict; /* A workload does not run unless all its settings can be applied. */
    const char
        *save_dir; /* The directory in which a table is saved after each workload, or NULL. */
    struct run_options options;
};

/* Reads the files and loads the selected workloads. A workload that cannot be loaded gets an entry with an error. */
int suite_select(struct suite *s, const struct suite_selection *selection, struct error *err);
/* Prints the workloads without running them. */
void suite_list(struct suite *s, bool json);
/* Runs all workloads and prints their results. Returns whether all have succeeded. */
bool suite_run(struct suite *s, bool json);
void suite_free(struct suite *s);

/* Stores the `which`-th measurement of each round of a side in `out`, and returns the number of rounds that have it. */
size_t suite_measurements(const struct suite_entry *e, size_t side, uint32_t which, struct mp *out);
/* Returns "ok", "misses threshold", "unsupported", "failed" or "not run". Only the first side must meet a threshold. */
const char *suite_verdict(const struct suite_entry *e);
