/* Lets a busy follower fold committed entries in batches. The follower still stores and acknowledges each entry
 * immediately, but folding several together keeps its caches warm and wakes the edges only once. Folding is deferred
 * only while no client is watching or writing through this master, and all deferred entries are folded before a read is
 * served. */
#include "master/core/core_internal.h"

#include "base/mem.h"

/* The limit on deferred entries, which keeps them from slowing down a takeover as leader. */
enum { LATE_BYTES_MAX = 256 * 1024 };

struct late_entry {
    struct list link;
    uint64_t index;
    size_t len;
    char bytes[];
};

void late_fold_entry(struct core *core, uint64_t index, struct str entry)
{
    system_committed(core->system, index, entry);
    state_check_folded(&core->state_check, core->world->revision, &core->world->digest);
    sites_folded(core->sites);
    client_commands_applied(&core->gate);
    erasure_job_applied(core->erasure, entry);
}

static bool may_wait(struct core *core, uint64_t index, size_t len)
{
    if (!system_is_idle(core->system) || core->gate.by_sequence.count ||
        core->late.bytes + len > LATE_BYTES_MAX || feed_publisher_is_watched(core->feed_publisher))
        return false;
    /* Defer only if later entries have already arrived. If none has, the leader announced this commit separately
     * because it had nothing more to write, so there is nothing to batch with. */
    return quorum_status(core->quorum).last_index > index;
}

void late_fold_add(struct core *core, uint64_t index, struct str entry)
{
    if (!may_wait(core, index, entry.n)) {
        late_fold_now(core);
        late_fold_entry(core, index, entry);
        return;
    }
    struct late_entry *e = mem_alloc(sizeof *e + entry.n);
    *e = (struct late_entry){.index = index, .len = entry.n};
    memcpy(e->bytes, entry.p, entry.n);
    list_push(&core->late.entries, &e->link);
    core->late.bytes += entry.n;
    late_work_add(core);
}

void late_fold_now(struct core *core)
{
    for (struct list *it; (it = list_shift(&core->late.entries));) {
        struct late_entry *e = container_of(it, struct late_entry, link);
        late_fold_entry(core, e->index, (struct str){e->bytes, e->len});
        mem_free(e);
    }
    core->late.bytes = 0;
}

void late_work_add(struct core *core)
{
    if (!core->late.due_ms) core->late.due_ms = core_now_ms(core) + LATE_MS;
}

void late_work_turn(struct core *core)
{
    if (!core->late.due_ms || core_now_ms(core) < core->late.due_ms) return;
    late_fold_now(core);
    feed_publisher_wake(core->feed_publisher);
    core->late.due_ms = 0;
}
