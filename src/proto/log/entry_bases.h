/* Reads entries whose documents may be deltas from earlier entries (listed_doc.h). A resolver supplies the results of
 * those deltas, from a state (actors/objects/world/world_bases.h) or from the log (history/replay/log_documents.h). */
#pragma once

#include "proto/log/event.h"
#include "proto/log/listed_doc.h"

/* A resolver returns this to leave out the events that need the document. */
enum { DELTA_LEFT_OUT = 1 };

struct delta_resolver {
    /* Stores a new reference to the validated result of `delta`, which has this number in its entry. */
    int (*resolve)(struct delta_resolver *self, uint32_t number, const struct listed_doc *delta,
                   struct doc **out, struct error *err);
};
/* This resolver yields an empty document for every delta, for code that does not look at their content. */
extern struct delta_resolver deltas_as_empty;

/* Works like entry_find. Only the deltas of the accepted events are resolved. */
int entry_find_with(struct str bytes, struct delta_resolver *resolver, entry_wants_fn *wants,
                    entry_event_fn *fn, void *ctx, struct error *err);
/* Resolves all deltas of an opened entry. A fold calls it before entry_events, because the events change the bases. */
MUST_CHECK int entry_resolve(struct opened_entry *e, struct delta_resolver *resolver,
                             struct error *err);
