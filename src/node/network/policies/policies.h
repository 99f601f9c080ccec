/* Network policies on this node: which connections its pods may take and open.
 *
 * Pods that a policy selects are isolated: the packet that opens a connection passes a chain for the
 * pod's set of policies, which lets go what one of them allows and drops the rest. The chains look
 * up sets with the addresses of the pods that a selector selects; as pods come and go, only elements
 * of these sets change. New or changed policies make new chains for their namespace alone, to
 * which its pods are led in one step. Connections that are open stay open, whatever policies say later.
 *
 *   spec.c       a NetworkPolicy as C structures; pure
 *   isolation.c  which policies select which pods of this node; pure
 *   groups.c     which pods the peers of rules are; pure
 *   spans.c      the addresses and ports of a rule, without overlaps; pure
 *   text.c       sets and chains, as text for the program nft; pure
 *   generation.c the sets and chains of one namespace in the kernel
 *   table.c      the table in the kernel
 *   policies.c   puts these together on the network's thread */
#ifndef LOGSHIP_NODE_NETWORK_POLICIES_POLICIES_H
#define LOGSHIP_NODE_NETWORK_POLICIES_POLICIES_H

#include "base/error.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct policies;
struct reporter;

/* Before the first view_settle. All on the loop's thread; needs root once there are policies. `self`
 * and `reporter`, which may be NULL, must outlive it. */
struct policies *policies_open(uv_loop_t *loop, struct view *view, const struct network_self *self,
                               struct reporter *reporter);
/* Whether the kernel has all that the view told last, if there are policies. */
bool policies_are_written(const struct policies *p);
/* The rules stay in force. The memory is freed when the loop has closed the handles. */
void policies_close(struct policies *p);

/* A pod of this node that is about to start. The masters tell of it only when it has reported its
 * address, which is too late. `done` is called when the policies as of `revision` are in force for
 * it, perhaps from inside; E_CLOSED: the policies are closed. */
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

/* Removes the rules of a stopped node from this machine. Blocking. */
void policies_remove(const char *device);

#endif
