/* Simulates one cluster with two or three sites. README.md in this directory describes the profiles and the checks.
 *
 * The masters, their disks and the event queue are those of the other profiles. Everything else is separate, because
 * the other checkers assume a single log, and the other links assume that a master never changes its member slot. */
#pragma once

#include "disk/medium.h"
#include "sites/site_hooks.h"

#include "api/encoding/seal.h"
#include "master/sites/sites_internal.h"

#include <inttypes.h>

/* The machine at position p belongs to site p / SITE_MACHINES. */
enum { SITE_MACHINES = 3, BRANCHES_MAX = 128 };
#define SIM_CLUSTER "11111111-2222-4333-8444-555555555555"
/* Every Secret contains this text before it is encrypted. */
#define SECRET_TEXT "nobody-may-read-this"
#define ROGUE_API   "rogue:6443"

enum site_profile { PROFILE_SITES, PROFILE_RIVALS, PROFILE_SWITCHES, PROFILE_ROGUE };

/* What one revision of a branch did. */
struct revision_fact {
    bool changes_object, has_digest;
    enum event_type type;
    uint64_t value; /* The value that a client wrote, or 0. */
    struct digest digest;
};

/* A branch of the log. The first master that stores or folds a part of it defines that part. */
struct branch {
    struct site_branch of;
    struct branch *parent;
    unsigned number;
    struct buf facts;  /* An array of struct revision_fact, starting at the fork or the skip. */
    struct buf chains; /* An array of struct digest, starting at the fork. */
    unsigned voters;   /* The number of its first voters. */
    bool changes_members;
};

/* A write that a client saw succeed. */
struct acknowledged {
    struct branch *branch;
    uint64_t revision, value;
};

/* A rewind that a master has begun, and the revisions that its backup was found to hold. */
struct rewind_record {
    struct sim_master *m;
    struct branch *from, *to;
    bool voted, is_read, has_backup;
    uint64_t fork_revision, last_term, last_index;
    uint64_t first_revision, last_revision;
};

struct machine {
    char api[16], node[16], peer[16];
    struct quorum_server server;
    const char *node_address;
    /* The operator has yet to register this machine as a follower. */
    bool waits_to_follow;
    struct branch *branch; /* The branch that its log belongs to. */
    struct branch *heard;  /* The branch that its site file was last seen to name. */
    bool voted;            /* Its last process was a voter. */
    uint64_t image_key;    /* The follower's key in the older copy of its disk, or 0. */
    uint64_t unlisted_since_us;
};

/* An outgoing Raft connection. */
struct raft_link {
    uint64_t member;
    char address[MEMBER_ADDRESS_MAX];
    struct master_process *to; /* It is NULL while the connection is down. */
    uint64_t number, own_slot, last_at, cut_since_us;
};

/* What a process has in addition to struct master_process. */
struct site_process {
    struct master_process *proc;
    struct site_net net;
    struct site_options options;
    struct raft_link links[MEMBER_SLOTS];
    /* The number of the connection on which each slot's frames are accepted. */
    uint64_t incoming[MEMBER_SLOTS];
    struct branch *branch;
    uint64_t checked_index;
    bool is_fenced;
    uint64_t fenced_at; /* The revision of its state when it heard of its successor. */
};

struct site_sim {
    enum site_profile profile;
    unsigned site_count;
    int wrong_key_site; /* The site whose masters have another seal key, or -1. */
    struct machine machines[MASTERS_MAX];
    /* Until when a machine cannot open a connection to another one. */
    uint64_t cut_until[MASTERS_MAX][MASTERS_MAX];
    uint64_t next_link;
    unsigned falsified; /* How many responses per thousand carry a falsified entry. */
    struct branch branches[BRANCHES_MAX];
    unsigned branch_count;
    struct buf acknowledged, rewinds; /* Arrays of struct acknowledged and struct rewind_record. */
    bool operator_rests;
    /* The operator has given up a disk that may have held the only copy of lost changes. */
    bool discarded_changes;
    uint64_t longest_write_us;
    struct {
        unsigned switches, promotions, yields, removals, lost, gone, welcomes, distrusted;
    } counts;
};

