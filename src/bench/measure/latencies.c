#include "bench/measure/latencies.h"

#include <stdlib.h>

static int by_value(const void *a, const void *b)
{
    double x = *(const double *)a, y = *(const double *)b;
    return x < y ? -1 : x > y;
}

void bench_sort(double *values, size_t n)
{
    qsort(values, n, sizeof *values, by_value);
}

struct bench_times bench_times_of(double *ms, size_t n)
{
    if (!n) return (struct bench_times){0};
    bench_sort(ms, n);
    return (struct bench_times){ms[n / 2], ms[n * 99 / 100], ms[n - 1]};
}
