/* Reads the ephemeral port range, from which the kernel assigns local ports to outgoing connections. */
#pragma once

/* Stores the first and last ephemeral port. Returns false if the range cannot be read. */
bool outgoing_ports(unsigned *first, unsigned *last);
