/* Checks whether this machine's firewall lets pod traffic through. Docker, ufw and firewalld install rules that drop
 * unknown traffic, and an accept rule in our tables cannot override them.
 *
 * The result comes from a real test, not from reading the rules. The node sends packets through a dedicated TUN device
 * as a pod would, and checks whether they arrive.
 *
 *   packet.c            builds and recognizes the packets, without I/O
 *   pod_ranges.c        finds the addresses of other nodes' pods, without I/O
 *   dropping_program.c  names the program that drops the packets and suggests a fix, without I/O
 *   firewall.c          reads the machine's rules for it
 *   packet_check.c      creates the device and runs the test periodically */
#pragma once

#include "base/buf.h"
#include "node/network/dns/dns_supervisor.h"
#include "node/network/view/self.h"
#include "node/network/view/view.h"

#include <uv.h>

struct packet_check;

/* Starts the periodic test. Call it on the loop's thread; it needs root. Returns NULL if the test cannot run on this
 * node. `dns` must listen on address number 1 of the node's IPv4 pod CIDR, and must not be closed first. */
struct packet_check *packet_check_open(uv_loop_t *loop, struct view *view,
                                       const struct network_self *self,
                                       const struct dns_supervisor *dns);
/* Stops the test. The memory is freed once the loop has closed the handles. */
void packet_check_close(struct packet_check *p);

/* Appends why pod traffic is dropped and how to fix it, or nothing if the traffic passes. Any thread may call it. */
void packet_check_put_problem(struct packet_check *p, struct buf *out);
