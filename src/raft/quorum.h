/* The quorum: one master's part in the consensus of a cluster. libraft behind our own raft_io, with
 * guards around its known defects.
 *
 * It uses no socket, file or clock itself: time and randomness come from the host, frames go
 * through quorum_net, writes through the disk, and all calls and callbacks happen on the core's
 * thread. So the same code runs in a master and in the simulation.
 *
 *     quorum_propose --> libraft --> io append --> disk ----.
 *                           '------> io send ----> peers ----'--> majority has it --> fsm.apply
 *
 * Folders, low to high: wire (frames between masters), state (what is shared, and the rules for
 * callbacks and for calling libraft), guards, members (which master takes part, and whether its
 * disk is stale), snapshot (keyframes to a follower that is far behind), io (what libraft calls),
 * quorum (this interface), transport (the real network, which calls this interface).
 *
 * Callbacks come from events only (quorum_tick, quorum_deliver, quorum_peer_up, and the answers of
 * disk and network), never from inside another function. Each function here may be called from any
 * callback. fsm.apply, fsm.restore and fsm.keyframe run while libraft is at work: what they ask for
 * is done right after. */
#ifndef LOGSHIP_RAFT_QUORUM_H
#define LOGSHIP_RAFT_QUORUM_H

#include "base/buf.h"
#include "base/host.h"
#include "store/disk.h"
#include "store/keyframe/keyframe.h"

struct quorum;

/* A member slot: a place among the masters, which one master holds at a time. Members 1 to n hold
 * the slots of their numbers; the master that replaces a lost one has a higher id
 * (members/membership.h). */
struct quorum_server {
    uint64_t id;         /* of the slot */
    const char *address; /* host:port of the peer listener */
};

/* What the quorum needs of a network; the real one is transport/peers.h. Frames arrive whole and
 * from an authenticated master. They may be lost, delayed or repeated, but not altered. */
struct quorum_net {
    /* Sends one frame to a slot; bytes are copied. `done` (may be NULL) is called later, never from
     * inside: with 0 when the frame was written to the socket, else E_*. */
    void (*send)(struct quorum_net *net, uint64_t to, const void *bytes, size_t n,
                 void (*done)(void *arg, int status), void *arg);
    size_t (*queued)(struct quorum_net *net, uint64_t to); /* bytes waiting for that peer */
    /* How the last attempt to connect to that peer ended, for the operator; "" or NULL: not known.
     * The function may be missing. */
    const char *(*why_down)(struct quorum_net *net, uint64_t to);
    /* From now on this master holds the slot, at this address. member 0: nobody does. May be NULL. */
    void (*reach)(struct quorum_net *net, uint64_t slot, uint64_t member, const char *address);
};

/* The state machine that the log drives. */
struct quorum_fsm {
    void *ctx;
    /* A committed entry of quorum_propose: in index order, each once in a process. Cannot fail. */
    void (*apply)(void *ctx, uint64_t index, uint64_t term, struct str payload);
    /* Replaces the whole state by this keyframe: at start, or when this server was too far
     * behind. */
    int (*restore)(void *ctx, struct keyframe *k, struct error *err);
    /* Begins to write a keyframe of the state as it is now; meta has index, term, chain and
     * configuration filled in. Calls quorum_keyframe_done when it is on disk or has failed. */
    void (*keyframe)(void *ctx, const struct keyframe_meta *meta);
    /* Leadership as the state machine needs it: true when this server leads and has applied its
     * own-term barrier, so that its state holds everything that was ever acknowledged. */
    void (*lead)(void *ctx, bool leads, uint64_t term);
    /* A message of the application on another master (quorum_send). */
    void (*receive)(void *ctx, uint64_t from, struct str bytes);
};

