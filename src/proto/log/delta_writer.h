/* Chooses which documents of a leader's entries are stored as deltas (listed_doc.h). It does no I/O.
 *
 * A new body or status refers to the object's previous one, and a new pod to a recent sibling. For that, the writer
 * remembers where in the log it has put the latest documents. A document that it does not remember, as after an
 * election, is simply not used as a base. */
#pragma once

#include "proto/log/event.h"
#include "proto/log/listed_doc.h"

/* Returns a new reference to the whole document that the object of `base` has in the committed state, or NULL. */
typedef struct doc *delta_current_fn(void *ctx, const struct delta_base *base);

struct delta_writer *delta_writer_new(delta_current_fn *current, void *ctx);
void delta_writer_free(struct delta_writer *w);
/* Reports the Raft index at which the last finished entry was committed. Every entry must be followed by this call or
 * by delta_writer_forget before the next one is finished. */
void delta_writer_committed(struct delta_writer *w, uint64_t index);
/* Forgets all finished entries. Call it whenever one might not have been committed, or another leader may have
 * written. */
void delta_writer_forget(struct delta_writer *w);

/* The remaining functions are for the entry writer. */

/* Notes that the event has the document with this number as its body or status. */
void delta_writer_use(struct delta_writer *w, const struct event *e, bool is_status,
                      uint32_t number);
/* Notes an event of the open entry, after its documents. */
void delta_writer_event(struct delta_writer *w, const struct event *e);
/* Sets out[i] to the encoded delta for each document i that gets one. The results are valid until
 * delta_writer_reset. */
void delta_writer_choose(struct delta_writer *w, const struct entry_writer *entry,
                         const struct entry_head *head, struct str *out);
/* Discards the notes about the open entry. */
void delta_writer_reset(struct delta_writer *w);
