/* Where a text stands in objects, and from when until when: made of their versions, each object's in their order. */
#ifndef LOGSHIP_HISTORY_QUERY_SEARCH_OCCURRENCES_H
#define LOGSHIP_HISTORY_QUERY_SEARCH_OCCURRENCES_H

#include "history/index/past_event.h"
#include "history/query/search/value_match.h"
#include "proto/record/record.h"

/* What a change has made of an object. Parts that it leaves as they were are NULL. */
struct searched_version {
    const struct event *event; /* its object, its type, its condition */
    const struct doc *body, *status;
    uint64_t revision;
    int64_t time_ms; /* 0: not known */
    struct str who;
};

struct holder { /* an object that has held the text */
    char *key;
    const struct kind *kind;
    struct str ns, name;     /* slices of the key */
    struct occurrence *open; /* those that have not ended */
};

struct occurrences { /* zeroed but for `matcher` at the beginning */
    struct value_matcher matcher;
    struct map by_key;
    struct holder **holders;
    size_t holder_count, holder_cap;
    struct occurrence **items; /* in the order of their beginnings */
    size_t count, cap;
    struct buf key;
};

void occurrences_add(struct occurrences *all, const struct searched_version *v);
/* For a version behind those that are searched: it only says of open occurrences whether they end or go on. */
void occurrences_settle(struct occurrences *all, const struct searched_version *v);
/* The object's next version is not known: its occurrences have ended, at some time. */
void occurrences_lose(struct occurrences *all, const struct event *of);
/* Those that are still open count as present. */
void occurrences_put_json(const struct occurrences *all, struct record_list *out);
void occurrences_free(struct occurrences *all);

#endif
