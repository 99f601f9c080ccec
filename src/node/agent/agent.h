/* The state of the node agent, which its files share:
 *
 *   agent.c         start, stop, and the connection to the masters
 *   agent_dir.c     holds the node's directory against other agents
 *   agent_masters.c whether the node obeys the masters
 *   agent_network.c the node's address and pod ranges, and what serves the cluster's network
 *   agent_pod.c     the pods: messages about them, their next steps, their status reports
 *   agent_admit.c   refuses pods that do not fit the node
 *   agent_resize.c  allocates resources to pods that are resized
 *   agent_job.c     runs a pod's steps and probes on worker threads
 *   agent_csi.c     storage drivers: volumes in use, and pods that wait for them
 *   agent_orphans.c removes what is left of pods that nobody knows
 *   agent_policies.c  lets pods wait for their network policies
 *   agent_poll.c    finds out which containers have ended, and whether the runtime works
 *   agent_housekeeping.c  rotates logs, collects images, evicts pods when the machine runs short
 *   agent_static.c  static pods, from files of the node
 *   agent_state.c   saves each pod to a file and loads it after a restart
 *   agent_info.c   capacity and description of the machine
 *   agent_event.c   Events about pods
 *   agent_server.c  answers what the node's server asks for
 *   agent_metrics.c metrics for Prometheus
 *   agent_usage.c   how much CPU and memory containers and the machine use
 *   agent_stats.c   the same as kubelets summarize it
 *   agent_access.c  asks the masters who may use the node's server
 *   agent_pod_stats.c metrics of pods' networks and claims
 *   agent_certificate.c  renews the certificate of the node's server
 *   agent_loopback.c  lets pods reach masters that listen on loopback addresses
 *
 * Everything here belongs to the agent's loop thread, unless it says otherwise; a job on a worker
 * thread has its own copy of what it needs. */
#ifndef LOGSHIP_NODE_AGENT_H
#define LOGSHIP_NODE_AGENT_H

#include "base/histogram.h"
#include "base/map.h"
#include "node/link/master_link.h"
#include "node/link/masters_seen.h"
#include "node/link/node_doc.h"
#include "node/network/network.h"
#include "node/node.h"
#include "node/pod/eviction.h"
#include "node/pod/pod_status.h"
#include "node/runtime/pod_stats.h"
#include "node/runtime/runtime.h"
#include "node/server/server.h"

#include <stdatomic.h>

struct csi;
struct node_api;
struct agent_job;

/* What the agent itself notes of a container, beside its worker's state. */
struct agent_container {
    uint64_t since_ms; /* it has run for the agent since then */
    bool asking;       /* a job reads how it ended */
    uint64_t cpu_us;   /* at the last heartbeat */
    unsigned run;      /* that this was measured in, counted from 1; 0: none */
    unsigned probed[PROBE_KINDS][PROBE_RESULTS]; /* how often each result came */
};

/* Why the node does not run a pod. */
struct pod_refusal {
    char reason[48], text[400]; /* reason: empty if it does */
};

/* What a pod's network carries and its claims hold, as of the last upkeep. */
struct agent_stats {
    struct pod_traffic traffic;
    struct claim_stats *claims;
    size_t claim_count;
};

/* For metrics. */
struct agent_counts {
    struct histogram pod_starts; /* from the masters' first word of a pod until it runs */
    struct histogram relists;    /* how long it takes to list what the runtime runs */
    struct histogram intervals;  /* between two of these lists */
    uint64_t relisted_us;        /* the last one */
};

