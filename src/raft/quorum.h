/* A `struct quorum` is one master's part in the cluster's Raft consensus. It wraps libraft with our own raft_io, and
 * with guards against libraft's known defects.
 *
 * The quorum uses no socket, file or clock directly. Time and randomness come from struct host, frames go through
 * struct quorum_net, and writes go through struct disk. All calls and callbacks happen on the core thread. The same
 * code therefore runs in a master and in the simulation.
 *
 *     quorum_propose --> libraft --> io append --> disk ----.
 *                           '------> io send ----> peers ----'--> majority has it --> fsm.apply
 *
 * The subdirectories are layered, from lowest to highest:
 *   wire       The frames that masters exchange.
 *   state      The shared state, and the rules for callbacks and for calling libraft.
 *   guards     The workarounds for libraft's defects.
 *   members    Which masters take part, and whether their disks are stale.
 *   snapshot   Sending keyframes to a follower that is far behind.
 *   io         The functions that libraft calls.
 *   quorum     The implementation of this interface.
 *   transport  The real network, which calls this interface.
 *
 * Callbacks run only from events (quorum_tick, quorum_deliver, quorum_peer_up, and completions from the disk and the
 * network), never from inside any other function. Any callback may call any function in this header. fsm.apply,
 * fsm.restore and fsm.keyframe run inside a libraft call, so the requests that they make are carried out just after it
 * returns. */
#pragma once

#include "base/buf.h"
#include "base/host.h"
#include "store/disk.h"
#include "store/keyframe/keyframe.h"

struct quorum;
struct stall_notice; /* Defined in wire/stall_notice.h. */

/* A member slot is a position in the cluster that one master holds at a time. Masters 1 to n hold the slots with the
 * same numbers, and a master that replaces a lost one has a higher ID (members/membership.h). */
struct quorum_server {
    uint64_t id;         /* The number of the slot. */
    const char *address; /* The host:port on which the master listens for peers. */
};

/* The network interface that the quorum uses. The real implementation is transport/peers.h. Frames arrive complete and
 * from an authenticated master. They may be lost, delayed or duplicated, but not altered. */
struct quorum_net {
    /* Sends a copy of one frame to the master in slot `to`. `done` may be NULL. It is called later, never from inside
     * `send`, with 0 once the frame has been written to the socket, or with an E_* code. */
    void (*send)(struct quorum_net *net, uint64_t to, const void *bytes, size_t n,
                 void (*done)(void *arg, int status), void *arg);
    /* Returns the number of bytes waiting to be sent to the peer. */
    size_t (*queued)(struct quorum_net *net, uint64_t to);
    /* Returns, for the operator, why the last attempt to connect to the peer failed, or "" or NULL if that is unknown.
     * This callback may be NULL. */
    const char *(*why_down)(struct quorum_net *net, uint64_t to);
    /* Reports that the master `member` now holds the slot and listens at `address`. If `member` is 0, the slot is free.
     * This callback may be NULL. */
    void (*reach)(struct quorum_net *net, uint64_t slot, uint64_t member, const char *address);
};

/* The state machine to which the log is applied. */
struct quorum_fsm {
    void *ctx;
    /* Applies a committed entry that came from quorum_propose. Entries arrive in index order, each once per process. It
     * cannot fail. */
    void (*apply)(void *ctx, uint64_t index, uint64_t term, struct str payload);
    /* Replaces the whole state with this keyframe. It is called at startup, and when this master was too far behind. */
    int (*restore)(void *ctx, struct keyframe *k, struct error *err);
    /* Starts writing a keyframe of the current state. `meta` has the index, term, chain and configuration filled in.
     * The application calls quorum_keyframe_done when the keyframe is on disk or has failed. */
    void (*keyframe)(void *ctx, const struct keyframe_meta *meta);
    /* Reports a change of leadership. `leads` is true only once this master leads and has applied the barrier (the
     * empty entry that starts its term), so that its state includes every write that was ever acknowledged. */
    void (*lead)(void *ctx, bool leads, uint64_t term);
    /* Delivers a message that the application on another master sent with quorum_send. */
    void (*receive)(void *ctx, uint64_t from, struct str bytes);
};

