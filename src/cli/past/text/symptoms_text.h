/* The answers about incidents, for people to read. */
#ifndef LOGSHIP_CLI_PAST_TEXT_SYMPTOMS_TEXT_H
#define LOGSHIP_CLI_PAST_TEXT_SYMPTOMS_TEXT_H

#include "cli/past/text/grid.h"
#include "proto/codec/mp.h"

struct time_zone;

/* A paragraph for each cause, which is its first line, with the troubles that it has made. */
void put_symptoms(const struct time_zone *zone, struct mp symptoms, bool with_namespaces,
                  struct grid *out);
/* "16 s before" */
void put_time_before(struct mp symptom, struct mp change, struct buf *out);
/* Says on the standard error output what the answer leaves out. `things`: "troubles". */
void mention_limits(const struct time_zone *zone, struct mp answer, const char *things);

#endif
