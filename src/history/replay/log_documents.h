/* Resolves deltas (proto/log/listed_doc.h) for code that reads single events, by following their bases through the log.
 *
 * The deltas of a chain are composed and cached, so the first read of an object takes at most DELTA_DEPTH_MAX lookups,
 * and its neighboring versions take none. A base whose entry has been dropped comes from the base keyframe.
 *
 * Only one thread at a time may use a struct log_documents. Its cache holds values that may be erased later, so its
 * owner clears it after each task. */
#pragma once

#include "history/replay/undamaged.h"
#include "proto/log/event.h"

struct delta_base;
struct listed_doc;

struct log_documents { /* A zeroed struct is ready for use. */
    /* If this is set, an event whose base is damaged is reported here and skipped. Otherwise the read fails. */
    left_out_fn *left_out;
    void *ctx;
    uint64_t left_out_deltas; /* How often that has happened. */
    /* Makes a read fail with E_BUSY if it needs a base that is not cached. See log_documents_preload. */
    bool must_not_wait;
    /* The reader wants nearly every event, so all likely bases of an entry are cached while it is at hand. */
    bool reads_all;
    bool omits_deltas; /* An empty document replaces each delta from an earlier entry. */
    struct document_cache *cache;
};
/* Frees the cache. */
void log_documents_clear(struct log_documents *d);
/* Returns whether the cache includes the state of the base keyframe, which is as large as the cluster. */
bool log_documents_hold_state(const struct log_documents *d);

/* Works like entry_find for a command entry of the store. The callbacks may call it again. Returns E_CONFLICT if a
 * wanted version was erased after the record was read, and E_GONE if it was dropped. */
MUST_CHECK int log_documents_read(struct log_documents *d, struct store *s, const struct record *r,
                                  entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                                  struct error *err);
/* Caches the bases of all deltas of this entry, as far as they can be read. */
void log_documents_preload(struct log_documents *d, struct store *s, uint64_t index);
/* Stores a new document whose bytes are the stored form (doc_store) of a base in an earlier entry, as the log has it
 * now. */
MUST_CHECK int log_documents_base(struct log_documents *d, struct store *s,
                                  const struct delta_base *base, struct doc **out,
                                  struct error *err);
