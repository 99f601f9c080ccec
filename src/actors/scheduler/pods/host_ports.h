/* Tracks the host ports that a pod requests and those that are in use on a node. This code does no I/O. */
#pragma once

#include "proto/codec/mp.h"

struct host_port {
    uint64_t ip; /* A hash of the host IP, or 0 for all addresses. */
    uint64_t protocol;
    /* 64 bits wide so that the struct has no padding, because its bytes are part of a digest (pod_view.c). */
    uint64_t port;
};

/* A list of host ports. A node's list may contain duplicates, because a pod that sets spec.nodeName itself bypasses the
 * scheduler's checks. */
struct host_ports {
    struct host_port *at;
    uint32_t count, cap;
};

void host_ports_of_pod(struct mp spec, struct host_ports *out);
void host_ports_add(struct host_ports *taken, const struct host_ports *more);
void host_ports_drop(struct host_ports *taken, const struct host_ports *gone);
/* Returns whether any wanted port is in use. Two entries conflict if their port and protocol are equal, and their
 * addresses are equal or either one stands for all addresses. */
bool host_ports_collide(const struct host_ports *taken, const struct host_ports *wanted);
void host_ports_free(struct host_ports *p);
