/* Records benchmark runs, shows their progress, and writes the HTML file of `--report FILE`.
 *
 *     bench_report_open(path, command, &report, &err);             // once, before any run
 *     struct bench_recorder *r = bench_recorder_start(report, "SchedulingBasic/500Nodes", NULL, pods);
 *     bench_recorder_created(r);                                   // for each pod
 *     bench_recorder_bound(r, waited_s);                           // for each pod
 *     bench_recorder_finish(r, RECORD(FIELD_ROUNDED("Pods bound per second", per_s)));
 *     bench_report_close(report, &err);                            // writes the file
 *
 * `report` is NULL without --report, and a recorder then only shows progress. Runs with the same name share a section
 * of the report, in which each side has its own color. Memory use and file size do not depend on the number of pods. */
#pragma once

#include "base/error.h"
#include "proto/record/record.h"

struct bench_report;

/* Checks that `path` can be written, without changing an existing file. The report shows the command line.
 * If `path` is NULL, *out is NULL. */
int bench_report_open(const char *path, const char *command, struct bench_report **out,
                      struct error *err);
/* Adds a run in the format that report_page.h describes. Most callers use a recorder instead. */
void bench_report_add(struct bench_report *report, const char *name, const char *side,
                      struct record_field figures, const struct record_list *series);
/* Shows a map that says how to repeat the runs. */
void bench_report_describe(struct bench_report *report, struct mp setup);
/* Writes the file if there is at least one run, and frees the report. */
int bench_report_close(struct bench_report *report, struct error *err);

struct bench_recorder;

/* Starts a run's clock and its progress output on stderr. `side` names the cluster, such as "Kubernetes", and is NULL
 * if nothing is compared. `pods` is the expected number of pods, or 0 if it is unknown. */
struct bench_recorder *bench_recorder_start(struct bench_report *report, const char *name,
                                            const char *side, uint64_t pods);
/* These two record that a pod was created or bound just now. `waited_s` is the time since its creation. */
void bench_recorder_created(struct bench_recorder *r);
void bench_recorder_bound(struct bench_recorder *r, double waited_s);
/* Adds the series of throughput and latency so far, for a caller that adds the run itself. */
void bench_recorder_add_series(struct bench_recorder *r, struct record_list *series);
/* Ends the progress output, adds the run to the report, and frees the recorder. `figures` is a RECORD whose fields
 * become the rows of the summary table. Pass FIELD_NONE to leave a failed run out of the report. */
void bench_recorder_finish(struct bench_recorder *r, struct record_field figures);
