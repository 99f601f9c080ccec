/* Finds the point at which an object's deletion started, so that the state just before it can be restored. This module
 * does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Returns the change that started the most recent deletion, or MP_END if there was none. `changes` lists the changes
 * for one object name, newest first (GET /logship/past/changes).
 *
 * The start matters because deleting a namespace, or an object with finalizers or a grace period, can take a long
 * time. */
struct mp find_last_deletion(struct mp changes);
