/* Stops the controllers one at a time, because freeing all indexes of a large cluster takes too long for one turn. */
#pragma once

#include "actors/controllers/controllers.h"

/* Stops the last running controller, or returns false if there is none. The system must be idle. controllers_start may
 * follow at any point, and then starts only the stopped ones, which restores the original order. */
bool controllers_stop_last(struct controllers *c);
