/* Virtual time: a queue of events, run one after the other. Also the only source of random
 * numbers, the log of the run, and its trace hash.
 *
 * The trace hash covers the frames between masters, the applied state, and everything that clients
 * and nodes receive, with the time of each. Two runs of a seed have the same hash. */
#pragma once

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

enum { US = 1000000, MS = 1000 };
#define SIM_WALL_MS 1700000000000 /* correct wall-clock time at the start */

struct sim;
struct master_process;

struct sim_event {
    uint64_t at, order;
    void (*run)(void *arg);
    void *arg;
    /* The process that the event belongs to: the event waits while this is paused, and is dropped
     * after its end. NULL: none. */
    struct master_process *process;
};

void sim_after(struct sim *s, struct master_process *process, uint64_t delay_us,
               void (*run)(void *), void *arg);
bool sim_step(struct sim *s, uint64_t until_us);
/* Ends the process of the current event, and the event with it. */
void sim_exit_event(struct sim *s) __attribute__((noreturn));
void sim_run(struct sim *s, uint64_t us);
uint64_t sim_random(struct sim *s);
uint64_t random_below(struct sim *s, uint64_t n);               /* in [0, n) */
uint64_t random_between(struct sim *s, uint64_t a, uint64_t b); /* in [a, b] */
bool random_chance(struct sim *s, unsigned per_mille);
/* Depends only on the seed and the name. A decision that uses it does not change the other random
 * numbers of the seed, so older seeds keep their meaning. */
uint64_t sim_seed_hash(const struct sim *s, const char *what);
void sim_mix(struct sim *s, const char *what, const void *bytes,
             size_t n); /* Adds bytes to the trace hash. The name is part of it. */
void sim_log(struct sim *s, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Ends the run: prints the last lines of the log and exits with status 1. */
void sim_fail(struct sim *s, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));
void sim_log_print(struct sim *s, FILE *out);
void sim_catch_signals(struct sim *s); /* abort() and memory faults end in sim_fail */
extern struct sim *sim_current;
