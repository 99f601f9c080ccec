#include "master/process/directory_format.h"

enum { RETRY_MS = 5000 }; /* The delay before retrying when the disk is full. */

void directory_format_tick(struct directory_format *d, struct core *core)
{
    uint64_t format = core->world->format;
    if (format <= feature_level(FEATURE_ERASURES) || format <= d->marked ||
        core_now_ms(core) < d->retry_ms)
        return;
    if (store_identity_raise_format(core->store, format, NULL)) {
        d->retry_ms = core_now_ms(core) + RETRY_MS;
        return;
    }
    d->marked = format;
    if (level_has_feature(format, FEATURE_WAL)) store_use_wal(core->store);
}
