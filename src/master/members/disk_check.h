/* Classifies how full the disk with this master's data is. This code does no I/O.
 *
 * There are only a few levels, and a level stays in effect for a minute after the disk has recovered from it. This
 * keeps warnings from being logged repeatedly while the free space fluctuates around a threshold. If plenty of space is
 * freed, the level clears within seconds. */
#pragma once

#include "master/members/members.h"
#include "store/store.h"

enum disk_level {
    DISK_AMPLE,
    DISK_FIFTH_FREE, /* At most a fifth of the disk is free. */
    DISK_TENTH_FREE,
    /* At DISK_LOW the disk is nearly full, and at DISK_SCARCE only the reserve for deletions and status updates is left
     * (`low` and `scarce` in struct store_usage). */
    DISK_LOW,
    DISK_SCARCE,
};
enum { DISK_LEVEL_STAYS_MS = 60000, DISK_LEVEL_CLEARS_MS = 3000 };

struct disk_check {
    enum disk_level level; /* The level that is currently reported. */
    uint64_t reached_ms;   /* The last time when the disk was at least as full as `level`. */
    uint64_t had_room_ms;  /* The last time when the disk was not low on space. */
};

enum disk_level disk_check_update(struct disk_check *c, const struct store_usage *usage,
                                  uint64_t now_ms);

/* Returns whether the other masters can continue without this master's disk, which requires that a majority of the
 * voters is connected, serves clients and has enough space. `voters` is a mask in which bit k-1 stands for slot k. Only
 * status messages received after `since_ms` count. */
bool disk_check_others_have_room(const struct members *m, uint32_t voters, uint64_t since_ms);
