/* Queries about the past, answered on bulk threads from keyframes and the log. */
#ifndef LOGSHIP_MASTER_QUERIES_HISTORY_H
#define LOGSHIP_MASTER_QUERIES_HISTORY_H

#include "master/core.h"

/* history_query.c: changes before those that the edges still hold. start: any thread. */
void history_query_start(struct gate *gate, struct history_query *h);
void history_tick(struct core *core, uint64_t now_ms); /* core's thread; frees idle replays */
/* Traces an error. The client only learns that its query failed. */
void history_report_error(int rc, const struct error *why);

/* snapshot_query.c: all objects of a kind at an earlier revision. Any thread. */
void snapshot_query_start(struct gate *gate, struct snapshot_query *p);

/* past_queries.c, replayed_states.c: the whole state at earlier moments, kept while clients read it. */
void past_query_start(struct gate *gate, struct past_query *q);    /* any thread */
void replayed_state_release(struct gate *gate, struct gate *past); /* any thread */
void replayed_states_tick(struct core *core, uint64_t now_ms);

#endif
