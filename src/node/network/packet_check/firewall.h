/* Reads this machine's firewall rules, and describes what in them drops pod traffic. The calls block and need root. */
#pragma once

#include "base/error.h"
#include "node/network/packet_check/dropping_program.h"

/* Finds the program that drops the packets of the pods in `range`, for each way. If some rules cannot be read, it
 * returns an error and judges by the others. */
int firewall_find(struct ip_range range, struct dropping_program found[WAYS], struct error *err);

/* Appends "packet rules of NAME. To let them pass: COMMANDS" for the ways that have a program, of which there must be
 * at least one. It does no I/O. */
void firewall_put_advice(const struct dropping_program found[WAYS], struct ip_range range,
                         struct buf *out);
