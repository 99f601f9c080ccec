/* Keeps the last room on the disk for what the cluster does by itself, and tells the operator long
 * before. */
#include "master/core/core_internal.h"

static const char *const disk_texts[] = {
    [DISK_FIFTH_FREE] = "a fifth of the disk with its data is free, or less",
    [DISK_TENTH_FREE] = "a tenth of the disk with its data is free, or less",
    [DISK_LOW] = "the disk with its data is nearly full, so clients can only delete and change "
                 "statuses. Controllers and their Leases go on",
    [DISK_SCARCE] =
        "the disk with its data is full but for a small rest, which is kept for deletions "
        "and statuses. Controllers cannot go on: Services may keep old endpoints",
};

/* In steps, so that the log does not repeat it with each new measurement. */
static void disk_growth_tick(struct core *core)
{
    enum { DAY_S = 24 * 3600 };
    static const unsigned days[] = {1, 3, 7, 14};
    uint64_t full_s = core->members.own.disk_full_s;
    for (size_t i = 0; full_s && i < COUNT_OF(days); i++) {
        if (full_s > days[i] * DAY_S) continue;
        concern_raise(
            &core->concerns, CONCERN_DISK_GROWTH, CONCERN_NOTED,
            "the disk with its data will be full in less than %u day%s, if it fills on as "
            "it did lately. Enlarge it, or remove other files from it, or keep less with "
            "--keep-past",
            days[i], days[i] > 1 ? "s" : "");
        return;
    }
    concern_clear(&core->concerns, CONCERN_DISK_GROWTH);
}

void disk_space_tick(struct core *core)
{
    disk_growth_tick(core);
    struct store_usage usage = store_usage(core->store);
    enum disk_level level = disk_check_update(&core->disk_check, &usage, core_now_ms(core));
    system_set_space(core->system, usage.scarce ? SYSTEM_SPACE_SCARCE
                                   : usage.low  ? SYSTEM_SPACE_LOW
                                                : SYSTEM_SPACE_ENOUGH);
    if (level == DISK_ROOMY)
        concern_clear(&core->concerns, CONCERN_DISK);
    else
        concern_raise(&core->concerns, CONCERN_DISK, CONCERN_NOTED,
                      "%s. Enlarge the disk, remove other files from it, or keep less with "
                      "--keep-past. Deleting large objects frees the room of their copies, but the "
                      "log keeps them as long as that option says",
                      disk_texts[level]);
}
