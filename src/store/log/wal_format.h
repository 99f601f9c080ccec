/* The format of the write-ahead log (wal.h). These functions do no I/O.
 *
 * The file has a fixed number of blocks, and is overwritten in place. One commit is a *frame* of whole blocks, so no
 * write touches a block that holds acknowledged entries. The frames of one *generation* follow each other from the
 * start of the file, and each is synced before the next is written. A new generation begins only when the segments
 * have all entries of the previous one, so a single sector of it makes all older frames obsolete.
 *
 * A power failure may leave any part of the last frame unwritten, and such a frame was never acknowledged. It must not
 * be confused with one that was complete and has decayed, so each sector has its own checksum, and a stamp of its
 * generation at both ends. A sector is then one of these:
 *
 *   whole    Its checksum is right. If it is of an older generation, the write did not reach it.
 *   torn     Its checksum is wrong, and its ends have intact stamps of two generations. The write stopped inside it.
 *   damaged  Anything else, including zeros, because every sector is written when the file is created.
 *
 * The last frame is dropped only if an older or torn sector proves it incomplete. Likewise, only such a sector in the
 * block after a complete frame proves that no other one followed. Fields use the machine's byte order. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

#include <stdint.h>

enum {
    WAL_SECTOR = 512,
    WAL_BLOCK = 4096,
    WAL_BLOCK_DATA = 3760, /* A block holds this many bytes of records. */
    WAL_BLOCKS_MAX = 2048,
    WAL_BYTES_MAX = WAL_BLOCKS_MAX * WAL_BLOCK,
    WAL_RECORDS_MAX = 4096, /* A generation has at most this many records. */
};

/* Every sector of a frame repeats this description. */
struct wal_frame {
    uint64_t first_index;
    uint32_t generation;
    uint16_t count; /* The number of records. */
    uint16_t first_block, end_block;
    uint16_t file_blocks; /* It reveals a file that was cut short. */
};

/* Writes the blocks of a frame to `place`. `records` are encoded records (log/record.h), each padded to an even size
 * so that a salvage can find them. */
void wal_frame_encode(const struct wal_frame *frame, struct str records, void *place);

struct wal_contents {
    uint32_t generation;        /* The newest one of which the file has any trace. */
    unsigned file_blocks;       /* It is 0 if no sector is whole. */
    unsigned end_block;         /* The complete frames end before this block. */
    uint64_t last_index;        /* The last entry of these frames, or 0 if they have none. */
    unsigned incomplete_blocks; /* The size of an incomplete frame after them, or 0. */
    bool has_damage; /* Some sector is damaged or missing, whether or not it is in use. */
    /* Further complete frames may have been destroyed. */
    bool end_is_lost;
};
struct wal_contents wal_contents_of(struct str file);
/* Appends the records of the complete frames to `out`. Unless `keeps_damaged` is set, damaged sectors are left out,
 * which loses nothing if they held only padding. */
void wal_contents_copy(const struct wal_contents *contents, struct str file, bool keeps_damaged,
                       struct buf *out);
