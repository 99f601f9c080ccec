/* Describes the machine, the versions and the method behind the table of `logship bench table`. */
#pragma once

#include "bench/suite/suite.h"

/* `rounds` is the number of rounds that were completed. */
void table_caption(const struct suite *s, unsigned rounds, struct buf *out);
/* Prints a warning if the etcd on PATH would put Kubernetes at a disadvantage. The caption says so too. */
void table_warn_of_old_etcd(void);