struct quorum_options {
    const char *cluster; /* The UUID of the cluster. */
    uint64_t id;         /* The ID of this master. */
    /* The member slots 1 to n. The list must be identical on every master. */
    const struct quorum_server *servers;
    unsigned server_count;
    struct host *host;
    struct disk *disk;
    struct quorum_net *net;
    struct quorum_fsm fsm;
    /* The heartbeat interval and the election timeout. 0 means 100 ms and 1000 ms. */
    unsigned heartbeat_ms, election_ms;
    bool may_be_quiet; /* Ticks may be further apart while nothing happens (quorum/quiet.h). */
    /* A keyframe is written after at least this many bytes of log (see quorum_keyframe_done). 0 means 32 MiB. */
    uint64_t keyframe_bytes;
    /* A keyframe is also written after this many entries. 0 means 100,000. */
    uint64_t keyframe_entries;
    /* How many entries before a keyframe stay in memory. If it is 0, they are limited by their size instead. */
    uint64_t trailing_entries;
    size_t piece_bytes; /* The limit for the bytes of entries in one message. 0 means 1 MiB. */
    /* The bytes of a keyframe in one message. 0 means 256 KiB, which is also the maximum. */
    size_t chunk_bytes;
    /* A peer gets no further entries while more than this many bytes are queued for it. As many bytes of applied
     * entries stay in memory, and older ones are read from disk when needed. 0 means 4 MiB. */
    size_t window_bytes;
    /* Bit k-1 disables guard Sk (guards/guards.h). Only the simulation uses it. */
    uint32_t guards_off;
    /* If there are several masters, those with empty logs wait for quorum_allow_founding before they elect a leader. */
    bool founds_when_told;
    /* The master joins an existing cluster. If its directory is empty, it waits until that cluster adds it, and
     * `servers` needs only its own address. */
    bool joins;
    /* The master follows another site, so quorum_start is never called. The quorum ignores the data directory, and
     * describes this master as its only member. */
    bool is_idle;
    /* The sentence that tells the operator how to replace this master, for the log line with which it exits if its disk
     * is stale. It may be NULL, and must outlive the quorum. */
    const char *replace_advice;
};

/* Returns the member slot of master `id` according to the member list in its data directory. Returns 0 if it does not
 * use a member list, in which case options.servers determines the slot. `joins` is the same as in struct
 * quorum_options. */
uint64_t quorum_stored_slot(struct store *s, uint64_t id, bool joins);
int quorum_open(struct quorum **out, const struct quorum_options *options, struct error *err);
/* Takes those steps of quorum_open and quorum_start that compare the options with the store, and writes nothing. The
 * store must have an identity, and may be read-only. Neither the host nor the network is used. */
int quorum_check_start(const struct quorum_options *options, struct error *err);
/* Bootstraps the log if it is empty, loads it, restores the state, and starts taking part in the cluster. fsm.restore
 * is called from inside this function, and so is fsm.apply if there is only one master. */
int quorum_start(struct quorum *q, struct error *err);
/* Makes the master ignore all further ticks and frames, as if it had crashed. Proposals and reads in progress may never
 * complete. */
void quorum_halt(struct quorum *q);
void quorum_close(struct quorum *q, void (*closed)(void *arg), void *arg);

/* On every connection, masters exchange a handshake message called the hello before any frame. It shows whether a disk
 * is stale (members/stale_disk.h) and which master holds which slot. The hello functions may be called only after
 * quorum_start.
 *
 * quorum_hello_write appends the quorum's part of the hello for slot `to` to `out`. */
void quorum_hello_write(struct quorum *q, uint64_t to, struct buf *out);
/* Checks the quorum's part of a peer's hello. `answer` is true if it is the response to our own hello, and false if the
 * peer opened the connection. If the result is not 0, no frame may be exchanged with the peer. E_GONE means that the
 * peer was removed from the cluster, and it must still be sent our hello so that it learns this. Terminates the process
 * if the hello proves that this master's disk is stale. */
int quorum_hello_check(struct quorum *q, uint64_t from, struct str bytes, bool answer,
                       struct error *err);

/* Call quorum_tick at the monotonic time that quorum_tick_due_ms returns, or earlier. Any event can move that time. It
 * is one heartbeat after the last tick, or about QUIET_HEARTBEATS while the quorum is quiet. */
enum { QUIET_HEARTBEATS = 3 };
void quorum_tick(struct quorum *q);
uint64_t quorum_tick_due_ms(struct quorum *q);
bool quorum_is_quiet(struct quorum *q);
/* Asks for a tick at every heartbeat for a while, because the caller has work that advances with the ticks. */
void quorum_end_quiet(struct quorum *q);
/* Call this at the end of every iteration of the event loop. A new commit index normally reaches the followers with the
 * next entry. Unless `entry_follows` says that one is about to be proposed, the index is sent now, so that reads and
 * watches on followers need not wait for a tick. A follower that has a read waiting gets it now in any case. */
void quorum_turn_ends(struct quorum *q, bool entry_follows);
/* The commit of minor entries is not sent separately to a follower that allows it, but with the next entry or
 * heartbeat. The application says which entries are minor as it applies them. */
