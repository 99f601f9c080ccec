/* Records an Event whenever admission rejects a write from a controller, the scheduler or a node, because no client
 * would otherwise see that error. */
#pragma once

#include "actors/system/system.h"

struct refusal_events;
struct refusal_events *refusal_events_start(struct system *s);
/* Stops recording and frees `e`, which may be NULL. The actor system may already have been freed. */
void refusal_events_stop(struct refusal_events *e);
