/* A keyframe: the whole state of the cluster at one revision, in a file of its own.
 *
 * The file is an LMDB environment (MDB_NOSUBDIR) with a meta record and numbered records, each with
 * its crc32c, and a trailer with the crc32c of the file. The store does not look into the records
 * (actors/objects/world/world_image.c writes them). A keyframe is written under a temporary name, synced
 * and renamed, so it is complete or it does not exist. It never changes afterwards, so it can be
 * sent as a file in byte ranges.
 *
 * Any thread, one user per handle. */
#ifndef LOGSHIP_STORE_KEYFRAME_KEYFRAME_H
#define LOGSHIP_STORE_KEYFRAME_KEYFRAME_H

#include "store/store.h"

struct keyframe_meta {
    uint64_t revision, index, term; /* the last entry that it contains */
    int64_t time_ms;
    struct digest state; /* of the state itself; checked after loading */
    struct digest chain; /* of the log at index */
    uint64_t configuration_index;
    struct str configuration; /* as raft encodes it */
    uint64_t record_count;
};

struct keyframe_writer;
int keyframe_create(struct store *s, const struct keyframe_meta *meta, struct keyframe_writer **out,
                    struct error *err);
uint64_t keyframe_record_bytes(size_t n); /* about what a record of this length takes in the file */
int keyframe_add(struct keyframe_writer *w, struct str record, struct error *err);
/* Writes the records that were added, so that they take their room on the disk. */
int keyframe_flush(struct keyframe_writer *w, struct error *err);
/* Gives the file its name. Frees the writer in any case. */
int keyframe_finish(struct keyframe_writer *w, struct error *err);
void keyframe_abandon(struct keyframe_writer *w);

struct keyframe;
/* Opens the newest undamaged one with revision <= at_most (UINT64_MAX: any). Reads the whole file
 * to check its checksum (about 5 GB/s from memory); traces damaged ones and skips them.
 * E_NOTFOUND: there is none; E_CORRUPT: only damaged ones. */
int keyframe_open(struct store *s, uint64_t at_most, struct keyframe **out, struct error *err);
const struct keyframe_meta *keyframe_meta(const struct keyframe *k);
/* The next record, valid until the next call. E_NOTFOUND: the end. */
int keyframe_next(struct keyframe *k, struct str *record, struct error *err);
void keyframe_close(struct keyframe *k);

/* Sending and receiving as a file. */
int keyframe_file_size(struct keyframe *k, uint64_t *out, struct error *err);
int keyframe_file_read(struct keyframe *k, uint64_t offset, void *bytes, size_t n, size_t *out_n,
                       struct error *err);
struct keyframe_incoming;
int keyframe_receive(struct store *s, uint64_t size, struct keyframe_incoming **out,
                     struct error *err);
int keyframe_receive_write(struct keyframe_incoming *in, uint64_t offset, const void *bytes,
                           size_t n, struct error *err);
/* Checks all records and gives the file its name. Frees `in` in any case. The configuration in *out
 * is empty, as its bytes are in the file: use keyframe_open for it. E_CORRUPT: nothing is kept. */
int keyframe_receive_finish(struct keyframe_incoming *in, struct keyframe_meta *out,
                            struct error *err);
void keyframe_receive_abandon(struct keyframe_incoming *in);

/* Writes the keyframe of this revision anew: fn adds to `w` what becomes of each record. The state must
 * keep its digest. The new file takes the place of the old one, which is overwritten. */
typedef int keyframe_rewrite_fn(void *ctx, struct str record, struct keyframe_writer *w,
                                struct error *err);
int keyframe_rewrite(struct store *s, uint64_t revision, keyframe_rewrite_fn *fn, void *ctx,
                     struct error *err);
/* The revisions of all keyframes, ascending; the caller frees them. */
int keyframe_list(struct store *s, uint64_t **out, size_t *count, struct error *err);

/* Deletes old keyframes. Keeps the newest `keep`, and for reading the past one in every `spacing`
 * entries (0: none) and the base. */
int keyframe_prune(struct store *s, unsigned keep, uint64_t spacing, struct error *err);
/* The base of a log that lacks its beginning: the oldest keyframe from which the log goes on. Cheap, since only the
 * ends of files are read. E_NOTFOUND: the log is whole, or there is none. */
struct keyframe_place {
    uint64_t revision, index, bytes;
};
int keyframe_find_base(struct store *s, struct keyframe_place *out, struct error *err);
/* Deletes all that are older than this one, the oldest last: a crash leaves the base as it was. */
int keyframe_drop_before(struct store *s, uint64_t revision, struct error *err);
/* The size of all keyframes up to this revision. */
uint64_t keyframe_bytes_up_to(struct store *s, uint64_t revision);

#endif
