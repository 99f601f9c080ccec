/* The states around the changes of a page. Of each object only the events are read that its next change on the page
 * builds on, and each part of the log once for all objects. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_STATES_PAGE_STATES_H
#define LOGSHIP_HISTORY_QUERY_STATES_PAGE_STATES_H

#include "history/index/past_log.h"

struct page_states;

/* `events`: the changes in the order of their revisions, which must stay as long as the states. `all`: between the
 * first and the last of them, their objects have no other changes. */
int page_states_read(struct page_states **out, struct past_log *log,
                     const struct past_event *const *events, size_t count, bool all,
                     struct error *err);
/* The object as the next change of the list found it, and as it left it: references, or NULL where it does not exist.
 * Generations, and of objects that stay also nodes and the time of a deletion, are those that the page needs to tell
 * what was changed, and may else be missing. */
void page_states_next(struct page_states *p, struct object **before, struct object **after);
void page_states_free(struct page_states *p);

#endif
