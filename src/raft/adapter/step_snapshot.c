/* Takes and installs snapshots for libraft 0.22 (step.h). Only one is stored at a time, because install_deliver.c holds
 * back a received snapshot while another is being taken. */
#include "raft/adapter/libraft_internal.h"

#include <assert.h>

#if LIBRAFT_MINOR == 22

struct step_snapshot {
    struct libraft *r;
    struct raft_io_snapshot_put put;
    struct raft_snapshot snapshot;
};

void step_snapshot_close(struct raft_snapshot *snapshot)
{
    raft_configuration_close(&snapshot->configuration);
    for (unsigned i = 0; i < snapshot->n_bufs; i++) raft_free(snapshot->bufs[i].base);
    raft_free(snapshot->bufs);
}

static void step_snapshot_put(struct libraft *r, const struct raft_snapshot *snapshot,
                              unsigned trailing, raft_io_snapshot_put_cb cb)
{
    assert(!r->is_storing_snapshot);
    struct step_snapshot *s = mem_new(struct step_snapshot);
    *s = (struct step_snapshot){.r = r, .snapshot = *snapshot};
    r->is_storing_snapshot = true;
    r->io->snapshot_put(r->io, trailing, &s->put, &s->snapshot, cb);
}

static void step_snapshot_taken(struct raft_io_snapshot_put *put, int status)
{
    struct step_snapshot *s = container_of(put, struct step_snapshot, put);
    struct libraft *r = s->r;
    /* The event has no configuration, because the one that is sent to followers is read from the keyframe. */
    struct raft_event event = {
        .type = RAFT_SNAPSHOT,
        .snapshot = {.metadata = {.index = s->snapshot.index, .term = s->snapshot.term},
                     .trailing = r->snapshot_trailing}};
    if (!status && !step_event(r, &event)) step_log_compact(&r->log, r->raft.trail.offset);
    r->is_storing_snapshot = false;
    step_snapshot_close(&s->snapshot);
    mem_free(s);
}

void step_snapshot_take_if_due(struct libraft *r)
{
    uint64_t index = r->applied_index;
    if (r->is_storing_snapshot || index - libraft_snapshot_index(r) < r->snapshot_threshold) return;
    struct raft_snapshot snapshot = {.index = index,
                                     .term = libraft_term(r, index),
                                     .configuration_index = r->configuration_index};
    if (r->fsm->snapshot(r->fsm, &snapshot.bufs, &snapshot.n_bufs)) return;
    snapshot.configuration = libraft_copy_configuration(r);
    step_snapshot_put(r, &snapshot, r->snapshot_trailing, step_snapshot_taken);
}

/* The state is restored before libraft acknowledges the snapshot. If the install was canceled, raft_io frees the array
 * of buffers, as it has to with version 0.15. */
static void step_snapshot_installed(struct raft_io_snapshot_put *put, int status)
{
    mem_auto struct step_snapshot *s = container_of(put, struct step_snapshot, put);
    struct libraft *r = s->r;
    struct raft_snapshot *snapshot = &s->snapshot;
    r->is_storing_snapshot = false;
    if (status || !r->is_running) {
        raft_free(snapshot->bufs[0].base);
        raft_configuration_close(&snapshot->configuration);
        return;
    }
    r->fsm->restore(r->fsm, &snapshot->bufs[0]);
    raft_free(snapshot->bufs);
    r->commit_index = r->applied_index = snapshot->index;
    r->configuration_index = snapshot->configuration_index;
    struct raft_snapshot_metadata metadata = {.index = snapshot->index,
                                              .term = snapshot->term,
                                              .configuration = snapshot->configuration,
                                              .configuration_index = snapshot->configuration_index};
    step_event(r, &(struct raft_event){.type = RAFT_PERSISTED_SNAPSHOT,
                                       .persisted_snapshot = {.metadata = metadata, .last = true}});
}

void step_snapshot_install(struct libraft *r, const struct raft_snapshot_metadata *metadata,
                           struct raft_buffer data)
{
    struct raft_snapshot snapshot = {.index = metadata->index,
                                     .term = metadata->term,
                                     .configuration = metadata->configuration,
                                     .configuration_index = metadata->configuration_index,
                                     .bufs = mem_copy(&data, sizeof data),
                                     .n_bufs = 1};
    step_log_reset(&r->log, metadata->index);
    step_snapshot_put(r, &snapshot, 0, step_snapshot_installed);
}

uint64_t libraft_snapshot_index(const struct libraft *r)
{
    return r->raft.trail.snapshot.index;
}

bool libraft_is_storing_snapshot(const struct libraft *r)
{
    return r->is_storing_snapshot;
}

void libraft_set_snapshot_threshold(struct libraft *r, unsigned entries)
{
    r->snapshot_threshold = entries;
}

void libraft_set_snapshot_trailing(struct libraft *r, unsigned entries)
{
    r->snapshot_trailing = entries;
}

/* This version replaces a conflicting log by itself. */
void libraft_force_snapshot(struct libraft *r, raft_io_recv_cb recv, struct raft_message *m)
{
    recv(r->io, m);
}

#endif
