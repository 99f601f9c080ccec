/* Injects failures of simulated nodes and pods while `logship bench schedule` runs, and makes sure that lost pods are
 * recreated. */
#pragma once

#include "bench/builtin/builtin.h"
#include "bench/builtin/pod_templates.h"

struct uv_loop_s;

struct disruption;
/* `changed` is called whenever disruption_is_over may have become true, and after an error, which is stored in *err.
 * All arguments must outlive the disruption. */
struct disruption *disruption_new(const struct bench_request *b, const struct bench_target *t,
                                  const struct pod_templates *templates, struct uv_loop_s *loop,
                                  void (*changed)(void *ctx), void *ctx, struct error *err);
/* Starts the schedule of node failures. The first node is lost immediately. */
void disruption_begin(struct disruption *d);
/* Processes one line from the watch on the benchmark's pods. */
void disruption_line(struct disruption *d, struct str line);
/* Returns whether all planned failures have happened, all lost nodes are back, and all replacement pods are bound. */
bool disruption_is_over(const struct disruption *d);
void disruption_results(struct disruption *d, struct failure_results *out);
