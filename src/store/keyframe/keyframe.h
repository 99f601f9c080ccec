/* A keyframe is a file that holds the whole state of the cluster at one revision.
 *
 * The file is an LMDB environment (MDB_NOSUBDIR) with a meta record and numbered records, each with its own CRC32C,
 * followed by a trailer with the CRC32C of the file. The store does not interpret the records, which
 * actors/objects/world/world_image.c writes. A keyframe is written under a temporary name, synced and renamed, so it is
 * either complete or absent. The file never changes afterwards, so it can be sent to another master in byte ranges.
 * Compression replaces the file, but keyframe_file_size and keyframe_file_read still yield the original bytes.
 *
 * Any thread may use a handle, but only one at a time. */
#pragma once

#include "store/store.h"

struct keyframe_meta {
    /* The revision of the state, and the index and term of the last log entry that it includes. */
    uint64_t revision, index, term;
    int64_t time_ms;
    struct digest state; /* The digest of the state, which is verified after loading. */
    struct digest chain; /* The log's hash chain value at `index`. */
    uint64_t configuration_index;
    struct str configuration; /* The Raft configuration, in the encoding that src/raft uses. */
    uint64_t record_count;
};

struct keyframe_writer;
int keyframe_create(struct store *s, const struct keyframe_meta *meta, struct keyframe_writer **out,
                    struct error *err);
/* Estimates how much file space a record of `n` bytes takes. */
uint64_t keyframe_record_bytes(size_t n);
int keyframe_add(struct keyframe_writer *w, struct str record, struct error *err);
/* Writes the records added so far, so that they occupy their space on the disk. */
int keyframe_flush(struct keyframe_writer *w, struct error *err);
/* Completes the file and renames it to its final name. It frees the writer even if it fails. */
int keyframe_finish(struct keyframe_writer *w, struct error *err);
void keyframe_abandon(struct keyframe_writer *w);

struct keyframe;
/* Opens the newest undamaged keyframe whose revision is at most `at_most` (UINT64_MAX for no limit). It reads the whole
 * file to verify the checksum, at about 5 GB/s from memory, and logs and skips damaged keyframes. Returns E_NOTFOUND if
 * there is no such keyframe, and E_CORRUPT if there are only damaged ones. */
int keyframe_open(struct store *s, uint64_t at_most, struct keyframe **out, struct error *err);
const struct keyframe_meta *keyframe_meta(const struct keyframe *k);
/* Reads the next record, which stays valid until the next call. Returns E_NOTFOUND at the end. */
int keyframe_next(struct keyframe *k, struct str *record, struct error *err);
void keyframe_close(struct keyframe *k);

/* Returns the space that the file takes, which is less than keyframe_file_size if it is compressed. */
uint64_t keyframe_disk_bytes(const struct keyframe *k);

/* --- Sending and receiving a keyframe as a file --- */
int keyframe_file_size(struct keyframe *k, uint64_t *out, struct error *err);
MUST_CHECK int keyframe_file_read(struct keyframe *k, uint64_t offset, void *bytes, size_t n,
                                  size_t *out_n, struct error *err);
struct keyframe_incoming;
int keyframe_receive(struct store *s, uint64_t size, struct keyframe_incoming **out,
                     struct error *err);
int keyframe_receive_write(struct keyframe_incoming *in, uint64_t offset, const void *bytes,
                           size_t n, struct error *err);
/* Verifies all records and renames the file to its final name. It frees `in` even if it fails, and then deletes the
 * temporary file. The configuration in *out is empty, because its bytes are in the file; use keyframe_open to get
 * it. */
int keyframe_receive_finish(struct keyframe_incoming *in, struct keyframe_meta *out,
                            struct error *err);
void keyframe_receive_abandon(struct keyframe_incoming *in);

/* keyframe_rewrite rewrites the keyframe of `revision`. For each record, `fn` adds the records that replace it to `w`.
 * The digest of the state must not change. The new file replaces the old one, which is overwritten with zeros. */
typedef int keyframe_rewrite_fn(void *ctx, struct str record, struct keyframe_writer *w,
                                struct error *err);
int keyframe_rewrite(struct store *s, uint64_t revision, keyframe_rewrite_fn *fn, void *ctx,
                     struct error *err);
/* Lists the revisions of all keyframes in ascending order. The caller frees *out with mem_free. */
int keyframe_list(struct store *s, uint64_t **out, size_t *count, struct error *err);

/* Deletes old keyframes. It keeps the newest `keep` and, for reading history, the base keyframe, the first one
 * after each hole (repair.h), and one for every `spacing` log entries (none if `spacing` is 0). */
int keyframe_prune(struct store *s, unsigned keep, uint64_t spacing, struct error *err);
/* keyframe_find_base finds the base keyframe of a log whose oldest entries were dropped. That is the oldest keyframe
 * from which the log continues. It is cheap, because it reads only the trailers of the files. Returns E_NOTFOUND if the
 * log starts at entry 1 or has no base keyframe. */
struct keyframe_place {
    uint64_t revision, index;
    uint64_t bytes; /* The size without compression. */
};
int keyframe_find_base(struct store *s, struct keyframe_place *out, struct error *err);
/* Finds the newest keyframe at or before `revision` as cheaply. The result is zeroed if there is none. */
struct keyframe_place keyframe_find_before(struct store *s, uint64_t revision);
/* Opens the oldest undamaged keyframe whose index is at least `index`. Returns E_NOTFOUND if there is none. */
int keyframe_find_from(struct store *s, uint64_t index, struct keyframe **out, struct error *err);
/* Reads the whole file of a keyframe, and compares it with its checksum. */
int keyframe_verify(struct store *s, uint64_t revision, struct error *err);
/* Deletes and overwrites a keyframe. */
void keyframe_discard(struct store *s, uint64_t revision);
/* Deletes all keyframes older than `revision`. It deletes the oldest last, so that a crash midway does not change which
 * keyframe is the base. */
int keyframe_drop_before(struct store *s, uint64_t revision, struct error *err);
/* Returns the total disk space of the keyframes up to and including `revision`. */
uint64_t keyframe_bytes_up_to(struct store *s, uint64_t revision);
