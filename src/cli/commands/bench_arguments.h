/* The options that all benchmarks share. */
#pragma once

#include "bench/report/bench_report.h"
#include "bench/servers/test_cluster.h"
#include "cli/command/command.h"

enum bench_use {
    BENCH_USES_DIR = 1,
    BENCH_USES_KUBECONFIG = 2,
    BENCH_USES_REPORT = 4,
    BENCH_USES_ALL = 7, /* The three above. */
    BENCH_USES_SCHEDULERS = 8,
};

struct bench_arguments {
    /* There is a side for each --scheduler. Without that option, the second one is that of --against. */
    struct cluster_choice sides[BENCH_SIDES_MAX];
    struct option_list schedulers;
    const char *scheduler_name;
    unsigned long long seed;
    unsigned gpu_weight; /* The caller may let an option change it from 1. */
    const char *against, *report_path, *save_dir, *command_line;
};

/* Works like cli_parse, and also chooses the sides. `uses` has the bits of enum bench_use. */
MUST_CHECK int bench_arguments_parse(struct invocation *c, const char *about,
                                     struct option_rows own, unsigned uses,
                                     struct bench_arguments *a);

struct bench_rule {
    bool is_broken;
    const char *text;
};
/* Returns the first broken rule as an error. */
int bench_check_rules(const struct bench_rule *rules, size_t count, struct error *err);

/* Creates the directory of --save, and opens the report of --report, or else the one in that directory. */
MUST_CHECK int bench_open_outputs(const struct bench_arguments *a, struct bench_report **out,
                                  struct error *err);
/* Writes the report, and returns the command's result. `rc` is the benchmark's exit status or error. */
int bench_finish(const struct invocation *c, struct bench_report *report, int rc,
                 struct error *err);
