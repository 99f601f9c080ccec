#include "master/process/stall_counts.h"

#include "base/metric_text.h"

static struct stall_series *stall_series_find(struct stall_counts *c, const char *thread,
                                              struct activity a)
{
    for (struct stall_series *s = c->series; s < c->series + c->count; s++)
        if (strcmp(s->thread, thread) == 0 && strcmp(s->culprit.type, a.type) == 0 &&
            strcmp(s->culprit.name, a.name) == 0)
            return s;
    return NULL;
}

void stall_counts_add(struct stall_counts *c, const char *thread, const struct loop_turn *turn)
{
    struct activity culprit = turn->culprit;
    if (c->count >= STALL_SERIES_MAX && !stall_series_find(c, thread, culprit))
        culprit = (struct activity){"other", "other"};
    struct stall_series *s = stall_series_find(c, thread, culprit);
    if (!s) {
        s = &c->series[c->count++];
        *s = (struct stall_series){.thread = thread, .culprit = culprit};
    }
    s->count++;
    s->us += turn->us;
    s->cpu_us += turn->cpu_us;
}

static void stall_series_put(const struct stall_series *s, const char *metric,
                             const char *more_labels, double value, struct buf *out)
{
    buf_printf(out, "%s{thread=\"%s\",activity=\"%s\",name=\"%s\"%s} %.15g\n", metric, s->thread,
               s->culprit.type, s->culprit.name, more_labels, value);
}

void stall_counts_put(const struct stall_counts *c, struct buf *out)
{
    static const char stalls[] = "logship_event_loop_stalls_total",
                      seconds[] = "logship_event_loop_stall_seconds_total";
    metric_begin(out, stalls, "counter",
                 "Event loop iterations that took at least 100 ms, by cause.");
    for (const struct stall_series *s = c->series; s < c->series + c->count; s++)
        stall_series_put(s, stalls, "", (double)s->count, out);
    metric_begin(out, seconds, "counter",
                 "The time that stalled event loop iterations spent computing and waiting.");
    for (const struct stall_series *s = c->series; s < c->series + c->count; s++) {
        stall_series_put(s, seconds, ",state=\"cpu\"", (double)s->cpu_us / 1e6, out);
        stall_series_put(s, seconds, ",state=\"waiting\"", (double)(s->us - s->cpu_us) / 1e6, out);
    }
}