struct quorum_options {
    const char *cluster;                 /* uuid */
    uint64_t id;                         /* of this master */
    const struct quorum_server *servers; /* the member slots, 1 to n; identical on every master */
    unsigned server_count;
    struct host *host;
    struct disk *disk;
    struct quorum_net *net;
    struct quorum_fsm fsm;
    unsigned heartbeat_ms, election_ms; /* 0: 100, 1000 */
    uint64_t
        keyframe_bytes; /* a keyframe after this much log, or more (see quorum_keyframe_done); 0: 32 MiB */
    uint64_t keyframe_entries; /* or after so many entries; 0: 100,000 */
    uint64_t trailing_entries; /* kept in memory before a keyframe; 0: chosen by bytes */
    size_t piece_bytes;        /* of entries in one message; 0: 1 MiB */
    size_t chunk_bytes;        /* of a keyframe in one message; 0 and at most: 256 KiB */
    size_t window_bytes;   /* while more than this waits for a peer it gets no entries; 0: 4 MiB */
    uint32_t guards_off;   /* simulation only: bit k-1 switches guard Sk off */
    bool founds_when_told; /* several masters with empty logs wait for quorum_found */
    /* The master belongs to a cluster that exists: with an empty directory it waits until that adds it.
     * `servers` then needs its own address only. */
    bool joins;
};

/* The member slot of the master that has this directory, if it goes by a list of masters; else 0: its
 * place in options.servers. `joins` as in the options. */
uint64_t quorum_stored_slot(struct store *s, uint64_t id, bool joins);
int quorum_open(struct quorum **out, const struct quorum_options *options, struct error *err);
/* Bootstraps an empty log, loads and restores, and takes part from then on. fsm.restore is called
 * from inside; with a single master fsm.apply too. */
int quorum_start(struct quorum *q, struct error *err);
void quorum_close(struct quorum *q, void (*closed)(void *arg), void *arg);

/* Masters exchange a hello first on every connection, before any frame. It shows whether a disk is
 * stale (members/stale_disk.h) and who holds which slot. After quorum_start. */
void quorum_hello_write(struct quorum *q, uint64_t to, struct buf *out); /* appends our part */
/* Checks the peer's part. answer: it answers a hello of ours; else the peer opened the connection.
 * Not 0: no frame may be exchanged with it. E_GONE: it was removed from the cluster, and has to get our
 * hello all the same, to learn that. Ends the process when it proves that our own disk is stale. */
int quorum_hello_check(struct quorum *q, uint64_t from, struct str bytes, bool answer,
                       struct error *err);

void quorum_tick(struct quorum *q); /* every heartbeat_ms */
/* At the end of every turn of the loop. A new commit index goes to the followers with the next entry;
 * if none follows at once, it is sent now, so that readers and watchers at followers need not wait for a
 * tick. */
void quorum_turn_ends(struct quorum *q, bool entry_follows);
void quorum_deliver(struct quorum *q, uint64_t from, const void *bytes, size_t n); /* a frame */
void quorum_peer_up(struct quorum *q, uint64_t id, bool up); /* connection state, a hint */

/* Proposes one entry; payload is copied. `done` runs after a later event: 0 when fsm.apply was
 * called for it, E_NOTLEADER when it is surely not in the log, E_UNKNOWN when it may or may not
 * commit. It is refused, and `done` never called, when this returns E_NOTLEADER, E_BUSY (another
 * entry is on its way, or the disk is stuck) or E_TOOBIG (8 MiB). */
typedef void quorum_done_fn(void *arg, int status, uint64_t index);
int quorum_propose(struct quorum *q, struct str payload, uint64_t first_revision, int64_t time_ms,
                   quorum_done_fn *done, void *arg);

/* A linearizable read, on any master: `done(0)` when everything that was acknowledged anywhere
 * before this call has been applied here. E_NOTLEADER, E_TIMEOUT: no leader answered in time. */
typedef void quorum_read_fn(void *arg, int status);
void quorum_read(struct quorum *q, quorum_read_fn *done, void *arg);

/* Sends a message to the application on another master: it may be lost, and order is kept only
 * within a connection. E_CLOSED: not connected. E_TOOBIG: more than 8 MiB. */
int quorum_send(struct quorum *q, uint64_t to, struct str bytes);

/* The entries up to this one, which is applied, leave libraft's memory: with a keyframe after the entry that is applied
 * now or next. A follower that lacks them then gets a keyframe. */
void quorum_forget_entries(struct quorum *q, uint64_t last_index);

/* bytes: the size of its records. The next keyframe comes after as much log at least, so that a large
 * state is not written again and again. */
void quorum_keyframe_done(struct quorum *q, const struct keyframe_meta *meta, uint64_t bytes,
                          int status);

