/* A view holds the records of one generation of the write-ahead log in memory, for the readers of the newest segment.
 *
 * The writer's view grows with each commit, and is replaced when the segment has its entries. A read-only store loads
 * its view from the file. Records never change once they are in a view, so any thread may read one that it holds. */
#pragma once

#include "store/log/wal_format.h"
#include "store/store_internal.h"

struct wal_view {
    atomic_uint refs;
    uint64_t first; /* The index of the first readable record. */
    _Atomic size_t count;
    /* The readable records, which are consecutive. Record i lies between offsets[i] and offsets[i + 1]. */
    char *records;
    uint32_t offsets[WAL_RECORDS_MAX + 1];

    /* The remaining fields are set only in a view that was loaded from the file. */
    struct wal_contents contents;
    bool is_missing;    /* The file was deleted, so contents.end_is_lost is set too. */
    struct buf remains; /* All that is left of the records, unless all are readable. */
    /* The checksums of the first block and of those after the last complete frame. Any write changes one. */
    uint32_t first_crc, end_crc;
};

/* Returns an empty view with room for this many bytes of records, of which the first will have this index. */
struct wal_view *wal_view_new(uint64_t first, size_t bytes);
/* Decodes the bytes of a file. It does no I/O. */
struct wal_view *wal_view_parse(struct str file);
/* Reads the file. *out is NULL if the directory rightly has none. */
MUST_CHECK int wal_view_load(struct store *s, struct wal_view **out, struct error *err);
/* Makes this view, which may be NULL, the store's, and passes the caller's reference on to the store. */
void wal_view_install(struct store *s, struct wal_view *v);

/* Takes a reference to the store's view, unless `index` is in a sealed segment. *out is NULL if there is no view. A
 * read-only store first catches up with a running master. */
int wal_view_hold(struct store *s, uint64_t index, struct wal_view **out, struct error *err);
void wal_view_release(struct wal_view *v);
/* Returns whether the view's generation is still the newest. If so, the log has not been truncated since the view was
 * taken, and no segment has been started after its entries. */
bool wal_view_is_current(struct store *s, const struct wal_view *v);

/* Returns the last entry that the view should have, or 0 if there is none. */
uint64_t wal_view_last(const struct wal_view *v);
/* Returns the encoded record, or an empty string if the entry is not readable. */
struct str wal_view_record(const struct wal_view *v, uint64_t index);
/* Returns the bytes in which a salvage should search for records. */
struct str wal_view_remains(const struct wal_view *v);
/* Returns E_CORRUPT if the file may have had entries after wal_view_last. */
int wal_view_check_end(const struct wal_view *v, struct error *err);