#define ARRAY_OF(type, b) ((type *)(b).data)
#define COUNT_IN(type, b) ((b).len / sizeof(type))

static inline bool profile_promotes(const struct sim *s)
{
    return s->sites->profile == PROFILE_SITES || s->sites->profile == PROFILE_RIVALS;
}
static inline struct machine *machine_of(const struct sim_master *m)
{
    return &m->sim->sites->machines[m->position];
}
static inline const char *machine_site(const struct sim_master *m)
{
    static const char *const names[] = {"east", "west", "north"};
    return names[m->position / SITE_MACHINES];
}
static inline bool machines_are_cut(const struct sim_master *from, const struct sim_master *to)
{
    return from->sim->sites->cut_until[from->position][to->position] > from->sim->now_us;
}
static inline bool machine_has_wrong_key(const struct sim_master *m)
{
    return m->sim->sites->wrong_key_site == (int)(m->position / SITE_MACHINES);
}

/* --- site_process.c --- */
extern const struct seal_keys cluster_seal_keys;
/* Returns the running process of a random machine, or NULL if that machine is down. */
struct master_process *process_pick(struct sim *s);
/* Returns a process that acts as the leader of `b`, or of the newest branch that has one if `b` is NULL. */
struct master_process *process_find_leader(struct sim *s, const struct branch *b);
/* Stops the master for good, and frees its machine. */
void machine_retire(struct sim_master *m, const char *why);
void machine_clear(struct sim_master *m);

/* --- raft_links.c, site_calls.c --- */
void raft_links_init(struct master_process *proc, const struct core_options *o);
void raft_links_start(struct master_process *proc);
uint64_t network_delay_us(struct sim *s);
void site_calls_init(struct master_process *proc);

/* --- branches.c --- */
/* Returns the current branch of the view, and records it if it is new. */
struct branch *branch_of_view(struct sim *s, const struct site_view *v);
/* Returns whether `b` is `ancestor` or descends from it. */
bool branch_descends(const struct branch *b, const struct branch *ancestor);
/* Returns the branch that wrote this revision of the history of `b`. */
struct branch *branch_owner(struct branch *b, uint64_t revision);
/* Returns whether the history of `b` has the revision that `seen` has. */
bool branch_shares(struct branch *b, struct branch *seen, uint64_t revision);
/* Returns NULL if the history of `b` skips the revision. */
struct revision_fact *branch_fact(struct branch *b, uint64_t revision);
/* Fails unless `c` is the first change of an object after the revision `at` in the history of the process. */
void branch_check_next(struct master_process *proc, uint64_t at, const struct feed_change *c);
void branches_subscribe(struct master_process *proc);
void branches_check_process(struct master_process *proc);

/* --- writers.c, watchers.c, site_nodes.c, rogue.c --- */
void writers_start(struct sim *s);
void writers_send_secret(struct master_process *proc);
void watchers_start(struct sim *s);
void watchers_listen(struct master_process *proc);
void site_nodes_start(struct sim *s);
void site_nodes_attach(struct master_process *proc);
void rogue_start(struct sim *s);
void rogue_check_process(struct master_process *proc);

/* --- losses.c --- */
/* Call this before site_start. */
void losses_note_rewind(struct master_process *proc);
/* Reads the backups on the disk of a stopped master. */
void losses_read(struct sim_master *m);
void losses_check(struct sim *s, struct branch *last);

/* --- site_operator.c, site_faults.c, site_repair.c --- */
void site_operator_start(struct sim *s);
void site_operator_ask(struct master_process *proc, enum site_verb verb, const char *subject);
/* Registers the follower with the leader. If `m` is not NULL, it then starts with an empty disk. */
void site_operator_register(struct master_process *leader, const struct site_master *follower,
                            struct sim_master *m);
void site_faults_start(struct sim *s);
void site_faults_cut_site(struct sim *s, unsigned site, uint64_t us);
void site_faults_cut_machine(struct master_process *proc, uint64_t us); /* It accepts NULL. */
/* Ends the faults, acts as an operator would, and returns the branch on which all masters have converged. */
struct branch *site_repair(struct sim *s);