/* Replaces a lost master for ever: its slot goes to the next id, *out_member, and the lost master
 * is refused from now on. `done` as for quorum_propose. Refused, with a sentence for the operator:
 * E_NOTLEADER; E_NOTFOUND: no such master; E_CONFLICT: it is alive; E_CLOSED: too few others are
 * connected; E_BUSY: another replacement is going on. E_EXISTS: *out_member has replaced it
 * already. Repeating a replacement that was interrupted completes it. */
int quorum_replace(struct quorum *q, uint64_t lost, int64_t time_ms, uint64_t *out_member,
                   quorum_done_fn *done, void *arg, struct error *err);
uint64_t quorum_member(const struct quorum *q,
                       uint64_t slot); /* its master's id; 0: no such slot */

/* Changes who belongs to the cluster, while it runs (members/roster.h). One change at a time.
 *   ADD      a master with this address joins: it gets the log, then it votes. *out_member: its id
 *   REMOVE   `member` leaves the cluster for ever
 *   MOVE     `member` has this address from now on
 * `done` as for quorum_propose. Refused, with a sentence for the operator: E_EXISTS: it was done before;
 * E_NOTLEADER; E_NOTFOUND: no such master; E_CONFLICT: see the sentence; E_CLOSED: too few masters are
 * connected; E_BUSY: the last change is not complete; E_LOCKED: `member` leads, see quorum_resign. */
enum quorum_change_kind { QUORUM_ADD, QUORUM_REMOVE, QUORUM_MOVE };
struct quorum_change {
    enum quorum_change_kind kind;
    uint64_t member;
    const char *address;
    int64_t time_ms;
};
int quorum_change_members(struct quorum *q, const struct quorum_change *change,
                          uint64_t *out_member, quorum_done_fn *done, void *arg, struct error *err);
/* Earlier builds would misread such changes: the first one is refused until all masters know them. */
void quorum_allow_changes(struct quorum *q, bool allowed);
void quorum_resign(struct quorum *q); /* leaves leading to another master, if one can be elected */
/* The slot of the master with this id. hello: what it said (quorum_hello_write), or none. */
uint64_t quorum_slot(const struct quorum *q, uint64_t id, struct str hello);
struct quorum_seat {
    uint64_t member; /* 0: nobody holds the slot */
    bool votes;
    const char *address; /* for the other masters */
};
struct quorum_seat quorum_seat(const struct quorum *q, uint64_t slot); /* of 1 to quorum_slots */
unsigned quorum_slots(const struct quorum *q);
uint64_t quorum_own_slot(const struct quorum *q);
/* Its log has never had an entry of a leader: the cluster is new, or this master's data is
 * missing. */
bool quorum_is_blank(const struct quorum *q);
/* All masters are connected and blank: they may elect a leader, which begins a new cluster. */
void quorum_found(struct quorum *q);
/* False: this master replaces another one and has not caught up yet. */
bool quorum_can_vote(const struct quorum *q);
static inline uint64_t quorum_slot_of(uint64_t id, unsigned slots)
{
    return (id - 1) % slots + 1;
}

/* For a reason of the application, such as a wrong clock or key, this master leaves leading to
 * others: as long as another can be elected, or always. It still votes and confirms entries. Any time
 * after quorum_open. */
enum stand_back { STAND_BACK_NOT, STAND_BACK_IF_POSSIBLE, STAND_BACK_ALWAYS };
void quorum_stand_back(struct quorum *q, enum stand_back how);

struct quorum_status {
    const char *role; /* "leader", "follower", "candidate", "unavailable" */
    bool leads;       /* as last reported to fsm.lead */
    uint64_t leader_id, term, commit_index, applied_index, last_index, stored_index, keyframe_index;
    uint64_t heard_ms; /* the last word of another leader; 0: there was none since the start */
};
struct quorum_status quorum_status(const struct quorum *q);
bool quorum_is_up(const struct quorum *q, uint64_t id); /* connected; our own slot always is */
/* How often each guard and rare branch was taken ("S2_clamped", ...), for tests and metrics. */
unsigned quorum_marks(const struct quorum *q, const char *const **names, const uint64_t **counts);

#endif
