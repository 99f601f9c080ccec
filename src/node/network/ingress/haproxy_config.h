/* Generates haproxy.cfg, the configuration of the ingress proxy. It does no I/O. */
#pragma once

#include "node/network/ingress/routes.h"
#include "node/network/view/self.h"

/* Appends the configuration to `out`. `ports` lists the ports to listen on. Each TLS port takes its certificates from
 * the file certificates-PORT.list. */
void haproxy_config_write(const struct network_self *self, const char *dir,
                          const struct route_port *ports, unsigned count, const struct routes *r,
                          struct buf *out);
