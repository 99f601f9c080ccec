/* Simulated nodes.
 *
 *   kubelet.c             pods, and messages from the master
 *   kubelet_reports.c     messages to the master
 *   kubelet_connection.c  connections, heartbeats and faults of nodes
 *   liar.c                false reports */
#pragma once

#include "sim.h"

#include "base/buf.h"

enum { PODS_MAX = 96 };
#define SECOND_AGENT (1ull << 63) /* in the number of a link: of a second agent for the node */

struct kubelet_pod {
    struct uid uid;
    istr ns;
    char name[80];
    uint64_t revision, sync;
    bool used, running, terminating;
    /* In the profile `workloads`: a pod is not ready at once, and some end by themselves. */
    bool unready, ends;
    enum { POD_GOES_ON, POD_SUCCEEDED, POD_FAILED } outcome;
};

struct kubelet {
    struct sim *sim;
    istr name;
    struct master_process *at; /* NULL: not connected */
    uint64_t link, up_at, heard_us, sync, silent_until;
    bool welcomed;
    struct kubelet_pod pods[PODS_MAX];
};

void kubelet_disconnect(struct kubelet *k, bool report);

/* kubelet_reports.c */
struct report *kubelet_report_new(struct kubelet *k, int type);
struct remote_report *kubelet_report_content(struct report *r);
void kubelet_send(struct kubelet *k, struct report *r);
struct doc *kubelet_status(const char *agent);
void kubelet_report_node(struct kubelet *k);
void kubelet_report_pod(struct kubelet *k, const struct kubelet_pod *p, bool gone);

/* kubelet_connection.c */
void kubelet_connect_later(struct kubelet *k, uint64_t us);

/* liar.c */
void liar_start(struct kubelet *k);
