/* Describes the machine, the versions and the method behind the table of `logship bench table`. */
#pragma once

#include "bench/suite/suite.h"

/* `rounds` is the number of rounds that were completed. */
void table_caption(const struct suite *s, unsigned rounds, struct buf *out);
