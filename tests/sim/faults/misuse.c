/* Requests to libraft that this version never makes, but another version of the program or of a
 * peer might. Two of the guards exist for them (src/raft/guards/guards.h). A master that stops
 * itself because of such a request is right, and is started again. */
#include "sim.h"

#include "raft/state/calls.h"
#include "raft/state/dispatch.h"

struct misuse {
    enum fault kind;
    struct master_process *process, *other;
};

/* The message that a transfer of leadership sends; the wire format between masters does not have
 * it. */
static void misuse_timeout(struct quorum *q, struct quorum *leader)
{
    struct raft_message m = {.type = RAFT_TIMEOUT_NOW,
                             .server_id = leader->options.id,
                             .server_address = leader->peers[leader->self].address};
    m.timeout_now = (struct raft_timeout_now){
        .term = libraft_current_term(leader->raft),
        .last_log_index = libraft_last_index(leader->raft),
        .last_log_term = libraft_term(leader->raft, libraft_last_index(leader->raft))};
    RAFT_CALL(q, q->recv(&q->io, &m));
}

static void misuse_now(void *arg)
{
    struct misuse *u = arg;
    struct quorum *q = u->process->core.quorum;
    dispatch_begin(q);
    if (u->kind == FAULT_TRANSFER)
        RAFT_CALL(q, libraft_transfer_leadership(q->raft, u->other->m->position + 1));
    else if (u->kind == FAULT_MEMBERS)
        RAFT_CALL(q, libraft_demote(q->raft, u->other->m->position + 1));
    else if (!u->other->dead)
        misuse_timeout(q, u->other->core.quorum);
    dispatch_end(q);
    process_wake(u->process);
    mem_free(u);
}

/* Runs as an event of that master, so that a fatal error stops this master. */
void misuse_begin(struct sim_master *m, struct sim_master *other, enum fault kind)
{
    struct sim *s = m->sim;
    if (!m->process || !other->process) return;
    static const char *const asked[] = {[FAULT_TRANSFER] = "to hand over to",
                                        [FAULT_TIMEOUT_NOW] = "to campaign at once, by",
                                        [FAULT_MEMBERS] = "to take the vote of"};
    sim_log(s, "%s is asked %s %s", m->name, asked[kind], other->name);
    struct misuse *u = mem_new(struct misuse);
    *u = (struct misuse){kind, m->process, other->process};
    sim_after(s, m->process, 0, misuse_now, u);
}

/* Frames that no correct peer sends: random bytes, a term far in the future, an unknown sender. */
static void misuse_junk_arrives(void *arg)
{
    struct misuse *u = arg;
    struct sim *s = u->process->m->sim;
    struct quorum *q = u->process->core.quorum;
    uint64_t from = u->other->m->position + 1;
    struct wire w = {.type = WIRE_VOTE, .term = libraft_current_term(q->raft) + (1ull << 33)};
    struct buf buf_auto frame = BUF_INIT;
    wire_write(&frame, &w);
    switch (random_below(s, 3)) {
    case 0:
        frame.data[random_below(s, frame.len)] ^= (char)random_between(s, 1, 255);
        break;
    case 1:
        from = 99;
        break;
    default:
        break;
    }
    quorum_deliver(q, from, frame.data, frame.len);
    process_wake(u->process);
    mem_free(u);
}

void misuse_junk(struct sim_master *m, struct sim_master *from)
{
    if (!m->process || !from->process) return;
    struct misuse *u = mem_new(struct misuse);
    *u = (struct misuse){FAULT_JUNK, m->process, from->process};
    sim_after(m->sim, m->process, 0, misuse_junk_arrives, u);
}

/* Is `why` the message of a guard against such a request, and was there one? */
bool misuse_explains_exit(const struct sim *s, const char *why)
{
    static const struct {
        enum fault kind;
        const char *says;
    } ends[] = {{FAULT_TRANSFER, "libraft tried to vote twice in one term"},
                {FAULT_TIMEOUT_NOW, "libraft tried to vote before this master has caught up"},
                {FAULT_MEMBERS, "libraft tried to write a membership change"}};
    for (unsigned i = 0; i < sizeof ends / sizeof *ends; i++)
        if (s->counts.by_kind[ends[i].kind] &&
            strncmp(why, ends[i].says, strlen(ends[i].says)) == 0)
            return true;
    return false;
}
