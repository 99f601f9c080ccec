/* Learns for how long a scheduler must be idle before a replay may conclude that it will not place a pod that fits.
 *
 * The limit starts longer than the pauses that Logship and kube-scheduler make before a retry. Each wait in vain halves
 * it, but it stays above twice the longest recent delay of a binding. A short limit would never see a longer delay, so
 * a quarter of the time is still spent in waits of the full length. This code does no I/O. */
#pragma once

#include <stdint.h>

struct idle_limit {
    uint64_t most_us;       /* No full wait is longer than this. The other members start as zero. */
    uint64_t delays_us[64]; /* A ring of the latest delays. */
    uint64_t bindings;
    /* The index is 1 for pods that certainly fit, and 0 for other waits. */
    unsigned halvings[2];
    uint64_t shortened_us[2]; /* The time in shortened waits since the last full one. */
};

uint64_t idle_limit_us(const struct idle_limit *l, bool is_certain);
uint64_t idle_limit_full_us(const struct idle_limit *l, bool is_certain);
/* Records that the scheduler has bound a pod, this long after anything had last happened. */
void idle_limit_note_binding(struct idle_limit *l, uint64_t delay_us);
void idle_limit_note_miss(struct idle_limit *l, bool is_certain);
