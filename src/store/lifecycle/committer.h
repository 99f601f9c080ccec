/* The committer is the production implementation of struct disk (store/disk.h): a thread that runs the write jobs and
 * commits them to the store. */
#pragma once

#include "store/disk.h"

/* Starts the thread. It posts finished jobs to `home`, the inbox of the core thread. */
struct disk *committer_start(struct store *s, struct inbox *home);
/* Finishes the submitted jobs, with E_CLOSED if the disk is full, and stops the thread. The store stays open. The last
 * finished jobs are still in `home` afterwards, so the caller must drain it. */
void committer_stop(struct disk *d);
