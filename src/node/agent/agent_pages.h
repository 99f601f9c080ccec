/* The node's server, with its access checks, and the metrics and usage figures that the agent reports. */
#pragma once

#include "node/agent/agent.h"
#include "node/pod/pod_worker.h"

/* Starts the node's server, and stores its port in a->info (agent_server.c). */
int agent_server_start(struct agent *a, struct error *err);
/* Appends PAGE_METRICS, PAGE_PROBES or PAGE_SLIS (agent_metrics.c). */
void agent_put_metrics(const struct agent *a, enum stats_page page, struct buf *text);
/* Implements `describe_process` of struct server_source (agent_process.c). */
void agent_describe_process(void *agent, struct process_host *out);
/* Appends PAGE_SETTINGS (agent_settings.c). */
void agent_put_settings(const struct agent *a, struct buf *json);
/* Appends the metrics of the pods' volumes and logs (agent_pod_stats.c). */
void agent_put_storage(const struct agent *a, struct buf *text);
/* Returns a report of the CPU and memory usage since the previous call (agent_usage.c). The first report is empty. The
 * result is valid until the next call. */
struct str agent_usage(struct agent *a);
/* Returns the index by which usage reports identify this container of the pod worker. */
uint32_t agent_usage_index(const struct pod_worker *w, unsigned container);
/* Makes a page about resource usage on a worker thread, and then calls `then` on the loop thread (agent_stats.c). */
void agent_make_usage_page(struct agent *a, enum stats_page page, page_then *then, void *arg);
/* Asks the masters whether a client of the node's server is allowed to make a request, and later calls `then` on the
 * loop thread (agent_access.c). This implements `review` of struct server_source. */
void agent_review(struct agent *a, const struct access_question *question, access_then *then,
                  void *arg);
