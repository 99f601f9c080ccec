/* Builds the part of a page of changes that is older than the log. These are the changes that --keep-past retains
 * longer than the rest of history. */
#pragma once

#include "history/query/change_json.h"
#include "history/query/question.h"

struct kept_page {
    struct past_question *q;
    const struct past_filter *filter;
    bool oldest_first;
    /* The maximum number of changes, and their approximate maximum size in bytes. The first change always fits. */
    size_t limit, room;
    /* Optional callbacks, set both or neither. `wants` replaces the filter's conditions, and `put` replaces the default
     * JSON output of a change. */
    bool (*wants)(void *ctx, const struct past_event *e);
    void (*put)(void *ctx, const struct past_event *e);
    void *ctx;
    size_t count; /* The number of changes that kept_page_put added. */
    /* The revision of the first change that did not fit, or 0 if all of them did. */
    uint64_t next;
};

int kept_page_put(struct kept_page *p, struct record_list *items);

/* Appends the change as JSON. A Secret's values are included only if the client may see old Secret values. Returns
 * false if no field changed. */
bool past_change_put(struct past_question *q, const struct past_change *c, struct buf *out);
