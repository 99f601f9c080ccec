/* The simulation runs a whole cluster in one thread: real masters (struct core, libraft, store)
 * and simulated nodes and clients, with a virtual clock, network, disk and random source. The seed
 * determines everything. Times are in microseconds. Each seed runs in a process of its own, so
 * leaks and aborts end with it.
 *
 *   engine/    event queue, random numbers, log, replaced system calls
 *   masters/   master processes, their connections and their API
 *   disk/      disks with a page cache that loses unsynced writes
 *   network/   a virtual libuv for the HTTP API and its clients
 *   nodes/     simulated nodes
 *   clients/   simulated clients
 *   faults/    faults, profiles and scenarios
 *   checks/    what must hold, during a run and at its end
 *   sites/     the profiles with several sites, which have their own clients and checks
 *   runner/    the command line; many seeds */
#pragma once

#include "checks/checks.h"
#include "checks/lies.h"
#include "clients/clients.h"
#include "engine/events.h"
#include "faults/faults.h"
#include "masters/process.h"
#include "sites/site_hooks.h"

#include <setjmp.h>

enum { MASTERS_MAX = 9, NODES_MAX = 64, CLIENTS_MAX = 16, SIM_MARKS_MAX = 128 };

struct counts {
    uint64_t events, crashes, elections, faults, frames, entries, reads, restores, watched;
    uint64_t replaced; /* masters replaced by the operator */
    uint64_t members_changed;
    uint64_t stops;         /* orderly stops */
    uint64_t reviews;       /* questions to webhooks */
    uint64_t second_agents; /* for one node, refused */
    uint64_t by_kind[FAULT_COUNT], designed_ends;
    uint64_t wall_forward, wall_back, expired, outlived; /* checks/clocks.c */
};

struct sim {
    uint64_t seed, now_us, order, random, hash;
    struct master_process *running;          /* the process of the current event */
    struct sim_master *crash_pending;        /* it crashes at the end of the current event */
    jmp_buf event_exit;                      /* for processes that stop themselves */
    int64_t wall_ahead_max_ms;               /* how far any wall clock was ever ahead */
    int64_t wall_behind_max_ms;              /* or behind */
    unsigned power_loss;                     /* per mille of crashes */
    const struct disk_profile *disk_profile; /* NULL: the default */
    struct sim_event *heap;
    size_t count, capacity;
    unsigned master_count; /* places for masters; some are free if masters come and go */
    unsigned founders;     /* masters with which the cluster begins; 0: all */
    unsigned node_count, client_count, key_count, set_count;
    struct sim_master masters[MASTERS_MAX];
    struct quorum_server servers[MASTERS_MAX];
    const char *node_addresses[MASTERS_MAX];
    struct peer_link links[MASTERS_MAX][MASTERS_MAX];
    char root[80];
    struct profile profile;
    struct truth truth;
    struct history history;
    struct client clients[CLIENTS_MAX];
    struct kubelet *kubelets;
    struct node_watch *nodes;
    struct vnet *vnet;               /* between clients and the API */
    struct api_clients *api_clients; /* NULL: no clients of the HTTP API */
    struct raft_checker *raft_checker;
    struct scenario_run *scenario_run;
    uint64_t operator_random;
    const struct scenario *scenario; /* NULL: random faults */
    struct site_sim *sites;          /* It is NULL if the cluster has only one site. */
    struct counts counts;
    uint64_t marks[SIM_MARKS_MAX], delta_marks[DELTA_MARK_COUNT];
    uint64_t keyframe_entries, trailing_entries, next_value;
    uint64_t scrub_bytes_s; /* 0: no scrubbing */
    unsigned scrub_round_ms;
    const struct compression_limits *compression_limits; /* If NULL, nothing is compressed. */
    bool loses_entry;                 /* The run has destroyed every copy of an entry. */
    size_t segment_bytes;             /* of the log on disk */
    size_t chunk_bytes;               /* of keyframes between masters; 0: default */
    size_t piece_bytes, window_bytes; /* of entries between masters, see quorum.h; 0: default */
    const char *keep_past;            /* of all masters, or NULL */
    int64_t kept_ms;                  /* the age that it names */
    bool clocks_jump;                 /* faults/clock_jumps.c */
    unsigned heartbeat_ms, election_ms;
    uint64_t step_us; /* The virtual time that each step of a core takes, which is usually 0. */
    /* How long the current event has waited for syncs so far. Its clocks, and all that it causes, are that much later. */
    uint64_t synced_us;
    uint32_t guards_off;
    enum lie lie;
    unsigned lie_asked;
    bool faults_over;
    bool clients_active; /* clients send requests */
    bool verbose, raft_only;
    bool changes_members;                  /* faults/member_operator.c */
    bool workloads;                        /* the profile of that name, `admission` or `liar` */
    bool has_liar;                         /* The profile is `liar` (nodes/liar.c). */
    bool admission;                        /* the profile of that name */
    struct admission_info *admission_info; /* checks/admission.h; NULL: other profiles */
    struct workload_info *workload_info;   /* checks/workload_rules.c; NULL: other profiles */
    const unsigned char *without;          /* faults to leave out, by number */
    size_t without_size;
    unsigned at_most_clients, at_most_nodes; /* 0: as drawn */
    unsigned exact_masters;                  /* 0: as drawn; else at_most_nodes is exact, too */
    void (*on_end)(struct sim *s);           /* also called after a failure */
    char *log_lines[600];
    size_t log_count;
};

void sim_open(struct sim *s, uint64_t seed); /* profile_choose comes first */
void sim_behavior(struct sim *s); /* runs the whole seed; a violation ends it in sim_fail */
