#include "history/query/outage_search.h"

#include "proto/log/erasure.h"
#include "proto/log/recording.h"

enum endpoints_state { ENDPOINTS_UNKNOWN, ENDPOINTS_OUT, ENDPOINTS_SERVE };

static bool has_addresses(const struct doc *endpoints)
{
    mp_each(it, doc_path(endpoints, "subsets"))
        if (mp_get(it.value, "addresses").count) return true;
    return false;
}

/* An event contains the whole version of the Endpoints, so no folding is needed. */
static enum endpoints_state state_after(const struct past_event *e)
{
    const struct doc *body = e->event.body;
    /* A deleted Service has no endpoints, but one that has only left a recording may. */
    if (e->event.type == EVENT_REMOVED)
        return str_is(e->txn.user, RECORDER_USER) ? ENDPOINTS_UNKNOWN : ENDPOINTS_OUT;
    if (!body || erased_wholly(body)) return ENDPOINTS_UNKNOWN;
    return has_addresses(body) ? ENDPOINTS_SERVE : ENDPOINTS_OUT;
}

void outage_clear(struct outage *o)
{
    past_events_clear(&o->begin);
    past_events_clear(&o->served);
}

struct outage_search outage_search_new(const struct past_filter *f)
{
    struct outage_search s = {.filter = *f, .since = f->since};
    s.filter.since = f->log->first_revision;
    s.filter.kind = kind_endpoints;
    s.filter.terms[0] = term_of_object(kind_endpoints, f->ns, f->name);
    s.filter.term_count = 1;
    return s;
}

/* Sets *out to the next older event, or to NULL if there is none. */
static int event_before(struct outage_search *s, struct past_event **out, struct error *err)
{
    const struct past_filter *f = &s->filter;
    *out = NULL;
    while (!s->left) {
        uint64_t from = !s->started ? block_of(f->until) : s->block ? s->block - 1 : NO_BLOCK;
        s->started = true;
        past_events_clear(&s->events);
        s->block = past_filter_before(f, from);
        if (s->block == NO_BLOCK) return 0;
        int rc = past_filter_block(f, s->block, &s->events, err);
        if (rc) return rc;
        s->left = s->events.count;
    }
    *out = &s->events.items[--s->left];
    return 0;
}

static void keep(struct past_events *slot, struct past_event *e)
{
    past_events_clear(slot);
    past_events_move(slot, e);
}

/* An outage may have started long before `since`, even if the Endpoints changed in the meantime, because they also list
 * pods that are not ready. */
int outage_search_next(struct outage_search *s, struct outage *out, struct error *err)
{
    struct outage *next = &s->next;
    while (!s->done && !next->served.count) {
        struct past_event *e;
        int rc = event_before(s, &e, err);
        if (rc) return rc;
        enum endpoints_state state = e ? state_after(e) : ENDPOINTS_UNKNOWN;
        s->done = !e || (state == ENDPOINTS_SERVE && e->revision < s->since);
        if (state == ENDPOINTS_UNKNOWN) continue;
        s->known = true;
        if (state == ENDPOINTS_OUT) {
            keep(&next->begin, e);
        } else if (next->begin.count) {
            keep(&next->served, e);
        } else {
            next->end_revision = e->revision;
            next->end_ms = e->time_ms;
        }
    }
    *out = *next;
    *next = (struct outage){0};
    if (!out->served.count) return 0;
    next->end_revision = out->served.items[0].revision;
    next->end_ms = out->served.items[0].time_ms;
    return 0;
}

void outage_search_free(struct outage_search *s)
{
    past_events_clear(&s->events);
    outage_clear(&s->next);
}
