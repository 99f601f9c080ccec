/* The encoding of consecutive records in one block of a compressed segment. These functions do no I/O.
 *
 * A block holds the number of records, then all their headers, and then their payloads. Headers store the differences
 * to the previous command entry, which compress better than the values do. The block's checksum replaces those of the
 * records.
 *
 * Hash chain values cannot be compressed, and would take more space than the rest of a small record. Only the first
 * record of each run of about RECORD_RUN_BYTES therefore stores the value that it continues, directly before its
 * payload. Readers compute the other values, as they must do anyway to verify the chain. */
#pragma once

#include "store/log/record.h"

enum { RECORD_RUN_BYTES = 8 << 10 };

/* A zeroed writer is empty. */
struct record_block_writer {
    struct buf headers, payloads;
    size_t run_start;        /* The offset in `payloads` at which the current run starts. */
    uint64_t revision, time; /* The values of the last command entry. */
};
/* Adds the next record. `previous` is the hash chain value before it. */
void record_block_add(struct record_block_writer *w, const struct record *r,
                      const struct digest *previous);
/* Replaces the content of `out` with the block, and empties the writer. */
void record_block_finish(struct record_block_writer *w, struct buf *out);
void record_block_writer_free(struct record_block_writer *w);

/* A position in a block. It can be copied to return to that position later. */
struct record_block {
    const char *header, *payload;
    uint64_t index, end_index; /* The index of the next record, and the index after the last. */
    uint64_t revision, time;
};
/* Starts at the first record. Returns false unless `bytes` are a well-formed block of the records from `index` to just
 * before `end_index`. */
bool record_block_open(struct record_block *b, struct str bytes, uint64_t index,
                       uint64_t end_index);
/* Returns whether the next record, which must exist, starts a run. */
bool record_block_is_at_run(const struct record_block *b);
/* Reads the next record, which must exist. The payload points into the block. It sets out->previous if the record
 * starts a run, and out->follows otherwise. */
void record_block_next(struct record_block *b, struct chain_link *out);
