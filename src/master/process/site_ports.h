/* Tests the ports that a standby master's site would use for Raft if it took over. The standby master listens on its
 * own port, which also keeps other programs from taking it, and probes those of the other masters of its site. Nothing
 * is sent on these connections. Use it only on the core thread. */
#pragma once

#include "master/sites/sites.h"

struct site_ports;
struct uv_loop_s;

/* The result lives as long as the process. `address` is copied. */
struct site_ports *site_ports_new(struct core *core, struct uv_loop_s *loop, const char *address);
/* These two functions accept NULL, which stands for a voter. */
void site_ports_tick(struct site_ports *w);
void site_ports_describe(const struct site_ports *w, struct site_fitness *out);
