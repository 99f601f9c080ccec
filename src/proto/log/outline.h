/* Faster ways to read a log entry, for starting up with a long log. Most of them skip the callers. In the header that
 * `fn` receives, event_count is only an estimate for sizing arrays; the count in *out is exact. */
#pragma once

#include "proto/log/entry_bases.h"

/* Reads the events like entry_read, but validates no documents. An empty document replaces every body and status. */
int entry_outlines(struct str bytes, entry_event_fn *fn, void *ctx, struct entry_head *out,
                   struct error *err);
/* Reads the events that `wants` accepts like entry_outlines, but with their callers, and with the documents of one kind
 * that has no deltas. */
int entry_outlines_except(struct str bytes, const struct kind *whole, entry_wants_fn *wants,
                          entry_event_fn *fn, void *ctx, struct entry_head *out, struct error *err);
/* Reads only the events that `wants` accepts, like entry_find_with. `resolver` may be NULL. */
int entry_pick(struct str bytes, struct delta_resolver *resolver, entry_wants_fn *wants,
               entry_event_fn *fn, void *ctx, struct entry_head *out, struct error *err);
/* Returns the part of the entry that is its list of documents, or an empty string if the entry is damaged or erased.
 * With an empty list in its place, the entry can still be read by a filter that accepts no event. */
struct str entry_document_list(struct str bytes);
