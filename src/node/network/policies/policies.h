/* Enforces NetworkPolicies on this node, which decide the connections that its pods may accept and open.
 *
 * A pod that a policy selects is isolated. The first packet of each connection goes through a chain for the pod's
 * combination of policies, which accepts whatever one of them allows and drops the rest. The chains look up sets that
 * hold the addresses of selected pods, so only set elements change as pods come and go. A new or changed policy creates
 * new chains for its namespace only, and that namespace's pods switch to them atomically. Established connections stay
 * open, even if the policies change.
 *
 *   spec.c        parses a NetworkPolicy into C structures, without I/O
 *   isolation.c   finds which policies select which pods on this node, without I/O
 *   groups.c      finds the pods that the peers of rules select, without I/O
 *   spans.c       merges the addresses and ports of a rule into disjoint ranges, without I/O
 *   text.c        writes sets and chains as input for the nft program, without I/O
 *   generation.c  loads the sets and chains of one namespace into the kernel
 *   table.c       maintains the table in the kernel
 *   policies.c    coordinates all of these on the network thread */
#pragma once

#include "base/error.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct policies;
struct reporter;

/* Starts enforcing policies. Call it before the first view_settle. The result is used only on the loop's thread, and
 * needs root once policies exist. `self` and `reporter` must outlive it, and `reporter` may be NULL. */
struct policies *policies_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                               struct reporter *reporter);
/* Returns whether the kernel's rules reflect the current view. It is meaningful only while policies exist. */
bool policies_are_written(const struct policies *p);
/* Stops updating the rules, which stay in effect. The memory is freed once the loop has closed the handles. */
void policies_close(struct policies *p);

/* A pod that is about to start on this node, for policies_pod_up. The agent must announce it, because the masters send
 * a pod only after it has reported its address, which is too late. `done` is called once the policies as of `revision`
 * are enforced for the pod, possibly before policies_pod_up returns. Its status is E_CLOSED if policies_close comes
 * first. */
struct policies_pod {
    struct str ns, name;
    struct mp labels;
    const struct ip *ips;
    unsigned ip_count;
    uint64_t revision;
    void (*done)(void *arg, int status);
    void *arg;
};
void policies_pod_up(struct policies *p, const struct policies_pod *pod);
void policies_pod_down(struct policies *p, struct ip ip);

/* Removes a stopped node's policy rules from this machine. The call blocks. */
void policies_remove(const char *device);