void quorum_note_minor_entry(struct quorum *q, uint64_t index);
void quorum_allow_late_commits(struct quorum *q, uint64_t slot, bool allows);
/* Says that a client of this follower waits for what is committed now, like a read. */
void quorum_note_waiting_follower(struct quorum *q, uint64_t slot);
/* Handles a frame received from slot `from`. */
void quorum_deliver(struct quorum *q, uint64_t from, const void *bytes, size_t n);
/* Reports that the connection to the master in slot `id` went up or down. Safety does not depend on these reports. They
 * speed up elections and determine which peers count as connected, for example in quorum_send. */
void quorum_peer_up(struct quorum *q, uint64_t id, bool up);

/* What a watchdog remembers between two looks at the core thread. It starts out zeroed. */
struct stall_watch {
    uint64_t work, notice_ms; /* The work and the time at the last notice or before the stall. */
};
/* Decides whether a stall notice is due, and if so fills in all of it but the culprit. `turn_ms` is how long the core's
 * current turn has lasted, and `work` is that thread's counter (base/work.h). Call it at least once per heartbeat.
 * Unlike the other functions, it may be called on any thread. */
bool quorum_watch_stall(const struct quorum *q, struct stall_watch *w, uint64_t at_ms,
                        uint64_t turn_ms, uint64_t work, struct stall_notice *out);
/* Handles a notice from an authenticated master, which may be this one. */
void quorum_note_stall(struct quorum *q, const struct stall_notice *n);
/* Returns the last notice of the master in this slot if that stall can have caused an election now, or else NULL. */
const struct stall_notice *quorum_recent_stall(const struct quorum *q, uint64_t slot);

/* quorum_propose proposes one entry with a copy of `payload`. `done` runs after a later event. Its status is 0 if
 * fsm.apply has been called for the entry, E_NOTLEADER if the entry is certainly not in the log, and E_UNKNOWN if it
 * may or may not be committed.
 *
 * If quorum_propose returns an error, `done` is never called. The errors are E_NOTLEADER, E_BUSY (another proposal is
 * in flight, or the disk is stuck) and E_TOOBIG (the limit is 8 MiB). */
typedef void quorum_done_fn(void *arg, int status, uint64_t index);
int quorum_propose(struct quorum *q, struct str payload, uint64_t first_revision, int64_t time_ms,
                   quorum_done_fn *done, void *arg);

/* quorum_read performs a linearizable read on any master. It calls `done` with 0 once every write that was acknowledged
 * anywhere before this call has been applied on this master. The status is E_NOTLEADER or E_TIMEOUT if no leader
 * responded in time. */
typedef void quorum_read_fn(void *arg, int status);
void quorum_read(struct quorum *q, quorum_read_fn *done, void *arg);

/* Reports that the application has received the entries from `first_index` on, but has not folded them yet. 0 means
 * that it has no such backlog. Those entries do not count as applied, so reads and fsm.lead wait for them. */
void quorum_set_backlog(struct quorum *q, uint64_t first_index);

/* Sends a message to the application on the master in slot `to`. Messages may be lost, and their order is preserved
 * only within one connection. Returns E_CLOSED if the peer is not connected, and E_TOOBIG for more than 8 MiB. */
int quorum_send(struct quorum *q, uint64_t to, struct str bytes);

/* Removes the entries up to last_index, which must have been applied, from libraft's memory. To do so, it triggers a
 * keyframe after the entry that is being applied, or after the next one. A follower that lacks those entries is then
 * sent a keyframe. */
void quorum_forget_entries(struct quorum *q, uint64_t last_index);

/* Reports that the keyframe requested through fsm.keyframe is on disk or has failed. `bytes` is the size of its
 * records. That size raises the keyframe_bytes threshold if it is larger, so that a large state is not rewritten too
 * often. */
void quorum_keyframe_done(struct quorum *q, const struct keyframe_meta *meta, uint64_t bytes,
                          int status);

/* Permanently replaces a lost master. Its slot goes to the next ID, which is stored in *out_member, and the lost master
 * is rejected from now on. `done` works as for quorum_propose. Repeating an interrupted replacement completes it.
 * Returns E_EXISTS if *out_member has already replaced the master. The other errors come with a message for the
 * operator:
 *   E_NOTLEADER  This master is not the leader.
 *   E_NOTFOUND   There is no such master.
 *   E_CONFLICT   The master is alive.
 *   E_CLOSED     Too few other masters are connected.
 *   E_BUSY       Another replacement is in progress. */
