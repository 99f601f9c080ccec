/* Sends and receives the messages of libraft 0.22 (step.h). Masters with different versions of libraft work together,
 * because raft/wire encodes only the fields that all versions have. */
#include "raft/adapter/libraft_internal.h"

#if LIBRAFT_MINOR == 22

/* libraft ignores the pre-vote flag in results of earlier versions, and would count a pre-vote as a vote. */
enum { VOTE_RESULT_VERSION = 2 };

struct step_message {
    struct libraft *r;
    struct raft_io_send send;
    struct raft_io_snapshot_get get;
    struct raft_message m;
    uint64_t term;
    struct raft_snapshot *snapshot; /* The snapshot that is being sent, or NULL. */
};

struct raft_request_vote_result libraft_vote_result(uint64_t term, bool granted, bool is_pre_vote)
{
    return (struct raft_request_vote_result){.version = VOTE_RESULT_VERSION,
                                             .term = term,
                                             .vote_granted = granted,
                                             .pre_vote = is_pre_vote};
}

bool libraft_is_pre_vote_result(const struct raft_request_vote_result *result)
{
    return result->pre_vote;
}

struct raft_progress libraft_new_progress(const struct libraft *r)
{
    return (struct raft_progress){.next_index = libraft_last_index(r) + 1,
                                  .last_send = STEP_NEVER,
                                  .last_receive = STEP_NEVER,
                                  .snapshot_send = STEP_NEVER};
}

/* Returns the recipient's progress, or NULL if the term in which the message was sent has ended. */
static struct raft_progress *step_recipient(const struct step_message *s)
{
    return s->term == s->r->raft.current_term ? libraft_find_progress(s->r, s->m.server_id) : NULL;
}

static void step_message_free(struct step_message *s)
{
    if (s->snapshot) step_snapshot_close(s->snapshot);
    raft_free(s->snapshot);
    mem_free(s);
}

/* libraft has no event for a failed send. The leader goes back to probing, so that it does not keep sending entries to
 * a follower that is down, or wait minutes for the outcome of a snapshot. */
static void step_sent(struct raft_io_send *send, int status)
{
    struct step_message *s = container_of(send, struct step_message, send);
    struct raft_progress *p = status ? step_recipient(s) : NULL;
    if (p && (p->state == PROGRESS_SNAPSHOT || (p->state == PROGRESS_PIPELINE && !s->snapshot))) {
        p->state = PROGRESS_PROBE;
        p->snapshot_index = 0;
        p->next_index = p->match_index + 1;
    }
    step_message_free(s);
}

static void step_send_snapshot(struct raft_io_snapshot_get *get, struct raft_snapshot *snapshot,
                               int status)
{
    struct step_message *s = container_of(get, struct step_message, get);
    s->snapshot = status ? NULL : snapshot;
    const struct raft_progress *p = step_recipient(s);
    if (!s->snapshot || !p || p->state != PROGRESS_SNAPSHOT) {
        step_message_free(s);
        return;
    }
    s->m.install_snapshot =
        (struct raft_install_snapshot){.term = s->term,
                                       .last_index = snapshot->index,
                                       .last_term = snapshot->term,
                                       .conf = snapshot->configuration,
                                       .conf_index = snapshot->configuration_index,
                                       .data = snapshot->bufs[0]};
    s->r->io->send(s->r->io, &s->send, &s->m, step_sent);
}

/* libraft chooses the recipients of an entry before the entry is appended. If it is a member list, the append may have
 * removed a recipient since, or given its slot to another master, and neither may get the entry. */
static bool step_is_still_recipient(const struct libraft *r, uint64_t id)
{
    const struct raft_progress *p = libraft_find_progress(r, id);
    return p && (p->last_send != STEP_NEVER || p->snapshot_send != STEP_NEVER);
}

/* libraft leaves the last index uninitialized when it rejects a message from an older term. If the sender leads the
 * current term too, it takes the result seriously, so the result must not acknowledge anything. */
static void step_complete_result(const struct libraft *r, struct raft_append_entries_result *result,
                                 const struct raft_message *request)
{
    uint64_t term = request->type == RAFT_APPEND_ENTRIES ? request->append_entries.term
                                                         : request->install_snapshot.term;
    if (term < result->term) result->last_log_index = result->rejected ? libraft_last_index(r) : 0;
}

void step_send(struct libraft *r, struct raft_message m, const struct raft_event *cause)
{
    bool replicates = m.type == RAFT_APPEND_ENTRIES || m.type == RAFT_INSTALL_SNAPSHOT;
    if (replicates && !step_is_still_recipient(r, m.server_id)) return;
    m.server_address = NULL; /* The address may belong to a configuration that has been replaced. */
    if (m.type == RAFT_APPEND_ENTRIES_RESULT && cause->type == RAFT_RECEIVE)
        step_complete_result(r, &m.append_entries_result, cause->receive.message);
    if (m.type == RAFT_APPEND_ENTRIES) {
        struct raft_append_entries *a = &m.append_entries;
        /* raft_io.send encodes the entries before it returns. */
        a->entries = (struct raft_entry *)libraft_entry(r, a->prev_log_index + 1);
        /* Followers take the commit index as evidence of what the leader's disk has (members/stale_disk.h). */
        a->leader_commit = r->commit_index;
    }
    struct step_message *s = mem_new(struct step_message);
    *s = (struct step_message){.r = r, .m = m, .term = r->raft.current_term};
    if (m.type == RAFT_INSTALL_SNAPSHOT)
        r->io->snapshot_get(r->io, &s->get, step_send_snapshot);
    else
        r->io->send(r->io, &s->send, &s->m, step_sent);
}

/* A late rejection can make the leader probe below the follower's match index. The follower's responses would then
 * never advance that index, and the leader would never send entries again. Lowering it is always safe. */
static void step_repair_progress(struct libraft *r, uint64_t id)
{
    struct raft_progress *p = libraft_find_progress(r, id);
    if (!p || p->match_index < p->next_index) return;
    p->match_index = p->next_index > 1 ? p->next_index - 2 : 0;
}

/* A follower rejects every heartbeat until it has installed the snapshot, and libraft would offer the snapshot again
 * each time, which makes the follower request data twice. The rejection is reduced to a sign of life. */
static void step_mute_rejection(const struct libraft *r, struct raft_message *m)
{
    struct raft_append_entries_result *result = &m->append_entries_result;
    if (result->rejected && libraft_progress(r, m->server_id).is_sending_snapshot)
        result->rejected = result->last_log_index = 0;
}

void step_receive(struct raft_io *io, struct raft_message *m)
{
    struct libraft *r = io->data;
    /* libraft would read a candidate's fields, which share their memory with those of the other states. */
    if (m->type == RAFT_REQUEST_VOTE_RESULT && libraft_state(r) != RAFT_CANDIDATE) return;
    if (m->type == RAFT_APPEND_ENTRIES_RESULT) step_mute_rejection(r, m);
    step_event(r, &(struct raft_event){.type = RAFT_RECEIVE, .receive.message = m});
    if (m->type == RAFT_APPEND_ENTRIES_RESULT) step_repair_progress(r, m->server_id);
    /* Either libraft or step_log_write has taken the payloads. */
    if (m->type == RAFT_APPEND_ENTRIES) raft_free(m->append_entries.entries);
}

#endif
