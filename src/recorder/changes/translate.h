/* Turns an observed version into the events that lead to it from the recorded one. */
#pragma once

#include "recorder/changes/observation.h"
#include "recorder/changes/tracked.h"

/* Adds the events to the entry that tracked_begin has started. Returns E_INVALID, and adds nothing, if the log cannot
 * hold the object. */
MUST_CHECK int translate_observation(struct tracked_objects *t, const struct observation *o,
                                     struct entry_writer *entry, struct error *err);