int quorum_replace(struct quorum *q, uint64_t lost, int64_t time_ms, uint64_t *out_member,
                   quorum_done_fn *done, void *arg, struct error *err);
/* Returns the ID of the master that holds the slot, or 0 if the slot is free or does not exist. */
uint64_t quorum_member(const struct quorum *q, uint64_t slot);
/* Returns the highest master ID in this master's log, including changes that are not committed yet. */
uint64_t quorum_last_id(const struct quorum *q);

/* quorum_change_members changes the membership of a running cluster (members/roster.h), one change at a time:
 *   QUORUM_ADD     Adds a master at `address`, which first receives the log and then becomes a voter. Its ID is
 *                  stored in *out_member.
 *   QUORUM_REMOVE  Removes `member` permanently.
 *   QUORUM_MOVE    Changes the address of `member` to `address`.
 *
 * `done` works as for quorum_propose. The errors come with a message for the operator:
 *   E_EXISTS     The change has already been made.
 *   E_NOTLEADER  This master is not the leader.
 *   E_NOTFOUND   There is no such master.
 *   E_CONFLICT   The change is not allowed, and the message says why.
 *   E_CLOSED     Too few masters are connected.
 *   E_BUSY       The previous change is not complete.
 *   E_LOCKED     `member` is the leader and must first step down (quorum_resign). */
enum quorum_change_kind { QUORUM_ADD, QUORUM_REMOVE, QUORUM_MOVE };
struct quorum_change {
    enum quorum_change_kind kind;
    uint64_t member;
    const char *address;
    int64_t time_ms;
};
int quorum_change_members(struct quorum *q, const struct quorum_change *change,
                          uint64_t *out_member, quorum_done_fn *done, void *arg, struct error *err);
/* Sets whether all masters are known to support membership changes. Older versions would misread such a change, so the
 * first one is rejected until this is set. */
void quorum_allow_changes(struct quorum *q, bool allowed);
/* Makes this master step down as leader at its next tick, and not campaign for five election timeouts. It has no effect
 * while too few voters are connected to elect another leader. */
void quorum_resign(struct quorum *q);
/* Returns the slot of the master with this ID. `hello` is what that master sent (quorum_hello_write), and may be
 * empty. */
uint64_t quorum_slot(const struct quorum *q, uint64_t id, struct str hello);
struct quorum_seat {
    uint64_t member; /* The ID of the master that holds the slot, or 0 if it is free. */
    bool votes;
    const char *address; /* The address at which the other masters reach it. */
};
/* Describes a slot, whose number is between 1 and quorum_slots. */
struct quorum_seat quorum_seat(const struct quorum *q, uint64_t slot);
unsigned quorum_slots(const struct quorum *q);
uint64_t quorum_own_slot(const struct quorum *q);
/* Returns whether the log has never held an entry from a leader, which means that the cluster is new or that this
 * master's data is missing. */
bool quorum_is_blank(const struct quorum *q);
/* Lets the masters elect a leader, which starts a new cluster. Call it when all masters are connected and their logs
 * are empty (quorum_is_blank). */
void quorum_allow_founding(struct quorum *q);
/* Returns false if this master is new or replaces another one, and has not caught up yet. */
bool quorum_can_vote(const struct quorum *q);
static inline uint64_t quorum_slot_of(uint64_t id, unsigned slots)
{
    return (id - 1) % slots + 1;
}

/* quorum_stand_back makes this master avoid the leadership, either whenever another master can be elected or always.
 * The application uses it for problems such as a wrong clock or key. The master still votes and acknowledges entries.
 * It may be called at any time after quorum_open. */
enum stand_back { STAND_BACK_NOT, STAND_BACK_IF_POSSIBLE, STAND_BACK_ALWAYS };
void quorum_stand_back(struct quorum *q, enum stand_back how);

struct quorum_status {
    const char *role; /* One of "leader", "follower", "candidate" and "unavailable". */
    bool leads;       /* The value that was last passed to fsm.lead. */
    uint64_t leader_id, term, commit_index, applied_index, last_index, stored_index, keyframe_index;
    /* When this master last heard from another master that was the leader, or 0 if it has not since it started. */
    uint64_t heard_ms;
    uint64_t resigned_term; /* The last term whose leadership this master gave up on purpose. */
};
struct quorum_status quorum_status(const struct quorum *q);
/* Returns whether the master in slot `id` is connected. This master's own slot always is. */
bool quorum_is_up(const struct quorum *q, uint64_t id);
/* Returns the number of counters, and points to their names and values. They count how often each guard and rare branch
 * ran (for example "S2_clamped"), for tests and metrics. */
unsigned quorum_marks(const struct quorum *q, const char *const **names, const uint64_t **counts);
