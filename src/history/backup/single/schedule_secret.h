/* The Secret that holds a cluster's backup schedule (history/backup/archive/schedule.h). A restore pauses the schedule,
 * because the restored cluster may be only a rehearsal, and must then neither add to the original cluster's backups
 * nor delete them. This code does no I/O. */
#pragma once

#include "actors/system/guarded_objects.h"

/* Returns a borrowed pointer to the Secret, or NULL if no backups are scheduled. */
struct object *schedule_secret_find(struct world *w);
bool schedule_secret_is_paused(const struct object *secret);
/* Returns the time of the restore that has paused the schedule, or 0. */
int64_t schedule_secret_restored_ms(const struct object *secret);
/* Adds the transaction that pauses the schedule to an entry. */
void schedule_secret_put_pause(const struct object *secret, int64_t now_ms,
                               struct entry_writer *entry);