struct agent_pod {
    struct agent *agent;
    struct uid uid;
    struct pod_brief brief;
    struct doc *desired; /* the body as the masters sent it, while its resize is pending; or NULL */
    struct pod_worker worker;
    struct pod_info info;
    struct agent_container *containers; /* of worker.containers */
    unsigned container_count;
    struct doc *master_status; /* the pod's status as the masters sent it last, or NULL */
    uint64_t revision;         /* of the masters' last message about the pod; reports carry it */
    uint64_t sync;             /* the agent's `sync` when the masters sent the pod last */
    /* The phase of the work is in `worker`. The flags below are no phases: they come in any order. */
    bool deletion_requested; /* the object has a deletion timestamp */
    bool object_removed;     /* the object no longer exists */
    /* The masters hold a final phase that this agent did not report: the pod had finished before
     * the agent knew it, or was evicted. It is not run, and its status is not reported. */
    bool ended_elsewhere;
    bool is_static;    /* from a file of the node; the masters show it as a mirror pod */
    struct uid mirror; /* its uid; zero: there is none */
    bool guarded;      /* the network's thread knows its sandbox */
    bool refused;      /* it does not fit this node: it is reported as failed and never runs */
    struct pod_refusal refusal;
    bool cleaned_up; /* nothing of the pod is left on this node, but perhaps volumes of drivers */
    bool unmounting; /* these are left, so the masters are not yet told that the pod has stopped */
    bool refresh;    /* config maps, secrets, labels or annotations changed: update the volumes */
    int64_t renew_s; /* when tokens in its volumes are to be renewed; 0: never */
    uint64_t since_ms; /* the sandbox is there for the agent since then */
    uint64_t told_ms;  /* when the agent learned of it; 0: it has run since, or was known before */
    struct agent_stats stats;
    struct buf saved, reported; /* the last state file and the last status sent */
    uv_timer_t wake;            /* the time of the next step or probe */
    struct agent_job *step;     /* in progress, or NULL */
    unsigned jobs;              /* all of its jobs; it is freed after the last one */
};

/* What the agent knows of the cluster's network (agent_network.c). */
struct agent_network {
    istr address;              /* of the node */
    struct pod_network pods;   /* no ranges: not known yet, or a network of the user's */
    struct pod_network told;   /* by the masters, perhaps refused */
    char refused[512];         /* why the node does not take these ranges, or empty */
    struct ip_range wanted[2]; /* --pod-cidr */
    unsigned wanted_count;
    struct ip_range services[2]; /* of the addresses of Services */
    unsigned service_count;      /* 0: the masters have not said */
    struct ip_range all_pods[2]; /* from which nodes get their ranges */
    unsigned all_pod_count;      /* likewise */
    char device[POD_DEVICE_NAME];
    char *dir;
    struct network *thread; /* NULL: it does not run */
    pthread_rwlock_t lock;  /* of `thread`, which other threads use */
    struct buf problem;     /* why the machine drops pods' packets; empty: it does not */
    struct buf unserved;    /* which Ingresses, routes and policies are left out; empty: none */
    /* The masters listen on this machine's loopback addresses: pods need a way there. */
    atomic_bool loopback_masters;
};

struct agent {
    struct node_options options;
    uv_loop_t loop;
    struct masters masters;
    struct master_link link;
    struct node_api *api; /* calls of the masters' API, for worker threads */
    struct runtime *runtime;
    struct csi *csi;
    uv_async_t csi_changed;
    struct buf volumes_in_use; /* of `info` */
    struct node_server *server;
    struct agent_network network;
    char *dir, *pods_dir, *logs_dir;
    int lock;          /* file that holds the directory; -1: not yet */
    char id[UID_TEXT]; /* of the directory */
    struct masters_seen seen, saved_seen;
    char *seen_file;
    char distrust[768];           /* why the node does not obey these masters, or empty */
    struct map pods;              /* uid -> agent_pod */
    struct map statics;           /* uid -> static_pod (agent_static.c) */
    struct buf manifest_problems; /* what is wrong with files, a line for each; it is logged once */
    bool statics_wait;            /* for the end of an earlier pod with the same name */
    uint64_t sync;   /* number of the connection to the masters, raised at each welcome */
    uint64_t synced; /* the last one in which the masters have sent all pods */
    struct node_info info;
    char cpu[24], memory[24], storage[32], machine_id[64], kernel[80], os_image[120], arch[72];
    /* Looks at the runtime at intervals; while the agent stops, limits how long it waits for
     * jobs. */
    uv_timer_t slow;
    bool polling;        /* a job looks at the runtime */
    uint64_t checked_ms; /* when it asked last whether the runtime works */
    char problem[512];   /* why the runtime cannot run pods, or empty */
    struct buf advice;   /* what the runtime said last beside that */
    struct agent_counts counts;
    char certificate[512]; /* what is wrong with that of the server, or empty */
    bool tidying;          /* a job does the upkeep */
    uint64_t tidied_ms, collected_ms, reclaimed_ms; /* the last upkeep, and parts of it */
    uint64_t orphans_ms;                            /* when it looked for orphans last */
    bool orphans;                                   /* a job does */
    struct eviction_limits limits;
    struct pressures pressures;
    bool status_unsent; /* the Node's status has changed between hello and welcome */
    uv_signal_t signals[3];
    unsigned jobs; /* on worker threads */
    bool stopping;
    struct event_queue *events;
    struct buf usage;        /* the last report */
    uint64_t measured_ms;    /* when it was made */
    uint64_t machine_cpu_us; /* what the machine had used then */
};

