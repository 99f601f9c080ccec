/* Classifies and formats the names of the users, nodes and controllers in the log. This module does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"
#include "proto/codec/mp.h"

/* Returns whether the name belongs to a component of the cluster, as opposed to a person or program that uses the
 * cluster. */
bool who_is_cluster(struct str who);
/* Returns the name for display. A controller's name loses the prefix "system:serviceaccount:kube-system:". */
struct str who_short(struct str who);
/* Appends the author of a change, from its keys "who" and "caller". If admin impersonated carol, this is "admin as
 * carol". If `wide` is set, names are not shortened. */
void who_put(struct mp change, bool wide, struct buf *out);
/* Appends the full service account name of the controller that who_short displays as `shown`. */
void who_put_controller(const char *shown, struct buf *out);
