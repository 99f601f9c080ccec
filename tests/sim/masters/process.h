/* A master, and its process from start to end.
 *
 * A struct sim_master is one position in the cluster with its disk. Each incarnation of its
 * process is a struct master_process. A crash marks the process dead and drops its events. Its
 * memory is never freed, as after kill -9. */
#pragma once

#include "engine/events.h"

#include "actors/admission/issuers/account_tokens.h"
#include "actors/objects/command/review.h"
#include "actors/remote_nodes/remotes.h"
#include "actors/system/gate_status.h"
#include "master/core.h"
#include "store/disk.h"

struct medium;

struct sim_committer {
    struct disk disk;
    struct master_process *process;
    struct list jobs, answers; /* jobs to be written; written jobs that are not answered yet */
    bool busy;
    uint64_t stuck_until, busy_since;
};

struct feed_check { /* a listener on the feed of one master, see checks/feed.c */
    struct feed_listener listener;
    struct master_process *process;
    bool started;
    uint64_t at;
};

struct sim_token_issuer {
    struct token_issuer base;
    const struct sim_master *m;
};

struct master_process {
    struct sim_master *m;
    uint64_t incarnation;
    bool dead, turn_scheduled, edge_turn_scheduled, alarm_set;
    uint64_t paused_until;
    uint64_t tick_us, tick_due_ms; /* The next tick in the simulation's time, and in the core's. */
    uint64_t cost, steps; /* The total that host.cost returns, and the number of its calls. */
    uint64_t turn_us;     /* The virtual time that the steps of the current turn have taken. */
    uint64_t longest_turn_us;
    struct host host;
    uint64_t clock_base_us, clock_jump_us, born_us;
    struct inbox inbox, home; /* of the core thread, and of the edge thread */
    struct quorum_net net;
    struct bulk bulk;
    struct sim_committer committer;
    struct store *store;
    struct core core;
    struct subscriber observer;
    struct feed_check watch;
    struct remote_edge edge;
    struct api_server *api_server; /* its HTTP API */
    struct sim_token_issuer issuer;
    struct reviewer reviewer;
    struct site_process *site; /* It is NULL if the cluster has only one site. */
    uint64_t differs_since_us; /* its state differs from the others'; 0: it does not */
};

struct sim_master {
    struct sim *sim;
    unsigned position;
    uint64_t id; /* of the master that has this position now; a replacement gets a new one */
    char *dir;
    struct master_process *process; /* NULL: stopped */
    uint64_t incarnations, restart_at;
    int clock_ppm;
    int64_t wall_offset_ms;
    struct medium *medium;
    bool copy_damaged; /* one copy of a pair was damaged, which loses nothing */
    /* Its disk lost durable data, so this master may answer with errors or refuse to start. */
    bool tainted;
    /* The disk was emptied or replaced by an older copy: the others must refuse this master. */
    bool makes_other_state; /* odd_master.c */
    bool unmounted;         /* its directory is kept elsewhere, see disk_unmount */
    bool disk_replaced;
    bool excluded; /* it refused to start or was refused, and is not started again */
    bool joining;  /* a replacement that has not caught up yet, or a master that was added */
    bool absent;   /* there is no master here */
    bool added;    /* it joined the running cluster */
    bool leaving;  /* it is being removed, or was */
    struct quorum_server own_server; /* of a master that was added */
    /* The present disk was damaged, and is not known to be repaired. */
    bool damaged;
    uint64_t image_us, image_index; /* the older copy of its disk that is kept; 0: none */
    bool was_damaged;               /* Some disk of this position was damaged at some time. */
    /* Since when it has failed to report damage: the process, its scrub rounds then, and the end of two more. */
    struct repair_watch {
        uint64_t incarnation, rounds, scrubbed_us;
    } repair_watch;
    uint64_t scrub_settled_round, scrub_settled_incarnation;
    char name[16];
};

/* --- process_start.c --- */
void master_start(struct sim_master *m);
void master_start_later(struct sim_master *m, uint64_t us);
/* Crashes the process (kill -9), in some cases with a loss of power. */
void master_crash(struct sim_master *m, const char *why);
void master_exited(struct sim *s); /* the process of the current event has stopped itself */
/* The crash that was due in the middle of the last event. */
void master_crash_now(struct sim *s);
/* Keeps what checkers and reports need of it. */
void process_record_end(struct master_process *proc);
void process_end(struct sim_master *m, bool abandoned);

/* --- process.c, committer.c --- */
struct master_process *process_new(struct sim_master *m); /* not started yet */
void process_started(struct master_process *proc);        /* its ticks begin */
void process_wake(struct master_process *proc);
void process_pause(struct master_process *proc, uint64_t us);
uint64_t process_now_us(struct master_process *proc);
struct sim_master *sim_leader(struct sim *s); /* the one with the highest term; NULL: none */
void sim_committer_init(struct sim_committer *d, struct master_process *proc);
bool sim_committer_drain(struct sim_committer *d, bool answers); /* false: the disk was full */

/* --- slow_work.c: the cost of steps, and stalls of the core thread --- */
/* Disables both defenses against slow work: steps seem to cost nothing, and watchdogs send no notices. */
#define GUARD_SLOW_WORK (1u << 31)
uint64_t process_cost(struct host *h);
/* Pauses the process for `us`, except for its watchdog. It makes progress during the first `busy_us`. */
void process_stall(struct master_process *proc, uint64_t us, uint64_t busy_us);

/* --- odd_master.c: masters with another key, or of another build --- */
void odd_master_options(struct master_process *proc, struct core_options *o);
const struct seal_keys *odd_master_seal_key(const struct sim_master *m);
struct change;
void odd_master_check(struct sim *s, const struct change *c);
/* After each entry. True: the state is wrong on purpose. */
bool odd_master_folded(struct master_process *proc);
void odd_master_correct(struct sim_master *m); /* kills the master, if its state is wrong */

/* --- reviewer.c --- */
struct reviewer *sim_reviewer(struct master_process *proc);

/* --- process_stop.c --- */
/* As SIGTERM does; the master starts again after away_us. */
void master_stop(struct sim_master *m, uint64_t away_us);
void stops_play(struct sim *s);
unsigned masters_present(const struct sim *s);

/* --- peer_links.c --- */
struct peer_link { /* from one master to another */
    bool up, cut;
    uint64_t epoch, last_at, stalled_until;
    size_t queued;
};
void net_init(struct master_process *proc);
void net_process_started(struct sim_master *m);
void net_process_ended(struct sim_master *m);
void net_break(struct sim *s, unsigned from, unsigned to);
void net_cut(struct sim *s, unsigned from, unsigned to, bool cut);
void net_stall(struct sim *s, unsigned from, unsigned to,
               uint64_t us); /* the receiver reads nothing for this time */

/* --- api_server.c, network/vnet_tcp.c --- */
struct api;
struct vnet;
void api_server_open(struct master_process *proc);
void api_server_turn(struct master_process *proc); /* after the tasks of the edge thread */
void api_server_process_ended(struct master_process *proc);
struct api *api_server_api(struct master_process *proc);
void vnet_draw(struct sim *s);
