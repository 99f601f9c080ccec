/* Sends one DNS query to one upstream server, over UDP or TCP, and waits for the response. */
#pragma once

#include "node/network/dns/dns_message.h"

struct dns_attempt;
struct uv_loop_s;

/* Receives the response. `answer` is empty if the server was unreachable or did not respond in time. The callback runs
 * once, never from within dns_attempt_start, and not at all if the attempt is dropped first. */
typedef void dns_attempt_done(void *arg, struct str answer);
/* Sends the message with its first two bytes replaced by `id`. Only a response with this ID and the same question is
 * accepted. */
struct dns_attempt *dns_attempt_start(struct uv_loop_s *loop, struct ip server, unsigned port,
                                      bool over_tcp, struct str message, uint16_t id,
                                      dns_attempt_done *done, void *arg);
void dns_attempt_drop(struct dns_attempt *a);
