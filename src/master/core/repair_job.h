/* Drives the repair of this master's files (history/repair/repair.h), and reports what is damaged or lost. All
 * functions run on the core thread. */
#pragma once

#include "master/core.h"

struct repair_job *repair_job_new(struct core *core);
/* Sets core->recovers if the log must be repaired before it can be loaded, and the job then calls core_load later. A
 * master without any source is repaired at once, as far as that is possible. */
int repair_job_start(struct repair_job *job, struct error *err);
void repair_job_tick(struct repair_job *job);
void repair_job_receive(struct repair_job *job, uint64_t from, struct str message);
/* A drop would close a gap before the log, and lose the changes in it that are kept longer. It must therefore wait
 * while the first function returns true, and also if it finds a gap although the second one returns false. */
bool repair_job_holds_history(const struct repair_job *job);
bool repair_job_knows_gap(const struct repair_job *job);
/* Returns whether some entries are lost for good. With `is_due`, the sources are asked again at once, and if they have
 * dropped those entries, this master copies their base keyframe. */
bool repair_job_retry_losses(struct repair_job *job, bool is_due);

/* --- A log that has lost its end (repair_votes.c) --- */
struct peer_log repair_job_describe_log(struct repair_job *job);
/* Call this when core->elected_term has changed. */
void repair_job_elected(struct repair_job *job);
/* Returns whether the new leader must first skip the revisions of entries that all masters have lost. */
bool repair_job_delays_writes(const struct repair_job *job);

void repair_job_put_metrics(const struct repair_job *job, struct buf *out); /* repair_health.c */
