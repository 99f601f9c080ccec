/* The answers about incidents, for people to read. */
#ifndef LOGSHIP_CLI_PAST_TEXT_TROUBLES_TEXT_H
#define LOGSHIP_CLI_PAST_TEXT_TROUBLES_TEXT_H

#include "cli/past/text/grid.h"
#include "proto/codec/mp.h"

struct time_zone;

/* A paragraph for each cause, which is its first line, with the troubles that it has made. */
void put_troubles(const struct time_zone *zone, struct mp troubles, bool with_namespaces,
                  struct grid *out);
/* "16 s before" */
void put_time_before(struct mp trouble, struct mp change, struct buf *out);
/* Says on the standard error output what the answer leaves out. `things`: "troubles". */
void mention_limits(const struct time_zone *zone, struct mp answer, const char *things);

#endif
