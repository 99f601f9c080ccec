/* Simulated nodes: the state that sim.c (the nodes and their connections), sim_pod.c (their pods),
 * sim_status.c, sim_event.c, sim_usage.c, sim_resize.c and sim_like.c share.
 * One loop thread for all nodes of the process. */
#ifndef LOGSHIP_NODE_SIM_INTERNAL_H
#define LOGSHIP_NODE_SIM_INTERNAL_H

#include "base/rate_limit.h"
#include "node/link/master_link.h"
#include "node/node.h"
#include "node/pod/pod_allocation.h"

enum {
    SIM_TICK_MS = 10,
    SIM_WHEEL = 1024,
    SIM_LINKS_EACH = 500, /* nodes that share a connection to a master */
};

/* A timer wheel: pods that start or stop later, in one bucket for each tick (modulo SIM_WHEEL). */
struct sim_wheel {
    struct list buckets[SIM_WHEEL];
    uint64_t tick;  /* the last one handled */
    size_t waiting; /* pods in all buckets */
};

/* Real nodes, whose places simulated ones take. */
struct sim_like {
    struct buf packed; /* the list of Nodes */
    struct mp *nodes;  /* those that were ready */
    unsigned count, cap;
    unsigned pods; /* the most that one of them can run */
};

struct sim_node {
    struct master_link link; /* must not move in memory: libuv holds its timer's address */
    struct sim *sim;
    char *name;
    unsigned number;
    const struct mp *like; /* the Node whose place it takes, or NULL */
    int64_t ready_since_s;
    struct map pods; /* uid -> sim_pod */
    uint64_t *slots; /* bit set of the pod addresses in use */
    uint64_t sync;   /* number of the connection to the masters, raised at each welcome */
    unsigned pending_resizes;
};

struct sim {
    struct simnodes_options options; /* count: of all nodes */
    struct sim_like like;
    uv_loop_t loop;
    struct masters masters;
    char id[32];           /* of this process: others with the same nodes are refused */
    struct docs docs;      /* equal bodies are stored once: pods of one template share theirs */
    struct doc *last_body; /* of the pod received last */
    bool last_is_measured; /* of that body: see sim_play */
    struct sim_wheel wheel;
    uv_timer_t ticker;
    uv_signal_t signals[2];
    struct sim_node *nodes;
    unsigned stopped;
    uint64_t events;
    struct rate_limit event_rate;
};

/* EXITED: the containers have ended, which the masters may not know yet; ENDED: the masters hold a
 * final phase. */
enum sim_state { SIM_STARTING, SIM_RUNNING, SIM_EXITED, SIM_ENDED, SIM_STOPPING, SIM_GONE };

/* A resize that does not fit the node. */
struct sim_resize {
    struct doc *allocated; /* an earlier body, whose resources the pod still has */
    struct resize_pending pending;
};

struct sim_pod {
    struct list waiting; /* in a bucket of the wheel */
    struct sim_node *node;
    struct uid uid;
    istr ns;
    char *name;
    /* revision: of the masters' last message about the pod; reports carry it. due: the tick at
     * which the pod leaves its state. sync: the node's `sync` when the masters sent the pod
     * last. */
    uint64_t revision, due, sync;
    uint64_t ready_ms, end_ms; /* by the loop's clock; end_ms 0: its containers do not end */
    struct doc *body;          /* shared */
    struct doc *scheduled; /* its PodScheduled condition as the masters sent it, shared; or NULL */
    struct sim_resize *resize; /* or NULL */
    int64_t started_s;
    /* As the masters sent them. A status without the class costs them a copy of it. */
    uint64_t generation;
    istr qos_class; /* or NULL */
    uint32_t slot;  /* number of its address, a bit in node->slots */
    uint32_t restarts;
    enum sim_state state;
    bool is_measured; /* as in its sim_play */
};

/* What a pod's annotations say about its containers: sim.logship/ready, sim.logship/ready-ms,
 * sim.logship/runs-ms, sim.logship/exit-code, sim.logship/cpu, sim.logship/memory and
 * sim.logship/node-lost-ms. */
struct sim_play {
    bool unready, ends, restarts; /* restarts: the pod's policy says so when they end */
    unsigned ready_ms, runs_ms;
    unsigned lost_ms; /* its node loses the masters for that long when the pod comes */
    int exit_code;
    uint32_t cpu; /* that each container uses, in millionths of a core */
    uint64_t memory;
    bool is_measured; /* it says how much CPU or memory they use */
};
struct sim_play sim_play_of(struct mp body);
/* sim_status.c: the status of a pod that is running or has exited. */
void sim_pod_put_status(const struct sim_pod *pod, struct buf *out);

static inline uint32_t sim_node_slots(const struct sim_node *node) /* addresses for its pods */
{
    return node->sim->options.pods * 2;
}
void sim_node_address(const struct sim_node *node, char out[16]);
/* One function for each message from the masters: a pod's desired state; a pod's object was
 * removed; send a pod's status again; all pods were sent. */
void sim_pod_told(struct sim_node *node, const struct node_message *m);
void sim_pod_removed(struct sim_node *node, const struct uid *uid);
void sim_pod_again(struct sim_node *node, const struct uid *uid);
void sim_pods_synced(struct sim_node *node);
void sim_pods_free(struct sim_node *node);
/* sim_resize.c: returns a spec with the resources that are allocated to the pod. */
struct mp sim_pod_allocated(const struct sim_pod *pod);
/* The first is called when the pod's body has replaced `before`, the second for a pending resize.
 * Both return true if the pod has been resized. */
bool sim_resize_follow(struct sim_pod *pod, struct doc *before);
bool sim_resize_try(struct sim_pod *pod);
void sim_resize_forget(struct sim_pod *pod);
/* sim_event.c: sends an Event for each container of the pod, with the given reason and the message
 * "VERB container NAME (simulated)". */
void sim_tell(struct sim_pod *pod, const char *reason, const char *verb);
/* sim_usage.c: what the node's pods use, until the next call. */
struct str sim_usage(struct sim_node *node);
/* sim_count.c */
bool sim_shares_connections(const struct simnodes_options *o);
/* sim_like.c: the Nodes of a JSON list, or a single one. E_INVALID: it holds something else. */
int sim_like_read(struct sim_like *like, struct str json, struct error *err);
int sim_like_load(struct sim_like *like, const char *path, struct error *err);
void sim_like_free(struct sim_like *like);
void sim_like_put_body(struct mp node, struct buf *out);
/* Handles all pods that are due. */
void sim_wheel_turn(struct sim *sim, uint64_t now_ms);

#endif
