/* Exports the scheduler's metrics under the names that Kubernetes dashboards expect. */
#include "actors/scheduler/scheduler_internal.h"

#include "base/metric_text.h"

#include <inttypes.h>

static size_t length(const struct list *l)
{
    size_t n = 0;
    list_each(it, l) n++;
    return n;
}

static void put_pending(const struct scheduler *s, struct buf *out)
{
    static const char name[] = "scheduler_pending_pods";
    size_t blocked = 0, later = s->queue.later.count, claiming = length(&s->queue.claiming);
    list_each(it, &s->queue.blocked)
    {
        blocked += container_of(it, struct pod_group, link)->pods.count;
    }
    size_t active = s->queue.by_uid.count - blocked - later - claiming;
    metric_begin(out, name, "gauge",
                 "Pods without a node: those that fit nowhere (unschedulable), wait for another "
                 "attempt (backoff) or for their volumes (claiming), and the others (active).");
    buf_printf(out, "%s{queue=\"active\"} %zu\n", name, active);
    buf_printf(out, "%s{queue=\"backoff\"} %zu\n", name, later);
    buf_printf(out, "%s{queue=\"claiming\"} %zu\n", name, claiming);
    buf_printf(out, "%s{queue=\"unschedulable\"} %zu\n", name, blocked);
}

void scheduler_put_metrics(const struct scheduler *s, struct buf *out)
{
    static const char name[] = "scheduler_schedule_attempts_total",
                      times[] = "scheduler_pod_scheduling_duration_seconds";
    const struct {
        const char *result;
        uint64_t count;
    } attempts[] = {{.result = "scheduled", .count = s->counts.bound},
                    {.result = "unschedulable", .count = s->counts.unschedulable},
                    {.result = "error", .count = s->counts.refused}};
    put_pending(s, out);
    metric_begin(out, name, "counter",
                 "Attempts to give a pod a node; one that fails counts for all pods like it.");
    for (size_t i = 0; i < COUNT_OF(attempts); i++)
        buf_printf(out, "%s{profile=\"default-scheduler\",result=\"%s\"} %" PRIu64 "\n", name,
                   attempts[i].result, attempts[i].count);
    metric_begin(out, times, "histogram", "From the arrival of a pod until it has a node.");
    metric_put_histogram(out, times, "", &s->counts.times);
}
