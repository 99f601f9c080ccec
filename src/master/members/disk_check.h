/* How full is the disk with this master's data? Pure.
 *
 * The levels are few, and one that was reached stays for a minute after it was left: so the log does not
 * repeat itself while the free space goes up and down around a limit. When someone has made plenty of room,
 * the level clears within seconds. */
#ifndef LOGSHIP_MASTER_MEMBERS_DISK_CHECK_H
#define LOGSHIP_MASTER_MEMBERS_DISK_CHECK_H

#include "master/members/members.h"
#include "store/store.h"

enum disk_level {
    DISK_ROOMY,
    DISK_FIFTH_FREE, /* a fifth or less */
    DISK_TENTH_FREE,
    DISK_LOW, /* as store_usage has it, and the next */
    DISK_SCARCE,
};
enum { DISK_LEVEL_STAYS_MS = 60000, DISK_LEVEL_CLEARS_MS = 3000 };

struct disk_check {
    enum disk_level level; /* as told */
    uint64_t reached_ms;   /* when the disk was that full last */
    uint64_t had_room_ms;  /* when it was last seen outside of the reserve */
};

enum disk_level disk_check_update(struct disk_check *c, const struct store_usage *usage,
                                  uint64_t now_ms);

/* Whether the other masters can go on without this one's disk: a majority of the voters is connected, serves clients
 * and has room. `voters` is a mask in which bit k-1 is slot k. Only reports that came after `since_ms` count. */
bool disk_check_others_have_room(const struct members *m, uint32_t voters, uint64_t since_ms);

#endif
