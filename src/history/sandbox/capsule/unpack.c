#include "history/sandbox/capsule/unpack.h"

int capsule_unpack(const struct capsule *c, const struct fork_options *options, struct error *err)
{
    return fork_write_log(c->state, capsule_entries(c), options, err);
}

int capsule_fork(struct capsule *c, struct world *at, struct fork_times times,
                 const struct fork_options *options, struct error *err)
{
    buf_auto struct buf entry = BUF_INIT;
    capsule_cut(c, at->revision);
    fork_put_detachment(at, times, &entry);
    int rc = world_fold(at, at->index + 1, buf_str(&entry), err);
    if (rc) return rc;
    if (at->revision > c->revision)
        record_list_add(&c->log, FIELD_BYTES(NULL, entry.data, entry.len));
    c->revision = at->revision;
    return capsule_unpack(c, options, err);
}
