/* The pod network of a local cluster is 10.N.0.0/16, and possibly fd00:10:N::/48. `logship up` chooses N
 * (setup/local/pod_range.h), and masters on loopback let their nodes use these ranges. */
#pragma once

/* The first value of N, and the number of values. */
enum { POD_RANGE_FIRST = 112, POD_RANGES = 128 };
