/* The on-disk encoding of one Raft entry, which is a fixed header followed by the payload. These functions do no I/O.
 *
 * Fields use the machine's byte order, like LMDB's own pages, so a data directory cannot move to another
 * architecture. */
#pragma once

#include "store/record_base.h"
#include "store/store.h"

enum { RECORD_FORMAT = 1, RECORD_MAX = 64 << 20 };

struct record_header {
    uint32_t crc; /* The CRC32C of the rest of the header and the payload. */
    uint8_t format, type;
    uint16_t flags; /* Always 0. */
    uint64_t index, term, first_revision;
    int64_t time_ms;
    uint64_t length; /* The length of the payload. */
    struct digest previous;
};

static inline size_t record_size(const struct record *r)
{
    return sizeof(struct record_header) + r->payload.n;
}
/* Returns whether the two records have the same fields, apart from their payloads. */
bool record_fields_equal(const struct record *a, const struct record *b);
void record_encode(const struct record *r, const struct digest *previous, void *place);
/* Decodes a record and verifies everything that does not depend on other records. The payload points into `bytes`. On
 * E_CORRUPT, *what is the reason, worded to follow a prefix such as "entry 7: ". */
MUST_CHECK int record_decode(const void *bytes, size_t n, uint64_t index, struct record *out,
                             struct digest *previous, const char **what);
/* Returns the hash chain value after this record. For an entry from which documents were erased, that is the value of
 * the original entry, which the payload stores (proto/log/erased_entry.h). */
struct digest record_chain(const struct digest *previous, const struct record *r);
/* A record together with its hash chain values, for record_chains. */
struct chain_link {
    struct record record;
    /* The chain values before and after the record. record_chains sets `chain`. */
    struct digest previous, chain;
    /* The record has no stored chain value (record_block.h), so record_chains takes `previous` from the link before. */
    bool follows;
};
/* Computes record_chain for `n` links together, which is much faster than one at a time. The caller sets `record` and
 * either `previous` or `follows` in each link. The first link needs `previous`. */
void record_chains(struct chain_link *links, size_t n);

void record_base_seal(struct record_base *base);
MUST_CHECK int record_base_decode(const void *bytes, size_t n, struct record_base *out);
