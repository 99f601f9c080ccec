/* Records an Event whenever admission refuses a write of a controller, of the scheduler or of a node, since no client
 * gets that answer. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_REFUSAL_EVENTS_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_REFUSAL_EVENTS_H

#include "actors/system/system.h"

struct refusal_events;
struct refusal_events *refusal_events_start(struct system *s);
void refusal_events_stop(struct refusal_events *e); /* `e` may be NULL, and the system freed */

#endif
