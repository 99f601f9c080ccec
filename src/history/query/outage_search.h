/* When a Service had no endpoints, from its Endpoints alone: the newest outage first. */
#ifndef LOGSHIP_HISTORY_QUERY_OUTAGE_SEARCH_H
#define LOGSHIP_HISTORY_QUERY_OUTAGE_SEARCH_H

#include "history/query/question.h"

struct outage {
    struct past_events begin;  /* the change of the Endpoints that began it; none: no outage */
    struct past_events served; /* their last version with addresses, if there was one */
    uint64_t end_revision;     /* when there were addresses again; 0: it goes on */
    int64_t end_ms;
};
void outage_clear(struct outage *o);

struct outage_search {
    struct past_filter filter; /* the Service's Endpoints, from the beginning of the log on */
    uint64_t since;            /* outages that ended before this revision do not count */
    bool known;                /* the Service has, or had, an Endpoints object */
    /* Private: */
    bool started, done;
    uint64_t block;            /* the last one that was read */
    struct past_events events; /* of that block */
    size_t left;               /* of the events: those before them were looked at */
    struct outage next;        /* what is known of it so far */
};
/* The outages that the filter of a question is about. */
struct outage_search outage_search_new(const struct past_filter *f);
/* Fills in the outage before the last one that was found, or leaves it without a beginning. */
int outage_search_next(struct outage_search *s, struct outage *out, struct error *err);
void outage_search_free(struct outage_search *s);

#endif
