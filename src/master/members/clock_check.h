/* Compares this master's wall clock with those of the other masters and determines whose is wrong. The time on which a
 * majority of the masters agrees is taken to be right. This code does no I/O; the core supplies its input.
 *
 * Each master reports both its wall clock and its monotonic clock. The monotonic clock gives the offset between its
 * time and ours. A message is in transit for an unknown time, which makes the offset look smaller, so the largest
 * recent offset is used. A wall clock may be set at any time on either side, and such a change takes effect
 * immediately.
 *
 * A master that was suspended, for example with its virtual machine, has only stale information: what the others
 * reported earlier, and the messages that were queued in the meantime. It therefore keeps its previous correction until
 * the others have sent fresh messages. */
#pragma once

#include "master/members/members.h"

enum {
    CLOCK_WRONG_MS = 2000, /* If two clocks differ by more than this, one of them is wrong. */
    CLOCK_SET_MS = 500,    /* A step of this size is too large for drift, so the clock was set. */
    CLOCK_WINDOW_MS = 8000,
    /* A longer gap between updates means that this master was suspended. */
    CLOCK_GAP_MS = 5000,
    CLOCK_SETTLE_MS = 2000, /* How long messages are considered stale after a suspension. */
};

struct peer_clock {
    bool known;
    /* Our monotonic time of the peer's last message, and of the message that gave monotonic_ahead_ms. */
    uint64_t heard_ms, chosen_ms;
    int64_t monotonic_ahead_ms; /* The peer's monotonic clock minus ours. */
    int64_t wall_ms; /* The peer's wall clock at the time when our monotonic clock was 0. */
};

enum clock_verdict {
    CLOCK_RIGHT, /* Our clock agrees with a majority, or no known clock contradicts it. */
    CLOCK_WRONG, /* A majority agrees on a different time. */
    /* Some clocks differ, but too few masters are connected to tell which are wrong. */
    CLOCK_UNKNOWN,
};

struct clock_check {
    unsigned masters;
    struct peer_clock peers[STORE_PEERS_MAX]; /* Indexed by member slot minus 1. */
    int64_t own_wall_ms; /* Our wall clock at the time when our monotonic clock was 0. */
    enum clock_verdict verdict;
    /* The majority's equivalent of own_wall_ms, which is used while our clock is wrong. */
    int64_t right_wall_ms;
    int64_t correction_ms; /* The last result of clock_check_correction. */
    uint64_t updated_ms, settled_ms;
};

void clock_check_update(struct clock_check *c, struct members *m, uint64_t now_ms, int64_t wall_ms);
/* Returns the offset to add to our wall clock, which currently reads `wall_ms`, to get the majority's time. */
int64_t clock_check_correction(struct clock_check *c, uint64_t now_ms, int64_t wall_ms);
/* Returns how far the clock of the master in `slot` is ahead of ours, or 0 if that is unknown. */
int64_t clock_check_ahead_ms(const struct clock_check *c, uint64_t slot);