static inline uint64_t agent_now_ms(const struct agent *a)
{
    return uv_now(&a->loop) + 1; /* never 0 */
}

/* agent.c */
void agent_send_node_status(struct agent *a);
void agent_send_node_status_unchanged(struct agent *a); /* its conditions keep their times */
/* agent_csi.c: after the facts are known; at intervals; after the last job. */
int agent_csi_open(struct agent *a, struct error *err);
void agent_csi_poll(struct agent *a);
void agent_csi_close(struct agent *a);
/* agent_dir.c: E_LOCKED: another agent uses the directory. */
int agent_dir_open(struct agent *a, struct error *err);
void agent_dir_close(struct agent *a);
/* agent_network.c: before the runtime is opened; when all else is ready; at the end; with each
 * connection to the masters. */
int agent_network_open(struct agent *a, struct error *err);
void agent_network_start(struct agent *a);
void agent_network_close(struct agent *a);
void agent_network_hello(struct agent *a, struct node_message *hello);
void agent_network_welcome(struct agent *a, const struct node_message *welcome);
void agent_network_retry(struct agent *a); /* at intervals: pod ranges that were refused */
/* Any thread: when a pod has got its address. */
void agent_network_pod(struct agent *a, const char *ip);
void agent_network_open_loopback(struct agent *a); /* agent_loopback.c: likewise for all pods */
/* agent_loopback.c, any thread: opens the pod's host ports on the node's own address; ips NULL: closes
 * them. */
void agent_host_ports(const struct agent *a, const struct pod_brief *b, const struct ip ips[2]);
/* The pod has an address of a range that the node had before: it needs a new one. */
bool agent_network_left(const struct agent_pod *p);
/* agent_masters.c */
int agent_masters_load(struct agent *a, struct error *err);
void agent_masters_save(struct agent *a);
void agent_masters_welcome(struct agent *a, const struct node_message *welcome);
void agent_masters_saw(struct agent *a, uint64_t revision);
void agent_note_ready(struct agent *a); /* after a change of what keeps it from being ready */
/* agent_pod.c: one function for each message from the masters: a pod's desired state; a pod's
 * object was removed; send a pod's status again; all pods were sent. */
void agent_pod_on_desired_state(struct agent *a, const struct node_message *m);
void agent_pod_on_removed(struct agent *a, const struct uid *uid);
void agent_pod_on_resend_status(struct agent *a, const struct uid *uid);
void agent_pod_note_wait(struct agent *a, const char *uid, const char *container, const char *text);
void agent_pods_on_all_sent(struct agent *a);
/* The masters' view of a static pod. */
void agent_pod_mirrored(struct agent_pod *p, const struct node_message *m);
/* The pod's sandbox has gone: a new one is made. */
void agent_pod_lost(struct agent_pod *p);
/* The node ends the pod, which counts as failed. */
void agent_pod_fail(struct agent_pod *p, const char *reason, const char *text, unsigned grace_ms);
/* Takes over `body`. */
struct agent_pod *agent_pod_add(struct agent *a, const struct uid *uid, struct str ns,
                                struct str name, struct doc *body);
/* Begins the pod's next step if one is due, and its probes; reports and saves changes. May free the
 * pod. */
void agent_pod_step(struct agent_pod *p);
void agent_pod_step_soon(struct agent_pod *p); /* in a later turn of the loop */
void agent_pod_free(struct agent_pod *p);
/* container NULL: the directory of the whole pod. mem_free. */
char *agent_log_dir(const struct agent_pod *p, const char *container);
void pod_brief_free(struct pod_brief *b);
void pod_brief_copy(const struct pod_brief *from, struct pod_brief *to);
/* agent_admit.c: whether the node refuses a pod that is new to it, by a kubelet's rules; and the
 * status of a refused pod. */
bool agent_refuses(struct agent *a, const struct node_message *m, struct pod_refusal *why);
void agent_put_refusal(const struct agent_pod *p, struct buf *status);
/* Whether the pod's node selector and affinity allow this node, as far as the masters can tell now.
 * Blocking, for worker threads. */
