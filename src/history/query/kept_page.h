/* The part of a page of changes that is older than the log: those that --keep-past keeps longer than the rest. */
#ifndef LOGSHIP_HISTORY_QUERY_KEPT_PAGE_H
#define LOGSHIP_HISTORY_QUERY_KEPT_PAGE_H

#include "history/query/change_json.h"
#include "history/query/question.h"

struct kept_page {
    struct past_question *q;
    const struct past_filter *filter;
    bool oldest_first;
    size_t limit, room; /* changes, and about how many bytes; the first change always has room */
    /* Optional, as a pair: they replace the filter's conditions and the default JSON of a change. */
    bool (*wants)(void *ctx, const struct past_event *e);
    void (*put)(void *ctx, const struct past_event *e);
    void *ctx;
    size_t count;  /* of those that were added */
    uint64_t next; /* the first one that did not fit; 0: none */
};

int kept_page_put(struct kept_page *p, struct record_list *items);

/* With the values of a Secret only for who may see old ones. False: no field was changed. */
bool past_change_put(struct past_question *q, const struct past_change *c, struct buf *out);

#endif
