/* The interface through which the deterministic core of a master gets the time and random numbers.
 *
 * The core (quorum, actors, scheduler and controllers) never reads a clock or a random source itself, but calls the
 * host that it was given. base/real_host.h provides the real host, and the simulation provides another one. The disk
 * and the network have similar interfaces: `struct disk` in the store module and `struct quorum_net` in the raft
 * module. */
#pragma once

#include <stddef.h>
#include <stdint.h>

struct host {
    /* Returns a time that never goes backward, for timeouts. */
    uint64_t (*monotonic_ms)(struct host *);
    /* Returns the Unix time, which may jump. Use monotonic_ms for timeouts. */
    int64_t (*wall_ms)(struct host *);
    void (*random)(struct host *, void *bytes, size_t n);
    /* Returns the cost of everything that the calling thread has done, in the units of base/work.h. The actor system
     * limits its turns by it. If it is NULL, all steps count the same, which keeps a run reproducible. */
    uint64_t (*cost)(struct host *);
};
