/* Finds the intact records in a damaged segment file, without relying on LMDB's pages or on the table of a compressed
 * file. Every record carries its index, a checksum and the hash chain value before it, so it can be recognized wherever
 * it lies.
 *
 * LMDB's free pages may still hold entries that Raft has truncated. The salvage therefore starts at the record that
 * Raft would consider the newest, and follows the hash chain backward. An entry that it cannot tell apart from such a
 * leftover counts as missing.
 *
 * A salvage holds the whole file in memory and never changes, so any number of threads may read it. */
#pragma once

#include "store/log/record.h"

struct salvage;

/* Searches a segment's bytes for the entries from `first` to `last`, and takes ownership of `file`. For the newest
 * segment, it also searches `wal`, the records of the write-ahead log. It does no I/O. */
struct salvage *salvage_search(struct buf *file, struct str wal, uint64_t first, uint64_t last);
/* Reads up to `limit` bytes of the file. Pages that cannot be read count as zeros, unless all are unreadable. */
MUST_CHECK int salvage_read_file(int fd, const char *name, size_t limit, struct buf *out,
                                 bool *has_errors, struct error *err);
/* Reads the file in that way and searches it. A negative `fd` stands for a deleted file. */
int salvage_open(int fd, const char *name, struct str wal, uint64_t first, uint64_t last,
                 struct salvage **out, struct error *err);
void salvage_free(struct salvage *v);

/* Gets the description of the entry before the first one. If the file has lost it, the result is false, the term is 0,
 * and the chain is right only if the first record is intact. */
bool salvage_base(const struct salvage *v, struct record_base *out);
/* Returns the first intact entry from `index` on, or 0 if there is none. */
uint64_t salvage_next(const struct salvage *v, uint64_t index);
/* Returns the last intact entry up to `index`, or the entry before the first one if there is none. */
uint64_t salvage_previous(const struct salvage *v, uint64_t index);
/* Returns the encoded record, or an empty string if the entry is not intact. */
struct str salvage_record(const struct salvage *v, uint64_t index);
/* Returns the payload of a record that claims to be this entry but fails its checksum, or an empty string. */
struct str salvage_damaged_payload(const struct salvage *v, uint64_t index);
size_t salvage_bytes(const struct salvage *v);
MUST_CHECK bool salvage_has_read_errors(const struct salvage *v);

/* Decompresses the blocks that `file` still has, and appends their records to it (salvage_blocks.c). The blocks begin
 * with the entry after `base`, and `end` is the last record of the segment, or NULL if that is unknown. */
void salvage_expand_blocks(struct buf *file, const struct record_base *base,
                           const struct chain_link *end);
