#include "api/server/probe_metrics.h"

#include "base/metric_text.h"

#include <inttypes.h>

const char *const probe_check_names[PROBE_CHECKS] = {
    [CHECK_PING] = "ping",
    [CHECK_ETCD] = "etcd",
    [CHECK_MASTERS_AGREE] = "masters-agree",
    [CHECK_BOOTSTRAP] = "poststarthook/bootstrap-controller",
    [CHECK_SHUTDOWN] = "shutdown",
};

static const char *const probe_paths[PROBE_TYPES] = {"/healthz", "/livez", "/readyz"};

void probe_metrics_add(struct probe_metrics *m, struct str path, enum probe_check check,
                       bool passed)
{
    for (unsigned type = 0; type < PROBE_TYPES; type++) {
        if (!str_starts(path, probe_paths[type])) continue;
        struct probe_results *results = &m->of[type][check];
        results->last_passed = passed;
        atomic_fetch_add(passed ? &results->successes : &results->errors, 1);
    }
}

static void put_last(struct probe_results *results, const char *name, const char *type,
                     struct buf *out)
{
    buf_printf(out, "kubernetes_healthcheck{name=\"%s\",type=\"%s\"} %d\n", name, type,
               atomic_load(&results->last_passed));
}

static void put_totals(struct probe_results *results, const char *name, const char *type,
                       struct buf *out)
{
    const uint64_t counts[] = {results->errors, results->successes};
    for (unsigned passed = 0; passed < 2; passed++)
        if (counts[passed])
            buf_printf(out,
                       "kubernetes_healthchecks_total{name=\"%s\",status=\"%s\",type=\"%s\"} "
                       "%" PRIu64 "\n",
                       name, passed ? "success" : "error", type, counts[passed]);
}

static void put_each(struct probe_metrics *m,
                     void (*put)(struct probe_results *, const char *, const char *, struct buf *),
                     struct buf *out)
{
    for (unsigned type = 0; type < PROBE_TYPES; type++)
        for (unsigned check = 0; check < PROBE_CHECKS; check++) {
            struct probe_results *results = &m->of[type][check];
            if (results->successes || results->errors)
                put(results, probe_check_names[check], probe_paths[type] + 1, out);
        }
}

void probe_metrics_put(struct probe_metrics *m, struct buf *out)
{
    metric_begin(out, "kubernetes_healthcheck", "gauge",
                 "1 if the check passed when it was last probed, and 0 if it failed.");
    put_each(m, put_last, out);
    metric_begin(out, "kubernetes_healthchecks_total", "counter",
                 "The results of all probes, by check.");
    put_each(m, put_totals, out);
}
