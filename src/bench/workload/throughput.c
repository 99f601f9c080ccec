#include "bench/workload/throughput.h"

#include "base/mem.h"
#include "bench/measure/latencies.h"

enum { BACKLOG_LEAST = 128 };

struct throughput_samples throughput_sample(const double *at_s, size_t count, double duration_s)
{
    size_t seconds = (size_t)duration_s, bound = 0, sampled = 0, sampled_at = 0;
    struct throughput_samples s = {.items = mem_alloc((seconds + 1) * sizeof *s.items)};
    for (size_t now = 1; now <= seconds; now++) {
        while (bound < count && at_s[bound] <= (double)now) bound++;
        if (bound == sampled) continue;
        for (size_t i = sampled_at; sampled && i < now; i++)
            s.items[s.count++] = (double)(bound - sampled) / (double)(now - sampled_at);
        sampled = bound;
        sampled_at = now;
    }
    bench_sort(s.items, s.count);
    return s;
}

double throughput_summary(struct throughput_samples samples, unsigned percentile)
{
    if (percentile) return samples.items[(samples.count * percentile + 99) / 100 - 1];
    double sum = 0;
    for (size_t i = 0; i < samples.count; i++) sum += samples.items[i];
    return sum / (double)samples.count;
}

bool throughput_has_time(uint64_t created, uint64_t done, double elapsed_s, double limit_s)
{
    if (elapsed_s >= limit_s) return false;
    return created < done + BACKLOG_LEAST || (double)created * elapsed_s < (double)done * limit_s;
}
