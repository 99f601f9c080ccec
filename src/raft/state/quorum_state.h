/* What a quorum holds in memory, shared by the files of src/raft. Nothing outside src/raft and the
 * tests includes this. Core's thread only. */
#ifndef LOGSHIP_RAFT_STATE_QUORUM_STATE_H
#define LOGSHIP_RAFT_STATE_QUORUM_STATE_H

#include "base/list.h"
#include "base/rate_limit.h"
#include "base/trace.h"
#include "raft/quorum.h"
#include "raft/state/marks.h"
#include "raft/state/member_history.h"
#include "raft/wire/wire.h"

#include <raft.h>

enum {
    PIECE_BYTES = 1024 * 1024,         /* entries of one AppendEntries on the wire */
    CHUNK_BYTES = 256 * 1024,          /* of a keyframe on its way to a follower */
    TRAILING_BYTES = 16 * 1024 * 1024, /* of entries kept in memory behind a keyframe */
    TRAILING_AT_START = 256,           /* entries before the keyframe that a start loads */
    MEMBERS_MAX = STORE_PEERS_MAX,
    HELD_MAX = 64, /* messages that wait for the disk; more are dropped (the sender repeats) */
    PROGRESS_PROBE = 0,
    PROGRESS_SNAPSHOT = 2, /* libraft's raft_progress.state while a snapshot is on its way */
};

/* A callback that waits for the end of the event (dispatch.h). */
struct deferred {
    struct list link;
    void (*run)(struct quorum *q, struct deferred *d);
};

/* What lower folders call in higher ones without knowing them. quorum.c fills it in. */
struct quorum_hooks {
    void (*after_raft_call)(struct quorum *q); /* looks for a change of leadership */
    bool (*serve_reads)(struct quorum *q); /* true: callbacks ran, which may have brought more */
    void (*after_event)(struct quorum *q); /* notes a new commit index */
    void (*try_close)(struct quorum *q);   /* frees q when nothing is at work any more */
    void (*retry_held)(struct quorum *q);  /* a write that messages waited for is on disk */
    void (*drop_held)(struct quorum *q);   /* forgets the messages that wait */
};

/* A member slot: a place in Raft's configuration, held by one master at a time (membership.h). */
struct peer {
    uint64_t id;       /* of the slot: libraft's server id, 1 to n */
    uint64_t member;   /* id of the master that holds the slot */
    uint64_t admitted; /* id of the master whose hello from there was accepted last; 0: none */
    char address[MEMBER_ADDRESS_MAX];
    uint64_t round_index, round_ms; /* of a learner: it catches up to there (member_change.c) */
    bool abstains;                  /* a learner: it said last that it would not vote yet */
    struct store_peer hello;        /* what that hello said about its disk (stale_disk.h) */
    bool up, lost;                  /* lost: it was up, and is not any more */
    uint64_t heard_ms;              /* its last AppendEntries */
    uint64_t sent_commit;           /* the highest commit index that this leader sent to it */
    struct rate_limit warnings;     /* log lines about its bad frames */
    struct list sends; /* struct send_op: requests of libraft that wait for the socket */
    struct keyframe_source *source;
    bool reading_records;   /* for its backfill, at the disk */
    unsigned read_failures; /* of those reads, in a row */
};

/* The highest entry that this term's leader and this server are known to agree on (S2, S3). */
struct accepted {
    uint64_t term, match;
};

struct proposal { /* proposal.h */
    struct raft_apply apply;
    struct raft_buffer buffer;
    bool active;
    quorum_done_fn *done;
    void *arg;
    int status;
    uint64_t index;
    struct deferred submit, finish;
};

struct read_round {
    bool active;
    bool asking; /* a follower asks the leader; else this server leads and pings the others */
    uint64_t nonce, term, index, started_ms, leader;
    uint64_t answered; /* bit set of servers, by position */
};

struct reads {             /* reads.h */
    struct list waiting;   /* for the next round */
    struct list in_round;  /* of the round that is going on */
    struct list confirmed; /* index known, waiting to be applied */
    struct read_round round;
    bool paused;          /* no new round before the next tick */
    uint64_t incarnation; /* random; answers to an earlier process are recognised by it */
    uint64_t last_nonce;
};

