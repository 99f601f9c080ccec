/* Lets simulated nodes and pods fail while `logship bench schedule` runs, and sees to it that lost pods are made
 * again. */
#ifndef LOGSHIP_CLI_BENCH_BENCH_DISRUPTION_H
#define LOGSHIP_CLI_BENCH_BENCH_DISRUPTION_H

#include "cli/bench/bench.h"
#include "cli/bench/bench_pods.h"

struct uv_loop_s;

struct disruption;
/* changed: called when disruption_is_over may have become true, and after errors, which go to *err. All that is
 * given must outlive it. */
struct disruption *disruption_new(const struct bench_request *b, const struct bench_target *t,
                                  const struct pod_templates *templates, struct uv_loop_s *loop,
                                  void (*changed)(void *ctx), void *ctx, struct error *err);
/* The first nodes are lost now. */
void disruption_begin(struct disruption *d);
void disruption_line(struct disruption *d, struct str line); /* of the watch of all pods */
/* All that was to fail has failed, nodes are back, and all pods have their places. */
bool disruption_is_over(const struct disruption *d);
void disruption_results(struct disruption *d, struct failure_results *out);

#endif
