#ifndef LOGSHIP_ACTORS_OBJECTS_FOLD_FOLD_JOB_H
#define LOGSHIP_ACTORS_OBJECTS_FOLD_FOLD_JOB_H

#include "proto/object/object.h"

/* Writes the new job's name and uid into the labels of its pod template, and the uid into its selector.
 * prefixed: the labels also with the prefix "batch.kubernetes.io/", and the selector only so. */
void fold_job_uid(struct object *job, bool prefixed);

#endif
