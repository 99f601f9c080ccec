/* A running evaluation: its memory and its limits.
 *
 * Three things are counted, so that no expression can hold a thread for long, whatever a user writes:
 * the cost as Kubernetes counts it, the memory that values take, and the work, which is what cost
 * leaves out: comparing two lists costs little there, however large their items are. When one
 * passes its limit, the evaluation stops: `stopped` says why, and no operator forgives that. */
#ifndef LOGSHIP_KUBE_CEL_RUN_H
#define LOGSHIP_KUBE_CEL_RUN_H

#include "kube/cel/value.h"

#include <stdarg.h>

/* Work is counted in steps of up to 0.1 us: an item that is compared or hashed, 16 bytes of text. So an
 * evaluation ends within a second or two. */
enum { CEL_WORK_MAX = 10 * 1000 * 1000, CEL_MEMORY_MAX = 64 << 20 };

struct cel_container; /* container.c */

struct cel_run;

/* An object whose fields are computed when they are first used: the variables of a policy. */
struct cel_late {
    struct cel_value *fields; /* its items */
    /* Sets fields[i] to its value, or to an error. */
    void (*compute)(struct cel_run *run, struct cel_late *late, uint32_t i);
};

enum { CEL_PATTERNS = 4 };

struct cel_run {
    struct arena *memory;
    uint64_t cost, cost_max;   /* of this expression */
    uint64_t total, total_max; /* of those before it */
    uint64_t work;
    size_t memory_used;
    const char *stopped; /* why the evaluation ended early, or NULL */
    const struct cel_value *variables;
    const struct cel_authorizer *authorizer; /* or NULL; set by the caller */
    struct cel_late *late;                   /* or NULL; set by the caller */
    struct cel_value *locals;                /* variables of macros */
    unsigned local_count;
    /* Large containers that were searched, with their indexes: a hash table (container.c). */
    struct cel_container *containers;
    uint32_t container_count, container_cap;
    /* Regular expressions that are no constants, and were used last. */
    struct cel_pattern {
        struct str text;
        const struct regex *regex;
    } patterns[CEL_PATTERNS];
    unsigned next_pattern;
    struct str zone_name; /* the time zone that was used last */
    struct time_zone *zone;
    const struct map *constant_patterns; /* the program's, by their texts */
};

static inline void cel_stop(struct cel_run *run, const char *why)
{
    if (!run->stopped) run->stopped = why;
}
static inline void cel_pay(struct cel_run *run, uint64_t cost)
{
    run->cost += cost;
    if (run->cost > run->cost_max) cel_stop(run, "operation cancelled: actual cost limit exceeded");
}
/* False: the evaluation has worked enough. */
static inline bool cel_work(struct cel_run *run, uint64_t steps)
{
    run->work += steps;
    if (run->work > CEL_WORK_MAX) cel_stop(run, "operation cancelled: evaluation takes too long");
    return !run->stopped;
}

/* Zeroed memory of the evaluation; NULL if it has taken enough, which also stops it. */
void *cel_alloc(struct cel_run *run, size_t count, size_t size);
#define cel_new(run, type, count) ((type *)cel_alloc((run), (count), sizeof(type)))

/* An error with this text. */
struct cel_value cel_fail(struct cel_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
struct cel_value cel_copy_text(struct cel_run *run, struct str text); /* as a string */
struct cel_value cel_some(struct cel_run *run, struct cel_value v);   /* an optional with a value */

#endif
