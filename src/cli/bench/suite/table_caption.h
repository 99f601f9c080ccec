/* Describes the machine, the versions and the method behind the table of `logship bench table`. */
#ifndef LOGSHIP_CLI_BENCH_SUITE_TABLE_CAPTION_H
#define LOGSHIP_CLI_BENCH_SUITE_TABLE_CAPTION_H

#include "cli/bench/suite/suite.h"

/* `rounds` is the number of rounds that were completed. */
void table_caption(const struct suite *s, unsigned rounds, struct buf *out);

#endif
