/* Reads the ephemeral port range, from which the kernel assigns local ports to outgoing connections. */
#ifndef LOGSHIP_NET_CONN_OUTGOING_PORTS_H
#define LOGSHIP_NET_CONN_OUTGOING_PORTS_H

#include <stdbool.h>

/* Stores the first and last ephemeral port. Returns false if the range cannot be read. */
bool outgoing_ports(unsigned *first, unsigned *last);

#endif
