/* Makes the commands that the output suggests name their cluster. A revision means something else in every cluster, so
 * an undo that is copied from the output must not go to the current context instead. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* Sets the cluster for the rest of the process. Either argument may be NULL. */
void suggestions_set_cluster(const char *kubeconfig, const char *context);
/* Appends the options that select that cluster, each after a space, or nothing if none is set. */
void suggestions_put_cluster(struct buf *out);
