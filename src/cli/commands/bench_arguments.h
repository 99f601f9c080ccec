/* The options that all benchmarks share. */
#pragma once

#include "bench/report/bench_report.h"
#include "bench/servers/test_cluster.h"
#include "cli/command/command.h"

enum bench_use {
    BENCH_USES_DIR = 1,
    BENCH_USES_KUBECONFIG = 2,
    BENCH_USES_REPORT = 4,
    BENCH_USES_ALL = 7
};

struct bench_arguments {
    struct cluster_choice sides[2]; /* The second one is that of --against. */
    const char *against, *report_path, *command_line;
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

/* Writes the report, and returns the command's result. `rc` is the benchmark's exit status or error. */
int bench_finish(const struct invocation *c, struct bench_report *report, int rc,
                 struct error *err);
