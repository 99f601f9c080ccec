/* Takes a master's log back to the fork of the branch that has replaced its own, so that it can copy that branch.
 *
 * Entries with changes after the fork are lost to the cluster. They are first saved as an ordinary backup in the data
 * directory, which `logship log --lost` reads. The log is then truncated. If the lost entries have erased or dropped
 * older ones, which the new branch still has, the master discards its whole log and copies it again.
 *
 * The site file records each step, so a crash repeats only the step that it interrupted. */
#pragma once

#include "history/sites/site_file.h"
#include "store/store.h"

/* Carries out the steps that f->rewind_step still lists, and saves `f` after each. Nothing else may use the store.
 * Only the simulation clears `keeps_lost`. */
int site_rewind(struct store *s, const char *dir, struct site_file *f, bool keeps_lost,
                struct error *err);
