/* Reaches each master and node agent of a cluster with one kubeconfig. Masters are asked at their own API addresses,
 * and nodes through a master. All strings stay valid until the program exits. */
#pragma once

#include "client/session.h"

enum process_role { PROCESS_STANDBY, PROCESS_VOTER, PROCESS_NODE };

struct cluster_process {
    enum process_role role;
    /* The name of a voter or node, or the API address of a standby master, which has no name. */
    const char *name;
    const char *label;       /* The words for messages, such as "master m2 on host-2". */
    const char *api;         /* A master's API address, or "" if it has never reported one. */
    struct session *session; /* A master's session, once it has been opened. */
};

struct cluster_processes {
    const struct access_options *access;
    struct session *given; /* The session that the kubeconfig selects. */
    const char *agent;
    /* The standby masters come first. */
    struct cluster_process *masters;
    size_t master_count;
    /* The last status, and the session of the master that sent it. That is a voter with a leader if there is one. */
    struct session_answer status;
    struct session *api;
};

/* Lists the masters of all sites. It needs one master that responds, but no quorum. */
MUST_CHECK int cluster_processes_open(struct cluster_processes *c, struct error *err);
void cluster_processes_close(struct cluster_processes *c);
/* Fetches the status again. Returns E_BUSY if no voter responds and knows a leader. */
MUST_CHECK int cluster_processes_refresh(struct cluster_processes *c, struct error *err);
static inline struct mp cluster_processes_status(const struct cluster_processes *c)
{
    return mp_read_buf(&c->status.packed);
}
/* Returns what the status says about a master, or a value of type MP_END. */
struct mp cluster_process_status(struct mp status, const struct cluster_process *p);

struct cluster_process cluster_process_of_node(struct mp node);
/* Returns whether the Node has a server, which a simulated one lacks. */
bool cluster_node_has_server(struct mp node);

/* Sends one request to the process, and fails like session_fetch. An error has only one line. */
MUST_CHECK int cluster_process_fetch(struct cluster_processes *c, struct cluster_process *p,
                                     struct session_call call, struct session_answer *out,
                                     struct error *err);
