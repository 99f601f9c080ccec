#include "node/host/counters.h"

#include "base/map.h"
#include "base/mem.h"
#include "base/metric_text.h"

#include <inttypes.h>
#include <pthread.h>

static const struct counter_family {
    const char *name, *help;
    const struct histogram_scale *scale; /* The buckets of a histogram, or NULL for a counter. */
} counter_families[NODE_COUNTERS] = {
    [COUNTER_API_REQUESTS] = {.name = "rest_client_requests_total",
                              .help = "Requests to the masters' API."},
    [COUNTER_API_REQUEST_US] = {.name = "rest_client_request_duration_seconds",
                                .help = "Duration of requests to the masters' API.",
                                .scale = &histogram_requests},
    [COUNTER_CERTIFICATE_ERRORS] =
        {.name = "kubelet_certificate_manager_client_expiration_renew_errors",
         .help = "Failed attempts to renew the node's certificate."},
    [COUNTER_CGROUP_US] = {.name = "kubelet_cgroup_manager_duration_seconds",
                           .help = "Duration of operations on the cgroups of pods.",
                           .scale = &histogram_requests},
    [COUNTER_CONTAINER_ERRORS] = {.name = "kubelet_started_containers_errors_total",
                                  .help = "Failed attempts to start a container."},
    [COUNTER_CONTAINERS_STARTED] = {.name = "kubelet_started_containers_total",
                                    .help = "Attempts to start a container."},
    [COUNTER_CONTAINERS_TERMINATED] = {.name = "kubelet_terminated_containers_total",
                                       .help = "Containers that have exited."},
    [COUNTER_DEVICE_ALLOCATE_US] = {.name = "kubelet_device_plugin_alloc_duration_seconds",
                                    .help = "Duration of Allocate calls to device plugins.",
                                    .scale = &histogram_requests},
    [COUNTER_DEVICE_REGISTRATIONS] = {.name = "kubelet_device_plugin_registration_total",
                                      .help = "Registrations of device plugins."},
    [COUNTER_DNS_FORWARD_FAILURES] = {.name = "logship_node_dns_forward_failures_total",
                                      .help =
                                          "Forwarded DNS queries that no name server answered."},
    [COUNTER_DNS_FORWARDED] = {.name = "logship_node_dns_forwarded_total",
                               .help = "DNS queries for names outside the cluster."},
    [COUNTER_DNS_QUERIES] = {.name = "logship_node_dns_queries_total", .help = "DNS queries."},
    [COUNTER_DNS_RESTARTS] =
        {.name = "logship_node_dns_restarts_total",
         .help = "Times that the DNS process ended, hung or could not be started."},
    [COUNTER_EVICTIONS] = {.name = "kubelet_evictions", .help = "Pods that the node has evicted."},
    [COUNTER_POD_ERRORS] = {.name = "kubelet_started_pods_errors_total",
                            .help = "Failed attempts to set up a pod's volumes and sandbox."},
    [COUNTER_POD_RESOURCES_ALLOCATABLE] =
        {.name = "kubelet_pod_resources_endpoint_requests_get_allocatable",
         .help = "Calls of GetAllocatableResources in the PodResources API."},
    [COUNTER_POD_RESOURCES_GET_ERRORS] = {.name = "kubelet_pod_resources_endpoint_errors_get",
                                          .help = "Failed calls of Get in the PodResources API."},
    [COUNTER_POD_RESOURCES_GETS] = {.name = "kubelet_pod_resources_endpoint_requests_get",
                                    .help = "Calls of Get in the PodResources API."},
    [COUNTER_POD_RESOURCES_LISTS] = {.name = "kubelet_pod_resources_endpoint_requests_list",
                                     .help = "Calls of List in the PodResources API."},
    [COUNTER_POD_RESOURCES_REQUESTS] = {.name = "kubelet_pod_resources_endpoint_requests_total",
                                        .help = "Calls of the PodResources API."},
    [COUNTER_PODS_STARTED] = {.name = "kubelet_started_pods_total",
                              .help = "Attempts to set up a pod's volumes and sandbox."},
    [COUNTER_STEP_MS] = {.name = "kubelet_pod_worker_duration_seconds",
                         .help = "Duration of one step of a pod, such as the start of a container.",
                         .scale = &histogram_waits},
    [COUNTER_VOLUME_MS] = {.name = "storage_operation_duration_seconds",
                           .help = "Duration of setting up one volume of a pod.",
                           .scale = &histogram_waits},
};

struct counter_series {
    char *labels;
    struct histogram values; /* A counter uses only the sum. */
};

static pthread_mutex_t counters_lock = PTHREAD_MUTEX_INITIALIZER;
/* These map the text of the labels to a struct counter_series. */
static struct map counter_maps[NODE_COUNTERS];

static void series_add(enum node_counter counter, uint64_t value, const char *labels)
{
    struct map *all = &counter_maps[counter];
    pthread_mutex_lock(&counters_lock);
    struct counter_series *s = map_get(all, labels, strlen(labels));
    if (!s && all->count >= COUNTER_SERIES_MAX) {
        labels = "overflow=\"true\"";
        s = map_get(all, labels, strlen(labels));
    }
    if (!s) {
        s = mem_new(struct counter_series);
        s->labels = mem_strdup(labels);
        s->values.scale = counter_families[counter].scale;
        map_put(all, s->labels, strlen(labels), s);
    }
    if (s->values.scale)
        histogram_add(&s->values, value);
    else
        s->values.sum += value;
    pthread_mutex_unlock(&counters_lock);
}

void counter_add(enum node_counter counter, uint64_t value, const char *labels, ...)
{
    buf_auto struct buf text = BUF_INIT;
    va_list args;
    va_start(args, labels);
    buf_vprintf(&text, labels, args);
    va_end(args);
    series_add(counter, value, str_not_null(text.data));
}

void counter_add_plain(enum node_counter counter, uint64_t value)
{
    series_add(counter, value, "");
}

static void series_put(const char *name, const struct counter_series *s, struct buf *out)
{
    uint64_t sum = s->values.sum;
    if (s->values.scale)
        metric_put_histogram(out, name, s->labels, &s->values);
    else if (s->labels[0])
        buf_printf(out, "%s{%s} %" PRIu64 "\n", name, s->labels, sum);
    else
        buf_printf(out, "%s %" PRIu64 "\n", name, sum);
}

void counters_put_metrics(struct buf *out)
{
    pthread_mutex_lock(&counters_lock);
    for (int counter = 0; counter < NODE_COUNTERS; counter++) {
        const struct counter_family *f = &counter_families[counter];
        const struct counter_series *s;
        metric_begin(out, f->name, f->scale ? "histogram" : "counter", f->help);
        for (size_t i = 0; (s = map_next(&counter_maps[counter], &i));) series_put(f->name, s, out);
    }
    pthread_mutex_unlock(&counters_lock);
}
