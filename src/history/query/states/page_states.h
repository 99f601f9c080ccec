/* Rebuilds the object before and after each change on a page of results. For each change it reads only the earlier
 * events that the change builds on, and it reads each part of the log once for all objects. Only one thread may use a
 * page_states. */
#pragma once

#include "history/index/past_log.h"

struct page_states;

/* Reads the events that are needed for `events`, which lists the changes in revision order and must outlive the result.
 * Set `all` if their objects have no other changes between the first and the last of them. */
MUST_CHECK int page_states_read(struct page_states **out, struct past_log *log,
                                const struct past_event *const *events, size_t count, bool all,
                                struct error *err);
/* Sets *before and *after to new references to the object before and after the next change in the list, or to NULL
 * where it does not exist. The generation, and for an object that is not being deleted also the node and the deletion
 * time, are only accurate enough to show what changed, and may be missing. So is the status around an update. */
void page_states_next(struct page_states *p, struct object **before, struct object **after);
void page_states_free(struct page_states *p);
