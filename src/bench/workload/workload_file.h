/* Parses the workload files of Kubernetes' scheduler_perf benchmark. This code does no I/O.
 *
 * A file is a list of test cases. Each test case has a list of steps, and workloads that run these steps with different
 * parameters. A mistake in one workload does not affect the others, so the steps are read only when a workload is
 * planned (workload_plan.h). */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct workload {
    const char *name; /* The name in the form "TEST CASE/WORKLOAD". */
    const char *path; /* The file that defines the workload. */
    struct mp test_case, settings;
    struct mp labels; /* The labels of both the test case and the workload. */
    struct workload *next;
};

/* Parses a file into a list of its workloads, which lives in the arena. */
MUST_CHECK int workload_file_parse(struct arena *arena, const char *path, struct str text,
                                   struct workload **out, struct error *err);

/* Returns whether the workload passes a filter such as "performance,-short". It must have each label that has the
 * prefix "+" or no prefix, and none with the prefix "-". */
bool workload_has_labels(const struct workload *w, const char *filter);
/* Matches a name as `go test -bench` does: each slash-separated part of the pattern is a regular expression that must
 * occur in the corresponding part of the name. */
int workload_name_matches(const char *name, const char *pattern, bool *out, struct error *err);
