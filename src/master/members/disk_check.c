#include "master/members/disk_check.h"

static enum disk_level disk_level_of(const struct store_usage *u)
{
    if (u->scarce) return DISK_SCARCE;
    if (u->low) return DISK_LOW;
    if (u->disk_free_bytes <= u->disk_bytes / 10)
        return u->disk_bytes ? DISK_TENTH_FREE : DISK_AMPLE;
    return u->disk_free_bytes <= u->disk_bytes / 5 ? DISK_FIFTH_FREE : DISK_AMPLE;
}

/* Returns whether the disk would still be below this level if it had a quarter less free space. */
static bool is_far_below(const struct store_usage *u, enum disk_level level)
{
    struct store_usage less = {.disk_free_bytes = u->disk_free_bytes / 4 * 3,
                               .disk_bytes = u->disk_bytes};
    less.low = less.scarce = store_space_is_low(less.disk_free_bytes, less.disk_bytes);
    return disk_level_of(&less) < level;
}

enum disk_level disk_check_update(struct disk_check *c, const struct store_usage *usage,
                                  uint64_t now_ms)
{
    enum disk_level now = disk_level_of(usage);
    if (!usage->low) c->had_room_ms = now_ms;
    if (now >= c->level) c->reached_ms = now_ms;
    uint64_t stays_ms = is_far_below(usage, c->level) ? DISK_LEVEL_CLEARS_MS : DISK_LEVEL_STAYS_MS;
    if (now > c->level || now_ms - c->reached_ms >= stays_ms) {
        c->level = now;
        c->reached_ms = now_ms;
    }
    return c->level;
}

bool disk_check_others_have_room(const struct members *m, uint32_t voters, uint64_t since_ms)
{
    unsigned roomy = 0;
    for (unsigned i = 0; i < m->count; i++) {
        const struct member *p = &m->slots[i];
        if (i + 1 == m->self || !(voters >> i & 1) || !p->up || !p->known) continue;
        roomy += p->heard_ms > since_ms && !p->peer_status.not_serving &&
                 !store_space_is_low(p->peer_status.disk_free_bytes, p->peer_status.disk_bytes);
    }
    return roomy >= members_majority(m);
}
