/* Finds out whether the machine lets pods' packets pass. Docker, ufw and firewalld bring rules that
 * drop what they do not know, and an accepting rule of ours cannot overrule them.
 *
 * The test is the truth, not the rules: the node sends packets as a pod would, through a device of
 * its own, and sees whether they arrive.
 *
 *   packet.c            the packets; pure
 *   pod_ranges.c        which addresses pods of other nodes have; pure
 *   dropping_program.c  whose rules drop the packets, and what to do about it; pure
 *   packet_check.c      the device, and the test at intervals */
#ifndef LOGSHIP_NODE_NETWORK_PACKET_CHECK_PACKET_CHECK_H
#define LOGSHIP_NODE_NETWORK_PACKET_CHECK_PACKET_CHECK_H

#include "base/buf.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <stdbool.h>
#include <uv.h>

struct packet_check;

/* On the loop's thread; needs root. NULL: it cannot be tested here. The node's DNS server must listen
 * on number 1 of the pod range, for IPv4. */
struct packet_check *packet_check_open(uv_loop_t *loop, const struct view *view,
                                       const struct network_self *self);
void packet_check_close(struct packet_check *p); /* freed when the loop has closed the handles */

/* Any thread: appends why pods' packets are dropped, and the cure; nothing if they pass. */
void packet_check_put_problem(struct packet_check *p, struct buf *out);

#endif
