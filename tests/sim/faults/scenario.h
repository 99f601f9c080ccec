/* Scenarios: faults in a certain order. Random faults rarely come in the order that a rare defect
 * needs. A scenario is a list of steps, each with a condition on the state of a master, and
 * actions that follow when it is met. Masters have the roles A to F. A scenario reads the state of
 * the masters after every event, but injects only faults that could happen. If a condition is not
 * met in time, all faults are repaired and the scenario starts again, so one run plays it several
 * times.
 *
 * In the comments below, X is the master in `role`, and Y the one in `other`. */
#pragma once

#include "sim.h"

enum condition {
    WHEN_NOW, /* immediately */
    /* X leads. The first step that names a role assigns it to a master that meets the condition. */
    WHEN_LEADS,
    WHEN_READY,        /* X leads, and the barrier of its term is applied */
    WHEN_UNCOMMITTED,  /* X has an entry on its disk that is not committed */
    WHEN_WRITES,       /* X has a write that has not reached the disk */
    WHEN_CAMPAIGNS,    /* X is a candidate, after the pre-vote */
    WHEN_FOLLOWS,      /* X knows Y as the leader */
    WHEN_COMMITS,      /* X has committed the noted entry */
    WHEN_HAS_KEYFRAME, /* X has a keyframe at the noted entry */
    WHEN_STORES,       /* X has the noted entry on its disk */
    WHEN_RECEIVES,     /* X receives a keyframe */
    WHEN_BACKFILLS,    /* X fetches the entries that its log lacks before a keyframe */
    WHEN_INSTALLS,     /* X has received a keyframe and replaces its log with it */
};

/* How masters start for the first time; later starts are right. See masters/odd_master.c. */
enum odd_start {
    ODD_NOTHING,
    ODD_SEAL_KEY, /* one master has another seal key */
    ODD_BUILD,    /* all are of an earlier build */
};

enum action {
    DO_NOTHING,
    DO_ASSIGN,     /* gives the role X to any master without one */
    DO_NOTE_ENTRY, /* notes the last entry of X */
    DO_ISOLATE,    /* cuts X off from all others */
    DO_REJOIN,     /* reconnects X to all others */
    DO_CUT,        /* cuts the connections between X and Y */
    DO_RECONNECT,  /* restores them */
    DO_STALL_LINK, /* what X sends to Y hangs for six election timeouts, and the connection does not break */
    DO_CRASH,
    DO_START,
    DO_STALL_DISK,              /* the disk of X completes no writes */
    DO_RESUME_DISK,             /* ends the stall */
    DO_CRASH_IN_WRITE,          /* crashes X in the middle of a write */
    DO_CRASH_IN_NEXT_WRITE,     /* does so within as many calls as storing a term takes */
    DO_SCRATCH_LOG,             /* makes the old entries of X unreadable */
    DO_LOSE_SEGMENT,            /* deletes the newest segment of X, which is stopped */
    DO_SCRATCH_NEWEST_KEYFRAME, /* damages the newest keyframe of X */
    DO_SCRATCH_KEYFRAMES,       /* damages all keyframes but the newest of X */
    DO_TRANSFER,                /* asks the leader X to transfer the leadership to Y */
    DO_TIMEOUT_NOW,      /* X receives from Y the message that ends a transfer: campaign at once */
    DO_SET_CLOCK,        /* the wall clock of X is an hour wrong */
    DO_CORRECT_CLOCK,    /* it is right again */
    DO_MAKE_OTHER_STATE, /* X folds entries like no other master, until it starts again */
    DO_UNMOUNT,          /* X, which is stopped, finds an empty directory at its next start */
    DO_MOUNT,            /* X is killed, and has its old directory again */
    DO_DEMOTE,           /* asks the leader X to take the vote of Y away */
};

struct scenario_act {
    enum action action;
    char role, other;
};

struct scenario_step {
    enum condition condition;
    char role, other;
    unsigned delay_ms; /* the actions follow after a random time up to this */
    struct scenario_act acts[8];
};

/* A profile for one purpose: a small cluster and a list of steps. */
struct scenario {
    const char *name;
    unsigned masters, clients;
    unsigned nodes;                                    /* 0: one */
    uint64_t delay_min, delay_max, disk_min, disk_max; /* us */
    bool reorder;
    bool scrubs;      /* the masters check their disks all the time */
    unsigned seconds; /* 0: 10 */
    size_t segment_bytes;
    uint64_t keyframe_entries, trailing_entries;
    size_t piece_bytes, window_bytes;
    enum odd_start odd_start;
    struct scenario_step steps[14]; /* ends with an empty one */
    /* Replaces the steps in a scenario that checks its own outcome. It runs with the default timeouts. */
    void (*play)(struct sim *s);
};

/* --- slow_scenarios.c --- */
void slow_steps_play(struct sim *s);
void stalls_play(struct sim *s);
void slow_disks_play(struct sim *s);

/* --- erasure_scenario.c --- */
void erased_base_play(struct sim *s);

/* --- device_scenario.c --- */
void devices_play(struct sim *s);

extern const struct scenario scenarios[];
extern const unsigned scenario_count;
const struct scenario *scenario_find(const char *name);
