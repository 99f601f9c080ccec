/* The state machine of one pod: decides the next step from the pod's spec and what happened so far,
 * by the kubelet's rules.
 *
 * The agent calls pod_worker_next, runs the step through the runtime (one at a time for each pod)
 * and reports the result with one of the functions below. The caller passes the time in: now_ms is
 * monotonic; names with _s are Unix seconds, for the pod's status. No I/O; allocates only its array
 * of containers. */
#ifndef LOGSHIP_NODE_POD_WORKER_H
#define LOGSHIP_NODE_POD_WORKER_H

#include "node/pod/pod_probe.h"
#include "proto/object/pod_resize.h"

enum {
    BACKOFF_FIRST_MS = 10 * 1000,
    BACKOFF_MAX_MS = 300 * 1000,
    BACKOFF_FORGET_S = 600, /* a run of this length resets the container's back-off */
    CONFIG_RETRY_MS = 5 * 1000,
    END_SHOWN_MS = 3 * 1000, /* of a back-off, the status shows so long how the container ended */
    WORKER_ID = 96,          /* size of a buffer for a container's id */
};

enum container_state { CONTAINER_WAITING, CONTAINER_RUNNING, CONTAINER_ENDED };

enum container_kind {
    CONTAINER_INIT,     /* runs to its end before the next one starts */
    CONTAINER_SIDECAR,  /* an init container that keeps running: restartPolicy Always */
    CONTAINER_MAIN,     /* of spec.containers */
    CONTAINER_EPHEMERAL /* added to a running pod; never restarted */
};

/* How a run of a container ended. known: false if there was none. */
struct container_end {
    bool known;
    int code;
    char reason[32]; /* Completed, Error, OOMKilled, StartError ... */
    char message[4097];
    int64_t started_s, finished_s;
    char id[WORKER_ID];
};

/* The CPU and memory of a container or a pod, in thousandths; 0 means none. */
struct worker_resources {
    int64_t request[RESIZABLE_COUNT], limit[RESIZABLE_COUNT];
    int64_t pod_limit[RESIZABLE_COUNT]; /* applies to a container without a limit of its own */
};
struct worker_sizes {
    struct worker_resources allocated, actual;
};

/* The progress of a resize for which the node has allocated the resources. */
struct worker_resize {
    bool due;      /* The cgroups do not have the allocated resources yet. */
    bool outdated; /* The allocation has changed since the last STEP_RESIZE began. */
    unsigned backoff_ms;
    uint64_t retry_ms;
    char error[512]; /* why the last attempt failed, or empty */
};

struct worker_container {
    char name[64];
    enum container_kind kind;
    enum container_state state;
    unsigned restarts; /* also the number in the name of the log file */
    char id[WORKER_ID], image_id[256];
    char image[256];  /* that it was started from; the spec may name another one since */
    char wanted[256]; /* the image that the spec names now */
    int64_t started_s;
    struct container_end end, last; /* of this run (if ENDED), of the run before */
    char reason[40], message[512];  /* if WAITING: why */
    unsigned backoff_ms;            /* how long to wait after the next failure */
    unsigned waits_ms;              /* how long it waits after the last one */
    uint64_t retry_ms;              /* earliest time of the next start */
    uint64_t shown_ms;              /* it stays ENDED until then, if it does not start earlier */
    struct container_probes probes;
    bool must_end;       /* a probe failed, or the spec has another image: end this run */
    bool again;          /* it runs again then, whatever its exit code is */
    int64_t end_grace_s; /* -1: the pod's */
    char end_why[128];   /* for the Event */
    bool ending;         /* STEP_STOP is about it */
    struct worker_sizes sizes;
    bool restarts_to_resize[RESIZABLE_COUNT]; /* Its resizePolicy is RestartContainer. */
};

enum pod_sandbox {
    SANDBOX_NONE,
    SANDBOX_READY,
    SANDBOX_REMOVED, /* nothing of the pod is left */
    SANDBOX_RELEASED /* the pod has finished: its network and volumes are gone, its logs are not */
};
enum restart_policy { RESTART_ALWAYS, RESTART_ON_FAILURE, RESTART_NEVER };

struct pod_worker {
    enum restart_policy policy;
    struct worker_container *containers; /* init containers first, ephemeral ones last */
    unsigned count, init_count, main_count;
    enum pod_sandbox sandbox;
    unsigned sandboxes;            /* how many the pod has had: the attempt of the next one */
    char ip[64], more_ips[160];    /* more_ips: separated by spaces */
    char reason[40], message[512]; /* why the last setup of the sandbox failed */
    unsigned sandbox_backoff_ms;
    uint64_t sandbox_retry_ms;
    bool initialized;       /* all init containers have done their work in this sandbox */
    bool busy;              /* a step is in progress */
    bool cut;               /* it was told to end early */
    bool stopping;          /* the pod must end: deleted, removed, evicted or out of time */
    unsigned spec_grace_ms; /* terminationGracePeriodSeconds */
    unsigned grace_ms;      /* of the pod's end, once it has begun */
    uint64_t kill_ms;       /* end of the grace period; 0: the end has not begun */
    uint64_t stop_retry_ms; /* a container could not be stopped: try again then */
    char failed_reason[40],
        failed_message[512];   /* why the node ended it: Evicted, DeadlineExceeded */
    struct worker_sizes sizes; /* of spec.resources */
    struct worker_resize resize;
};

