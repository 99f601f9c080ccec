/* A busy follower stores and confirms each entry at once, but folds several together: its caches stay warm, and the
 * edges are woken once. It does so only while no client watches or writes at this master. Before a read is answered,
 * all entries that wait are folded. */
#include "master/core/core_internal.h"

#include "base/mem.h"

enum { LATE_BYTES_MAX = 256 * 1024 }; /* so that taking the lead gets no slower */

struct late_entry {
    struct list link;
    uint64_t index;
    size_t len;
    char bytes[];
};

static void fold(struct core *core, uint64_t index, struct str entry)
{
    system_committed(core->system, index, entry);
    state_check_folded(&core->state_check, core->world->revision, &core->world->digest);
    client_commands_applied(&core->gate);
    erasure_job_applied(core->erasure, entry);
}

static bool may_wait(struct core *core, uint64_t index, size_t len)
{
    if (!system_is_idle(core->system) || core->gate.by_sequence.count ||
        core->late.bytes + len > LATE_BYTES_MAX || feed_publisher_is_watched(core->feed_publisher))
        return false;
    /* A leader that has nothing more to write announces the commit by itself. */
    return quorum_status(core->quorum).last_index > index;
}

void late_fold_add(struct core *core, uint64_t index, struct str entry)
{
    if (!may_wait(core, index, entry.n)) {
        late_fold_now(core);
        fold(core, index, entry);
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
        fold(core, e->index, (struct str){e->bytes, e->len});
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
