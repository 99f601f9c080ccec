/* The state of a running CEL evaluation: its memory and its limits.
 *
 * Three things are counted, so that no expression can occupy a thread for long, whatever a user writes: the cost as
 * Kubernetes defines it, the memory that values use, and the actual work. Work covers what the cost leaves out; for
 * example, comparing two lists costs little however large their items are. When any counter exceeds its limit, the
 * evaluation stops and `stopped` gives the reason. The operators && and || cannot suppress such a stop. */
#pragma once

#include "kube/cel/value.h"

#include <stdarg.h>

/* Work is counted in steps of at most 0.1 microseconds, such as comparing or hashing one item or 16 bytes of a string.
 * An evaluation therefore ends within a second or two. */
enum { CEL_WORK_MAX = 10 * 1000 * 1000, CEL_MEMORY_MAX = 64 << 20 };

struct cel_container; /* This type is private to container.c. */

struct cel_run;

/* An object whose fields are computed lazily, on first use. It implements the `variables` of an admission policy. */
struct cel_lazy_object {
    /* The object's `items` array. A field has the kind CEL_DYN until it is computed. */
    struct cel_value *fields;
    /* Sets fields[i] to its value, or to an error. */
    void (*compute)(struct cel_run *run, struct cel_lazy_object *late, uint32_t i);
};

enum { CEL_PATTERNS = 4 };

struct cel_run {
    struct arena *memory;
    uint64_t cost, cost_max; /* The cost of the current expression so far, and its limit. */
    /* The total cost of the expressions that have finished in this run, and the budget for the whole run. */
    uint64_t total, total_max;
    uint64_t work;
    size_t memory_used;
    const char *stopped; /* The reason why the evaluation was stopped early, or NULL. */
    const struct cel_value *variables;
    /* Decides authorization checks. The caller sets it, or leaves it NULL. */
    const struct cel_authorizer *authorizer;
    /* The object with lazily computed fields. The caller sets it, or leaves it NULL. */
    struct cel_lazy_object *late;
    struct cel_value *locals; /* The current values of the macro variables. */
    unsigned local_count;
    /* A hash table of the large containers that have been searched, with their indexes (container.c). */
    struct cel_container *containers;
    uint32_t container_count, container_cap;
    /* A cache of the most recently compiled non-constant regular expressions. */
    struct cel_pattern {
        struct str text;
        const struct regex *regex;
    } patterns[CEL_PATTERNS];
    unsigned next_pattern;
    /* The name of `zone`, which caches the most recently used time zone. */
    struct str zone_name;
    struct time_zone *zone;
    /* The current program's constant regular expressions, keyed by their text. */
    const struct map *constant_patterns;
};

static inline void cel_stop(struct cel_run *run, const char *why)
{
    if (!run->stopped) run->stopped = why;
}
/* Adds to the cost of the current expression, and stops the evaluation if that exceeds its limit. */
static inline void cel_charge_cost(struct cel_run *run, uint64_t cost)
{
    run->cost += cost;
    if (run->cost > run->cost_max) cel_stop(run, "operation cancelled: actual cost limit exceeded");
}
/* Counts `steps` of work. Returns false if the evaluation has been stopped, by the work limit or for any other
 * reason. */
static inline bool cel_charge_work(struct cel_run *run, uint64_t steps)
{
    run->work += steps;
    if (run->work > CEL_WORK_MAX) cel_stop(run, "operation cancelled: evaluation takes too long");
    return !run->stopped;
}

/* Allocates zeroed memory that lives as long as the run. If that would exceed the memory limit, it stops the
 * evaluation. Returns NULL if the evaluation has been stopped. */
void *cel_alloc(struct cel_run *run, size_t count, size_t size);
#define cel_new(run, type, count) ((type *)cel_alloc((run), (count), sizeof(type)))

/* Returns a CEL_ERROR value with the formatted message. */
struct cel_value cel_fail(struct cel_run *run, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Returns a string value that holds a copy of the text in the run's memory. */
struct cel_value cel_copy_text(struct cel_run *run, struct str text);
/* Returns an optional that holds `v`. */
struct cel_value cel_some(struct cel_run *run, struct cel_value v);
