#pragma once

#include "proto/object/object.h"

/* Writes a new Job's name and UID into the labels of its pod template, and the UID into its selector. If `prefixed` is
 * set, the labels are also written with the prefix "batch.kubernetes.io/", and the selector uses only the prefixed
 * label. */
void fold_job_uid(struct object *job, bool prefixed);
