/* Runs pods through a container runtime: what a pod_worker's steps do.
 *
 * All functions block and are for worker threads, one step at a time for each pod; runtime_open and
 * runtime_close are for the agent's start and end. Containers and sandboxes carry labels with the
 * node's name, so that several agents can share a runtime.
 *
 *   DIR/pods/UID/                 a pod's files: hosts, termination messages, emptyDir volumes
 *   DIR/logs/NS_POD_UID/NAME/     the containers' logs, N.log for run N
 *   DIR/run/ (tmpfs)              what must not reach a disk: secrets, tokens
 *   DIR/storage/                  persistent volumes that were made on demand */
#ifndef LOGSHIP_NODE_RUNTIME_RUNTIME_H
#define LOGSHIP_NODE_RUNTIME_RUNTIME_H

#include "node/cri/containerd.h"
#include "node/cri/cri.h"
#include "node/host/cgroup.h"
#include "node/pod/pod_worker.h"
#include "proto/object/doc.h"

struct csi;
struct node_api;

struct runtime_options {
    const char *dir; /* of the node */
    const char *node, *address;
    const char *cri; /* socket of a runtime; NULL: a containerd of the node's own */
    const char *images, *cni_conf, *cni_bin, *runtime; /* see node.h */
    const char *cgroup_driver;                         /* likewise */
    struct pod_network network;
    const char *cpu, *memory; /* that the node offers; NULL: all of the machine */
    struct node_api *api;
};
struct runtime;
int runtime_open(struct runtime **out, const struct runtime_options *options, struct error *err);
void runtime_close(struct runtime *r);
/* "containerd://1.6.20"; valid as long as r. */
const char *runtime_version(const struct runtime *r);
const char *runtime_name(const struct runtime *r); /* "containerd" */
/* What the agent learns only from the masters: the node's address, and that of its pods. */
void runtime_set_address(struct runtime *r, istr address);
int runtime_set_network(struct runtime *r, const struct pod_network *network, struct error *err);
void runtime_set_csi(struct runtime *r, struct csi *csi); /* before the first step */
const struct cri *runtime_cri(const struct runtime *r);
/* Asks whether the runtime can run pods, and starts the node's own again if it has ended. False: the
 * text says why it cannot ("container runtime network not ready: ..."). *advice: what the runtime says
 * besides, such as which of its settings will go. */
bool runtime_check(struct runtime *r, struct buf *why, struct buf *advice);

/* What a step knows of its pod: copies that no message from the masters changes meanwhile. */
struct pod_brief {
    char *ns, *name;
    char uid[40];
    char ip[64], more_ips[160];
    char sandbox[WORKER_ID]; /* its id in the runtime; empty before setup */
    struct doc *body;
    struct doc *needs; /* config maps and secrets the pod uses (struct node_message), or NULL */
};
struct runtime_pod {
    struct runtime *runtime;
    const struct pod_brief *brief;
    int cancel; /* readable when the step is to end early; as in struct cri_options */
    /* Called from the step's thread for an Event about the pod; container may be NULL. */
    void (*event)(void *ctx, const char *container, bool warning, const char *reason,
                  const char *text);
    /* Called from the step's thread before something that may take minutes: what the container waits for. */
    void (*waits)(void *ctx, const char *container, const char *text);
    void *ctx;
};

/* Makes volumes, sandbox and network; removes earlier sandboxes of the pod. */
struct pod_sandbox_made {
    char id[WORKER_ID], ip[64], more_ips[160];
};
int runtime_setup(const struct runtime_pod *p, unsigned attempt, struct pod_sandbox_made *out,
                  const char **reason, struct error *err);

struct container_made {
    char id[WORKER_ID], image_id[256];
    char image[256]; /* as the spec names it */
};
/* attempt: how often it was restarted before. On failure *reason is one of those that
 * pod_worker_start_failed takes. If the container runs, but its postStart hook failed, it has been
 * ended again, and this succeeds. */
int runtime_start(const struct runtime_pod *p, const char *container, unsigned attempt,
                  struct container_made *out, const char **reason, struct error *err);

struct container_to_stop {
    const char *name, *id;
    const char *why; /* for the Event: "Stopping container x" if NULL */
};
/* Runs the preStop hooks and ends the containers, all at once. */
void runtime_stop(const struct runtime_pod *p, const struct container_to_stop *list, size_t count,
                  unsigned grace_ms);

struct container_to_resize {
    const char *name, *id;
    bool done; /* The container has its new resources. */
};
/* Gives the pod's cgroup and these running containers the resources of the pod's spec. It may be
 * repeated. E_BUSY: a new memory limit is below what is in use. */
int runtime_resize(const struct runtime_pod *p, struct container_to_resize *list, size_t count,
                   struct error *err);

/* Whether the pod's sandbox has ended, or is unknown to the runtime. False if that cannot be asked. */
bool runtime_sandbox_is_lost(const struct runtime_pod *p);

/* Undoes setup, and keeps the containers' exit codes and logs. */
int runtime_release(const struct runtime_pod *p, struct error *err);
/* Removes all of the pod but its logs. */
int runtime_teardown(const struct runtime_pod *p, struct error *err);

/* Updates volumes with what has changed. *next_s: when tokens must be renewed (Unix time), or 0. */
int runtime_refresh(const struct runtime_pod *p, int64_t *next_s, struct error *err);

/* --- what runs --- */

struct runtime_sandbox {
    char id[WORKER_ID], uid[40];
    bool ready;
};
struct runtime_container {
    char id[WORKER_ID], uid[40];
    bool ended; /* or unknown to the runtime */
};
struct runtime_list {
    struct runtime_sandbox *sandboxes;
    struct runtime_container *containers;
    size_t sandbox_count, container_count;
};
int runtime_list(struct runtime *r, struct runtime_list *out, struct error *err);
void runtime_list_free(struct runtime_list *list);

/* How a container ended, with its termination message. False: it has not, or cannot be asked now. */
struct container_exit {
    int code;
    char reason[32], message[4097];
    int64_t started_s, finished_s;
};
bool runtime_exit(const struct runtime_pod *p, const char *container, unsigned attempt,
                  const char *id, struct container_exit *out);

/* --- streams --- */

struct runtime_streams {
    const char *id; /* of the container */
    char **command;
    size_t command_count;
    bool input, output, error, tty;
};
/* *url (mem_free) is on 127.0.0.1 and can be used once, within a minute. The client's own upgrade
 * request goes there. */
int runtime_exec_url(const struct runtime *r, const struct runtime_streams *s, char **url,
                     struct error *err);
int runtime_attach_url(const struct runtime *r, const struct runtime_streams *s, char **url,
                       struct error *err);
/* ports: none for SPDY clients, which name them later. */
int runtime_port_forward_url(const struct runtime *r, const char *sandbox, const int32_t *ports,
                             size_t count, char **url, struct error *err);

/* --- cgroups --- */

struct container_usage {
    uint64_t cpu_us; /* processor time since its start */
    uint64_t memory; /* bytes that cannot be reclaimed at once: the working set */
};
/* Quick; may be called on the loop's thread. False: it has perhaps just ended. */
bool runtime_measure(const struct runtime *r, const struct pod_brief *p, const char *id,
                     struct container_usage *out);
void runtime_read_details(const struct runtime *r, const struct pod_brief *p, const char *id,
                          struct cgroup_details *out);
/* One of its processes; 0: there is none. */
int64_t runtime_process(const struct runtime *r, const struct pod_brief *p, const char *id);

#endif
