/* Lets the agent's threads report starting and stopping pods to the NetworkPolicy code, which runs on the network
 * thread. */
#pragma once

#include "node/network/policies/policies.h"

struct pod_gate;

/* Call pod_gate_open and pod_gate_close on the loop's thread. Close the pod gate before the policies, once other
 * threads make no new calls. Calls that are still waiting get E_CLOSED. */
struct pod_gate *pod_gate_open(uv_loop_t *loop, struct policies *policies);
void pod_gate_close(struct pod_gate *g);

/* Waits until the policies are enforced for the pod (see policies_pod_up), or returns E_TIMEOUT. pod->done and pod->arg
 * are ignored. Any thread except the loop's may call it. */
int pod_gate_up(struct pod_gate *g, const struct policies_pod *pod, unsigned timeout_ms,
                struct error *err);
void pod_gate_down(struct pod_gate *g, struct ip ip);