bool agent_suits_pod(struct agent *a, const struct pod_brief *p);
/* agent_resize.c: takes over the reference to the pod's next body. The pod keeps its allocated
 * resources if the desired ones do not fit the node. */
void agent_resize_take(struct agent_pod *p, struct doc *desired);
/* Begins the deferred resizes that fit now. Called at intervals. */
void agent_resize_retry(struct agent *a);
/* What a STEP_RESIZE works on: a copy, since resize_step_run is called on a worker thread. */
struct resize_step;
struct resize_step *resize_step_new(const struct pod_worker *w);
int resize_step_run(struct resize_step *s, const struct runtime_pod *pod, struct error *err);
void resize_step_done(const struct resize_step *s, struct agent_pod *p, const char *error);
void resize_step_free(struct resize_step *s);
/* agent_job.c: each runs on a worker thread, then passes its result to the pod's worker and calls
 * agent_pod_step. STEP_NONE updates the pod's volumes. */
void agent_job_step(struct agent_pod *p, struct pod_step step);
void agent_job_probe(struct agent_pod *p, unsigned container, enum probe_kind kind);
void agent_job_exit(struct agent_pod *p, unsigned container); /* reads how it ended */
/* Ends the step in progress early, such as an image pull or a grace period. */
void agent_job_cut(struct agent_pod *p);
/* agent_policies.c. Any thread: waits until the network policies for a new sandbox are in force, as of
 * this revision of the cluster; E_TIMEOUT. `unguard` comes before the sandbox gives its address back. */
int agent_pod_guard(struct agent *a, const struct pod_brief *b, const struct pod_sandbox_made *s,
                    uint64_t revision, struct error *err);
void agent_pod_unguard(struct agent *a, const char *ip);
void agent_network_look(struct agent *a); /* now and then: does the machine drop pods' packets? */
/* agent_poll.c */
void agent_poll(struct agent *a);
/* agent_housekeeping.c */
void agent_housekeeping(struct agent *a);
/* agent_certificate.c: renews the server's certificate, or says in the Node's status that somebody must. */
void agent_certificate_look(struct agent *a);
/* agent_orphans.c: now and then; only while the masters have told which pods exist. */
void agent_remove_orphans(struct agent *a);
/* agent_static.c: reads the manifests; takes messages about mirror pods. False: it is none. */
void agent_static_look(struct agent *a);
bool agent_static_on_desired_state(struct agent *a, const struct node_message *m);
bool agent_static_on_removed(struct agent *a, const struct uid *uid);
void agent_static_free(struct agent *a);
/* agent_state.c */
void agent_pod_save(struct agent_pod *p);
void agent_pod_forget(struct agent_pod *p); /* deletes its state file and logs */
/* Loads the pods of the agent's last run, and goes on with them. */
void agent_load(struct agent *a);
/* agent_info.c: fills in a->facts. */
void agent_info(struct agent *a);
/* agent_server.c: starts the node's server; its port is in a->facts then. */
int agent_server_start(struct agent *a, struct error *err);
/* agent_metrics.c */
void agent_put_metrics(struct agent *a, enum metrics_page page, struct buf *text);
/* agent_pod_stats.c: what pods' networks carry, and what their claims hold. */
void agent_put_traffic(const struct agent *a, struct buf *text);
void agent_put_claims(const struct agent *a, struct buf *text);
/* agent_usage.c: a report on the time since the last one, until the next call. */
struct str agent_usage(struct agent *a);
uint32_t agent_usage_place(const struct pod_worker *w, unsigned container); /* in such a report */
struct machine_usage {
    uint64_t cpu_us, memory, memory_total; /* since the machine's start; bytes */
};
void agent_measure_machine(struct machine_usage *out);
/* agent_stats.c: for /stats/summary */
void agent_put_stats(struct agent *a, struct buf *json);
/* agent_access.c: see struct server_source */
void agent_review(struct agent *a, const struct access_question *question, access_then *then,
                  void *arg);
/* agent_event.c: records an Event about the pod, worded like the kubelet's. One that repeats is
 * counted. Any thread; container may be NULL. */
void agent_events_open(struct agent *a);
void agent_events_close(struct agent *a); /* after the last job */
void agent_event(struct agent *a, const struct pod_brief *p, const char *container, bool warning,
                 const char *reason, const char *text);
/* Any thread: the container's status is to say what its start waits for. */
void agent_pod_waits(struct agent *a, const struct pod_brief *p, const char *container,
                     const char *text);

#endif
