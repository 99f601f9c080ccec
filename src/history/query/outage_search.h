/* Finds the periods in which a Service had no endpoints, newest first, using only the history of its Endpoints
 * object. */
#pragma once

#include "history/query/question.h"

struct outage {
    /* The change to the Endpoints that started the outage. It is empty if there is no outage. */
    struct past_events begin;
    /* The last version of the Endpoints that had addresses, if there was one. */
    struct past_events served;
    /* The revision at which there were addresses again, or 0 if the outage is ongoing. */
    uint64_t end_revision;
    int64_t end_ms;
};
void outage_clear(struct outage *o);

struct outage_search {
    struct past_filter filter; /* Selects the Service's Endpoints, from the start of the log. */
    uint64_t since;            /* Outages that ended before this revision are ignored. */
    bool known;                /* Whether the Service has, or had, an Endpoints object. */
    /* The remaining fields are private. */
    bool started, done;
    uint64_t block;            /* The block that was read last. */
    struct past_events events; /* The matching events of the block that was read last. */
    /* The number of events not yet examined. They are examined from last to first. */
    size_t left;
    struct outage next; /* What is known so far about the next outage to return. */
};
/* Starts a search for the outages of the Service and the range that a query's filter names. */
struct outage_search outage_search_new(const struct past_filter *f);
/* Fills in the next older outage. If there is none, out->begin is left empty. */
int outage_search_next(struct outage_search *s, struct outage *out, struct error *err);
void outage_search_free(struct outage_search *s);
