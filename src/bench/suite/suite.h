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

enum { TABLE_KUBERNETES_SIDE = 1 };

struct suite_entry {
    const struct workload *workload;
    struct loaded_workload loaded;
    /* Why the workload cannot run, or why it has failed on the side `failed_side`. */
    struct error err;
    const char *failed_side;
    /* In a comparison of schedulers, one side's failure or wrong placement does not stop the others. */
    struct error side_errors[BENCH_SIDES_MAX];
    bool places_wrongly[BENCH_SIDES_MAX];
    bool ignores_thresholds; /* They were chosen for one scheduler, so a comparison has none. */
    struct record_list notes;
    /* For each side, an array of measurements for each finished round. */
    struct record_list rounds[BENCH_SIDES_MAX];
};

struct suite {
    struct arena *arena;
    struct suite_entry *entries;
    size_t count;
    struct cluster_choice sides[BENCH_SIDES_MAX];
    size_t side_count;
    unsigned rounds;
    bool is_table;        /* The results form one table that compares the sides with Kubernetes. */
    bool is_strict;       /* A workload does not run unless all its settings can be applied. */
    const char *save_dir; /* The value of --save, or NULL. */
    struct record_list pod_rows; /* The rows of pods.csv. */
    struct run_options options;
    struct buf setup; /* A map that says how to repeat a comparison of schedulers. */
};

static inline bool suite_compares_schedulers(const struct suite *s)
{
    return s->side_count && s->sides->scheduler.text;
}
void suite_describe(struct suite *s, const char *command);

/* Reads the files and loads the selected workloads. A workload that cannot be loaded gets an entry with an error. */
int suite_select(struct suite *s, const struct suite_selection *selection, struct error *err);
/* Prints the workloads without running them. */
void suite_list(struct suite *s, bool json);
/* Runs all workloads and prints their results. Returns whether all have succeeded. */
bool suite_run(struct suite *s, bool json);
/* Writes the files of a comparison of schedulers. A table is saved while it runs. */
MUST_CHECK int suite_save(struct suite *s, struct error *err);
void suite_free(struct suite *s);

/* Stores the `which`-th measurement of each round of a side in `out`, and returns the number of rounds that have it. */
size_t suite_measurements(const struct suite_entry *e, size_t side, uint32_t which, struct mp *out);
/* Returns "ok", "wrong placements" or "failed" for one scheduler. */
const char *suite_side_verdict(const struct suite_entry *e, size_t side);
/* Returns "ok", "misses threshold", "unsupported", "failed" or "not run". Only the first side must meet a threshold. */
const char *suite_verdict(const struct suite_entry *e);