void pod_worker_init(struct pod_worker *w, struct mp spec);
void pod_worker_free(struct pod_worker *w);
/* The pod ran on this node before the agent lost its files: continues the restart counts of its last
 * status. */
void pod_worker_recall(struct pod_worker *w, struct mp status);
/* The pod's spec has changed: adds ephemeral containers, ends containers whose image changed, and
 * begins a resize if the resources changed. */
void pod_worker_update(struct pod_worker *w, struct mp spec);

enum pod_step_kind {
    STEP_NONE,     /* wait until wake_ms (0: for an event) */
    STEP_SETUP,    /* volumes, sandbox, network */
    STEP_START,    /* start `container` */
    STEP_STOP,     /* end the containers that are marked as `ending`, within grace_ms */
    STEP_RESIZE,   /* give the pod's cgroup and its running containers the allocated resources */
    STEP_RELEASE,  /* the pod has finished: undo setup, but keep what its logs need */
    STEP_TEARDOWN, /* remove all */
    STEP_GONE,     /* nothing of the pod is left on the node */
};
struct pod_step {
    enum pod_step_kind kind;
    unsigned container; /* index in pod_worker.containers */
    unsigned grace_ms;
    uint64_t wake_ms;
};
/* Every step but NONE and GONE counts as begun: until its result is reported, the next is NONE. */
struct pod_step pod_worker_next(struct pod_worker *w, uint64_t now_ms);

/* The results of steps. */
void pod_worker_setup_done(struct pod_worker *w, const char *ip, const char *more_ips);
void pod_worker_setup_failed(struct pod_worker *w, const char *reason, const char *message,
                             uint64_t now_ms);
void pod_worker_started(struct pod_worker *w, unsigned i, const char *id, const char *image_id,
                        int64_t now_s, uint64_t now_ms);
/* The start in progress takes long; `text` says why. True: the status changes. */
bool pod_worker_waits(struct pod_worker *w, const char *container, const char *text);
/* With a reason that may pass (ErrImagePull, CreateContainerConfigError and others, see
 * pod_worker_results.c) the container waits and is tried again. With any other, this counts as a run
 * that ended with exit code 128. */
void pod_worker_start_failed(struct pod_worker *w, unsigned i, const char *reason,
                             const char *message, uint64_t now_ms, int64_t now_s);
/* After STEP_STOP. Exits are reported by pod_worker_exited, before this. */
void pod_worker_stopped(struct pod_worker *w, uint64_t now_ms);
/* After STEP_RESIZE, which tried to give the pod the resources `pod`. `error` is NULL on success.
 * The caller sets sizes.actual of each container that was updated. */
void pod_worker_resized(struct pod_worker *w, const struct worker_resources *pod, const char *error,
                        uint64_t now_ms);
void pod_worker_released(struct pod_worker *w, bool done, uint64_t now_ms);
void pod_worker_torn_down(struct pod_worker *w, bool done, uint64_t now_ms);

/* Events at any time, even during a step. */
struct exit_report {
    int code;
    const char *reason, *message; /* of the runtime, or NULL: Completed or Error */
    int64_t started_s, finished_s;
};
void pod_worker_exited(struct pod_worker *w, unsigned i, const struct exit_report *e,
                       uint64_t now_ms);
/* The sandbox is gone, as after a restart of the machine. Containers that still run in it are ended;
 * then a new one is made, and the init containers run again. */
void pod_worker_sandbox_lost(struct pod_worker *w);
/* Takes a probe's result. True: the container will be ended for it. */
bool pod_worker_probed(struct pod_worker *w, unsigned i, enum probe_kind kind,
                       enum probe_result result, uint64_t now_ms);
/* Ends the pod. A repeated call may shorten the grace period, not extend it. True: a step in progress
 * must be cut short for it. */
bool pod_worker_stop(struct pod_worker *w, unsigned grace_ms, uint64_t now_ms);
/* The node ends the pod, which counts as failed. Returns like pod_worker_stop. */
bool pod_worker_fail(struct pod_worker *w, const char *reason, const char *message,
                     unsigned grace_ms, uint64_t now_ms);
/* Config maps or secrets have arrived: retry at once what may have failed without them. */
void pod_worker_retry(struct pod_worker *w);

const char *pod_worker_phase(const struct pod_worker *w); /* Pending, Running, Succeeded, Failed */
bool pod_worker_is_over(const struct pod_worker *w);      /* Succeeded or Failed */
bool pod_worker_initialized(const struct pod_worker *w);
bool pod_worker_ready(const struct pod_worker *w); /* every container is ready */
bool pod_worker_is_resizing(const struct pod_worker *w);
/* A single container, as its status shows it. */
bool worker_container_started(const struct worker_container *c);
bool worker_container_ready(const struct worker_container *c);
bool worker_container_restarts(const struct pod_worker *w, const struct worker_container *c);

/* pod_worker.c calls these of pod_worker_resize.c. The first notes the resources of the spec as
 * allocated and returns whether they changed; the second also begins a resize then. */
bool pod_worker_allocate(struct pod_worker *w, struct mp spec);
void pod_worker_resize(struct pod_worker *w, struct mp spec);
void pod_worker_mark_resize_restarts(struct pod_worker *w);

#endif
