#include "node/pod/eviction.h"

#include "base/mem.h"
#include "proto/scalar/quantity.h"

#include <string.h>

static const struct {
    const char *name, *resource;
    enum pressure pressure;
} signals[SIGNALS] = {
    [SIGNAL_MEMORY] = {.name = "memory.available",
                       .resource = "memory",
                       .pressure = PRESSURE_MEMORY},
    [SIGNAL_DISK] = {.name = "nodefs.available",
                     .resource = "ephemeral-storage",
                     .pressure = PRESSURE_DISK},
    [SIGNAL_INODES] = {.name = "nodefs.inodesFree",
                       .resource = "inodes",
                       .pressure = PRESSURE_DISK},
    [SIGNAL_IMAGE_DISK] = {.name = "imagefs.available",
                           .resource = "ephemeral-storage",
                           .pressure = PRESSURE_DISK},
    [SIGNAL_PROCESSES] = {.name = "pid.available",
                          .resource = "pids",
                          .pressure = PRESSURE_PROCESSES},
};

const char *eviction_resource(enum eviction_signal signal)
{
    return signals[signal].resource;
}

static int limit_parse(struct str text, struct eviction_limits *out, struct error *err)
{
    struct str value = text, name;
    str_split(&value, '<', &name);
    for (int i = 0; value.p && i < SIGNALS; i++) {
        int64_t number;
        if (!str_is(name, signals[i].name)) continue;
        bool percent = value.n > 1 && value.p[value.n - 1] == '%';
        if (percent) value.n--;
        if (percent ? !str_to_i64(value, &number) || number < 0 || number > 100
                    : !quantity_value(value, &number) || number < 0)
            break;
        out->below[i].amount = percent ? 0 : number;
        out->below[i].percent = percent ? (unsigned)number : 0;
        return 0;
    }
    return error_set(err, E_INVALID,
                     "\"%.*s\" is not an eviction threshold; use a list such as "
                     "memory.available<100Mi,nodefs.available<10%%,nodefs.inodesFree<5%%,imagefs."
                     "available<15%%,pid.available<5%%",
                     STR_ARGS(text));
}

int eviction_limits_parse(const char *text, struct eviction_limits *out, struct error *err)
{
    struct str rest = str_of(text ? text
                                  : "memory.available<100Mi,nodefs.available<10%,"
                                    "nodefs.inodesFree<5%,imagefs.available<15%"),
               one;
    int rc = 0;
    *out = (struct eviction_limits){0};
    while (rc == 0 && rest.n && str_split(&rest, ',', &one)) rc = limit_parse(one, out, err);
    return rc;
}

const char *eviction_signal_name(enum eviction_signal signal)
{
    return signals[signal].name;
}

int64_t eviction_threshold(const struct eviction_limits *limits, enum eviction_signal signal,
                           int64_t capacity)
{
    int64_t amount = limits->below[signal].amount;
    return amount ? amount : capacity / 100 * limits->below[signal].percent;
}

static bool is_short(const struct eviction_limits *l, const struct machine_state *m, int signal)
{
    int64_t capacity = m->capacity[signal];
    return capacity > 0 &&
           m->available[signal] < eviction_threshold(l, (enum eviction_signal)signal, capacity);
}

enum eviction_signal pressures_update(struct pressures *p, const struct eviction_limits *limits,
                                      const struct machine_state *now, uint64_t now_ms)
{
    enum eviction_signal first = SIGNALS;
    for (int i = SIGNALS - 1; i >= 0; i--) {
        if (!is_short(limits, now, i)) continue;
        p->seen_ms[signals[i].pressure] = now_ms;
        first = (enum eviction_signal)i;
    }
    return first;
}

bool pressure_holds(const struct pressures *p, enum pressure which, uint64_t now_ms)
{
    return p->seen_ms[which] && now_ms - p->seen_ms[which] < PRESSURE_HOLD_MS;
}

static bool goes_before(const struct eviction_candidate *a, const struct eviction_candidate *b)
{
    int64_t excess_a = a->used - a->requested, excess_b = b->used - b->requested;
    if ((excess_a > 0) != (excess_b > 0)) return excess_a > 0;
    if (a->priority != b->priority) return a->priority < b->priority;
    return excess_a > excess_b;
}

int eviction_choose(const struct eviction_candidate *list, size_t count)
{
    int best = -1;
    for (size_t i = 0; i < count; i++) {
        if (list[i].priority >= POD_CRITICAL_PRIORITY) continue;
        if (best < 0 || goes_before(&list[i], &list[best])) best = (int)i;
    }
    return best;
}

char *eviction_message(enum eviction_signal signal, const struct eviction_candidate *pod)
{
    mem_auto char *usage =
        signal == SIGNAL_PROCESSES
            ? mem_printf("%lld processes and threads", (long long)pod->used)
            : mem_printf("%lldKi, its request is %lldKi", (long long)(pod->used >> 10),
                         (long long)(pod->requested >> 10));
    return mem_printf("The node was low on resource: %s. The pod was using %s. ",
                      signals[signal].resource, usage);
}
