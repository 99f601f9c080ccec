/* What the files of the log share with each other and with the checks: the table of segments, and
 * reading records inside one LMDB transaction. */
#ifndef LOGSHIP_STORE_LOG_LOG_INTERNAL_H
#define LOGSHIP_STORE_LOG_LOG_INTERNAL_H

#include "store/log/record.h"
#include "store/store_internal.h"

enum {
    SEGMENT_OPEN_MAX = 16,  /* idle environments of old segments that are kept open */
    SEGMENT_ROOM = 1 << 30, /* address space beyond segment_bytes, so that one batch always fits */
    STORE_BATCH_MAX = 256 << 20 /* payload bytes of one store_append */
};

/* segment_env.c: LMDB environments, and making a segment. */
int segment_env_open(const char *path, unsigned flags, size_t map, MDB_env **out,
                     struct error *err);
int segment_create(struct store *s, const struct record_base *base, const char *suffix,
                   struct error *err);
int lmdb_code(int rc);
/* The code of an LMDB failure while writing: on a full disk a short write is a plain EIO. */
int lmdb_write_code(const char *dir, int rc);

/* segment_pages.c: can LMDB be trusted with the pages of this file? Not while it is written. */
int segment_pages_check(const char *path, const char *name, struct error *err);
/* Checks only the meta pages, which LMDB needs to open the file. */
int segment_metas_check(const char *path, const char *name, struct error *err);

/* segment.c: the table of segments. */
int segments_scan(struct store *s, struct error *err); /* makes it match the directory */
/* Adds a segment that was just created at the end, without listing the directory again. */
void segments_add(struct store *s, uint64_t first);
/* Forgets the segments before the one that begins here, and adds that one if it is new. */
void segments_begin_at(struct store *s, uint64_t first);
int segment_unlink(struct store *s, struct segment *seg, struct error *err);
void segments_close(struct store *s);

/* segment_hold.c: references, and checking the pages before the first reader. */
/* Holds the segment where this index is or would be. E_GONE: below the first. */
int segment_hold(struct store *s, uint64_t index, struct segment **out, struct error *err);
void segment_release(struct store *s, struct segment *seg);
/* Holds the next open segment, from index `from` on, that was used since its pages were last unmapped. NULL: none. */
struct segment *segment_hold_touched(struct store *s, uint64_t from);
void segment_release_untouched(struct store *s, struct segment *seg); /* does not count as a use */
/* Its pages are checked before the next reader gets it. Does nothing for the newest segment, which
 * is being written. */
void segment_distrust(struct store *s, struct segment *seg);
void segment_free(struct segment *seg);
/* Waits until only the caller holds the segment, then keeps others away and closes it, until segment_yield, after
 * which its file may be another one. `end`: of its last entry. E_BUSY: it is in use for long, or was
 * written to, or takes appends. */
int segment_seize(struct store *s, struct segment *seg, const struct record_base *end,
                  struct error *err);
void segment_yield(struct store *s, struct segment *seg);

/* reader.c: one short LMDB read transaction. */
struct reader {
    struct store *s;
    struct segment *seg;
    MDB_txn *txn;
    int fd; /* its file */
    size_t page_size;
    size_t limit; /* size of the file: no value can be longer */
    struct record_base base;
    const void *base_in_map; /* where `base` was read in LMDB's memory map */
    uint64_t last;           /* index of the last record in this transaction; base.index: none */
};
int reader_begin(struct store *s, uint64_t index, struct reader *r, struct error *err);
/* The same on an environment that the caller opened. */
int reader_attach(MDB_env *env, struct reader *r, struct error *err);
/* Reads a record and checks it. E_NOTFOUND: a hole or the end; the caller knows which. */
int reader_get(struct reader *r, uint64_t index, struct record *out, struct digest *previous,
               struct error *err);
/* The same with a copy of the record behind `out`, into which the payload points until `out` grows. */
int reader_copy(struct reader *r, uint64_t index, struct buf *out, struct record *record,
                struct digest *previous, struct error *err);
void reader_end(struct reader *r);
/* Index, term and chain after this entry, or before the first one of the segment. */
int reader_point(struct reader *r, uint64_t index, struct record_base *out, struct error *err);

/* batch.c: copies of consecutive records, with their values of the chain. The caller compares these. */
struct batch {
    bool unchained; /* the links get no `chain` */
    struct buf bytes;
    struct chain_link *links;
    size_t count, cap;
};
/* From this index on, up to about so many bytes. An error belongs to the record behind the last one of the batch. */
int batch_read(struct batch *b, struct reader *r, uint64_t index, size_t bytes, struct error *err);
void batch_free(struct batch *b);
enum { BATCH_BYTES = 8 << 20 }; /* enough long records for digest_many */

/* bounds.c */
/* Reads the bounds from the newest segment; read-only stores follow a growing log this way. */
int store_load_bounds(struct store *s, struct error *err);
void store_set_bounds(struct store *s, const struct record_base *last);

/* log.c: completes a store_reset that a crash interrupted. */
int log_finish_reset(struct store *s, struct error *err);
size_t record_room(const struct record *r);           /* in LMDB's pages, at most */
size_t segment_bytes_used(const struct segment *seg); /* of an open one */

/* segment_rewrite.c: writes the entries from `first` on as a segment of their own. *end: of the last one. */
int segment_copy_rest(struct store *s, struct segment *seg, uint64_t first, const char *path,
                      struct record_base *end, struct error *err);

/* beginning.c: how many of these segments, the first ones, are dropped; and removing their files. */
int log_count_dropped(struct store *s, const uint64_t *firsts, size_t n, size_t *out,
                      struct error *err);
int log_finish_drop(struct store *s, struct error *err);

/* find.c: reads a record's header; its payload is not valid. */
int find_record(struct store *s, uint64_t index, struct record *out, struct error *err);

/* clock_steps.c: note comes before the records are written. */
enum { CLOCK_STEPS_MAX = 1024 };
void clock_steps_note(struct store *s, const struct record *records, size_t n);
int clock_steps_read(struct store *s, uint64_t steps[], size_t max, size_t *count);

/* committed.c */
int committed_open(struct store *s, struct error *err);

#endif
