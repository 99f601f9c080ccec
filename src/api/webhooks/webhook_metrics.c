#include "api/webhooks/webhook_metrics.h"

#include "base/list.h"
#include "base/map.h"
#include "base/mem.h"
#include "base/metric_text.h"

#include <pthread.h>

/* The limit on series per metric. Webhook names accumulate over years, so the least recently used one goes. */
enum { SERIES_MAX = 2000 };

#define PREFIX "apiserver_admission_webhook_"

static const struct {
    const char *name, *type, *help;
} metrics[] = {
    {.name = PREFIX "admission_duration_seconds",
     .type = "histogram",
     .help = "Duration of admission webhook calls."},
    {.name = PREFIX "request_total", .type = "counter", .help = "Admission webhook calls."},
    {.name = PREFIX "rejection_count",
     .type = "counter",
     .help = "Requests that were rejected by a webhook, or because calling it failed."},
    {.name = PREFIX "fail_open_count",
     .type = "counter",
     .help = "Failed webhook calls that were ignored."},
};
enum { DURATION, REQUESTS, REJECTIONS, FAIL_OPEN, METRICS };

struct series {
    struct list link;
    char *labels;
    uint64_t count;
    struct histogram times; /* Only the DURATION metric uses this. */
};

struct webhook_metrics {
    pthread_mutex_t lock;
    struct map series[METRICS];  /* The series of each metric, keyed by their labels. */
    struct list recent[METRICS]; /* The same series, least recently used first. */
};

struct webhook_metrics *webhook_metrics_new(void)
{
    struct webhook_metrics *m = mem_new(struct webhook_metrics);
    pthread_mutex_init(&m->lock, NULL);
    for (int k = 0; k < METRICS; k++) list_init(&m->recent[k]);
    return m;
}

void webhook_metrics_free(struct webhook_metrics *m)
{
    if (!m) return;
    for (int k = 0; k < METRICS; k++) {
        struct series *s;
        for (size_t i = 0; (s = map_next(&m->series[k], &i));) {
            mem_free(s->labels);
            mem_free(s);
        }
        map_free(&m->series[k]);
    }
    pthread_mutex_destroy(&m->lock);
    mem_free(m);
}

static void count(struct webhook_metrics *m, int metric, const struct buf *labels, uint64_t us)
{
    struct map *all = &m->series[metric];
    struct series *s = map_get(all, labels->data, labels->len);
    if (!s && all->count >= SERIES_MAX) {
        struct series *oldest = container_of(list_shift(&m->recent[metric]), struct series, link);
        map_del(all, oldest->labels, strlen(oldest->labels));
        mem_free(oldest->labels);
        mem_free(oldest);
    }
    if (s) {
        list_remove(&s->link);
    } else {
        s = mem_new(struct series);
        s->labels = mem_strndup(labels->data, labels->len);
        s->times.scale = &histogram_requests;
        map_put(all, s->labels, labels->len, s);
    }
    list_push(&m->recent[metric], &s->link);
    s->count++;
    if (metric == DURATION) histogram_add(&s->times, us);
}

void webhook_metrics_count(struct webhook_metrics *m, const struct webhook_outcome *o)
{
    buf_auto struct buf common = BUF_INIT, more = BUF_INIT;
    bool rejected = o->code >= 400, open = o->failed && !rejected;
    pthread_mutex_lock(&m->lock);
    buf_printf(&common, "name=\"%.*s\",type=\"%s\"", STR_ARGS(o->name), o->type);
    if (open) count(m, FAIL_OPEN, &common, 0);
    buf_printf(&common, ",operation=\"%s\"", o->operation);
    if (rejected) {
        buf_printf(&more, "%s,error_type=\"%s\",rejection_code=\"%d\"", common.data,
                   o->failed ? "calling_webhook_error" : "no_error", o->failed ? 0 : o->code);
        count(m, REJECTIONS, &more, 0);
    }
    buf_printf(&common, ",rejected=\"%s\"", rejected ? "true" : "false");
    count(m, DURATION, &common, o->us);
    buf_printf(&common, ",code=\"%d\"", o->code);
    count(m, REQUESTS, &common, 0);
    pthread_mutex_unlock(&m->lock);
}

void webhook_metrics_put(struct webhook_metrics *m, struct buf *out)
{
    pthread_mutex_lock(&m->lock);
    for (int k = 0; k < METRICS; k++) {
        struct series *s;
        if (m->series[k].count)
            metric_begin(out, metrics[k].name, metrics[k].type, metrics[k].help);
        for (size_t i = 0; (s = map_next(&m->series[k], &i));)
            if (k == DURATION)
                metric_put_histogram(out, metrics[k].name, s->labels, &s->times);
            else
                buf_printf(out, "%s{%s} %llu\n", metrics[k].name, s->labels,
                           (unsigned long long)s->count);
    }
    pthread_mutex_unlock(&m->lock);
}