struct stale_disk { /* stale_disk.h */
    struct stale_disk_evidence known;
    struct stale_disk_evidence saved; /* on disk, or on its way there */
    struct store_peer at_start;       /* term and last index on the disk when this process began */
    uint64_t version, saved_ms;
    uint64_t stored_before_install; /* libraft's last_stored is 0 during an install */
    bool saving;
    struct store_incarnations incarnations; /* incarnations.h */
};

struct quorum {
    struct quorum_options options; /* options.id: of our member slot */
    uint64_t member;               /* id of this master */
    struct peer *peers;            /* one for each member slot, our own included */
    unsigned self;                 /* position of our own */
    unsigned founders;             /* length of options.servers */
    const struct quorum_hooks *hooks;
    struct raft raft;
    struct raft_io io;
    struct raft_fsm fsm;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;

    /* dispatch.h */
    unsigned depth, in_raft;
    bool started, closing, event_requested;
    bool founds; /* quorum_found was called (founding.h) */
    struct list deferred;
    unsigned jobs; /* at the disk, of any type */
    void (*closed)(void *arg);
    void *closed_arg;
    raft_io_close_cb io_closed;

    /* leadership */
    unsigned short seen_state;
    uint64_t seen_term, seen_commit;
    struct raft_barrier barrier;
    uint64_t barrier_index, barrier_term; /* of the own-term barrier while leader */
    bool leads;                           /* as last reported to fsm.lead */
    uint64_t leads_term;
    enum stand_back stands_back; /* stand_back.h */
    uint64_t no_other_leads_since_ms;

    /* disk */
    uint64_t log_last;     /* the last index submitted */
    bool ahead;            /* the log on disk may go on behind log_last (backfill.h) */
    unsigned storing;      /* fetched records at the disk */
    unsigned writes, cuts; /* appends and truncations at the disk */
    bool installing;       /* a DISK_RESET is at the disk, or its keyframe is being restored */
    uint64_t committed_hint;
    uint64_t last_tick_ms;

    struct accepted accepted;
    struct list held; /* struct held_message: waiting for the disk */
    unsigned held_count;
    struct proposal proposal;    /* of the application */
    struct proposal replacement; /* of a member, or another change of the members */
    struct proposal promotion;   /* of a learner */
    struct reads reads;
    struct stale_disk stale_disk;

    /* keyframes */
    uint64_t keyframe_index; /* of the newest that libraft knows */
    uint64_t forget_index;   /* see quorum_forget_entries */
    uint64_t since_bytes;    /* of commands applied since */
    uint64_t keyframe_size;  /* of the last one that this process wrote, or 0 */
    uint64_t retry_keyframe_ms;
    bool renew, renewing; /* the newest cannot be read; an entry is on its way to make another */
    struct raft_barrier renewal;
    unsigned gets;                    /* libraft waits for a descriptor of the newest */
    struct raft_io_snapshot_put *put; /* libraft waits for our keyframe */
    raft_io_snapshot_put_cb put_cb;
    uint64_t put_index;
    bool put_ending;
    struct deferred put_done, close_reads;
    int put_status;
    int load_status;                /* why io_load failed */
    bool restored_early;            /* quorum_start restored it before libraft asked */
    uint64_t loaded_revision;       /* keyframe that io_load gives to libraft; UINT64_MAX: none */
    struct keyframe_target *target; /* one that this server is receiving */
    uint64_t last_stream;

    /* roster.h */
    bool lists_members;         /* the slots are those of `members`, not those of the bootstrap */
    bool members_unsaved;       /* there was no room to store `members` */
    struct member_list members; /* the newest list that is known to be committed */
    struct member_history history;     /* the lists in our own log */
    uint64_t configured[MEMBER_SLOTS]; /* the masters that libraft's progress is about */
    bool may_change_members;           /* all masters know of it: see quorum_allow_changes */
    uint64_t resigns_until_ms;

    uint64_t marks[MARK_COUNT];
};

static inline void mark(struct quorum *q, enum mark which)
{
    q->marks[which]++;
}
static inline uint64_t now_ms(const struct quorum *q)
{
    return q->options.host->monotonic_ms(q->options.host);
}
static inline unsigned election_ms(const struct quorum *q)
{
    return q->options.election_ms;
}
static inline bool is_leader(const struct quorum *q)
{
    return q->raft.state == RAFT_LEADER;
}
/* Leads, and its own-term barrier is applied: its commit index covers every acknowledged entry. */
static inline bool is_ready(const struct quorum *q)
{
    return is_leader(q) && q->leads && q->leads_term == q->raft.current_term;
}

#endif
