#include "store/log/wal_format.h"

#include "base/digest.h"

#include <assert.h>
#include <stddef.h>
#include <string.h>

enum { BLOCK_SECTORS = WAL_BLOCK / WAL_SECTOR, SECTOR_DATA = WAL_BLOCK_DATA / BLOCK_SECTORS };

/* The checksum leaves out the stamps, so that a write which stops inside a stamp leaves a whole sector. */
struct wal_sector {
    uint64_t first_stamp;
    uint32_t crc, generation;
    uint64_t first_index;
    uint16_t count, first_block, end_block, file_blocks;
    uint16_t used; /* The number of bytes in `data`. */
    char data[SECTOR_DATA];
    uint64_t last_stamp;
};
static_assert(sizeof(struct wal_sector) == WAL_SECTOR, "no padding: every byte is checked");

enum sector_state { SECTOR_WHOLE, SECTOR_TORN, SECTOR_DAMAGED };

/* A stamp has the generation twice, in two forms, so that neither zeros nor a changed byte make another valid one. */
static uint64_t stamp_of(uint32_t generation)
{
    return (uint64_t)(generation * 0x9e3779b1u ^ 0x5741c36cu) << 32 | generation;
}

static bool stamp_is_valid(uint64_t stamp)
{
    return stamp == stamp_of((uint32_t)stamp);
}

static uint32_t sector_crc(const struct wal_sector *s)
{
    const size_t from = offsetof(struct wal_sector, generation);
    return crc32c(0, (const char *)s + from, offsetof(struct wal_sector, last_stamp) - from);
}

void wal_frame_encode(const struct wal_frame *frame, struct str records, void *place)
{
    const size_t sectors = (size_t)(frame->end_block - frame->first_block) * BLOCK_SECTORS;
    assert(frame->first_block < frame->end_block && frame->end_block <= frame->file_blocks);
    assert(records.n <= sectors * SECTOR_DATA && records.n % 2 == 0);
    for (size_t i = 0, at = 0; i < sectors; i++) {
        const size_t used = records.n - at < SECTOR_DATA ? records.n - at : SECTOR_DATA;
        struct wal_sector s = {.first_stamp = stamp_of(frame->generation),
                               .generation = frame->generation,
                               .first_index = frame->first_index,
                               .count = frame->count,
                               .first_block = frame->first_block,
                               .end_block = frame->end_block,
                               .file_blocks = frame->file_blocks,
                               .used = (uint16_t)used,
                               .last_stamp = stamp_of(frame->generation)};
        if (used) memcpy(s.data, records.p + at, used);
        s.crc = sector_crc(&s);
        memcpy((char *)place + i * WAL_SECTOR, &s, sizeof s);
        at += used;
    }
}

/* A sector that lies outside its own frame was written to the wrong place. */
static bool sector_is_plausible(const struct wal_sector *s, size_t block)
{
    return s->first_block <= block && block < s->end_block && s->end_block <= s->file_blocks &&
           s->file_blocks <= WAL_BLOCKS_MAX && s->used <= SECTOR_DATA && s->first_index > 0;
}

/* Sets out->generation of a torn sector to the newer of its two. */
static enum sector_state sector_read(struct str file, size_t number, struct wal_sector *out)
{
    *out = (struct wal_sector){0};
    if (number >= file.n / WAL_SECTOR) return SECTOR_DAMAGED;
    memcpy(out, file.p + number * WAL_SECTOR, sizeof *out);
    if (out->crc == sector_crc(out))
        return sector_is_plausible(out, number / BLOCK_SECTORS) ? SECTOR_WHOLE : SECTOR_DAMAGED;
    if (!stamp_is_valid(out->first_stamp) || !stamp_is_valid(out->last_stamp) ||
        out->first_stamp == out->last_stamp)
        return SECTOR_DAMAGED;
    const uint32_t first = (uint32_t)out->first_stamp, last = (uint32_t)out->last_stamp;
    out->generation = first > last ? first : last;
    return SECTOR_TORN;
}

/* Returns whether a sector proves that no write of this generation has covered all of these blocks. */
static bool blocks_lack_write(struct str file, size_t first, size_t end, uint64_t generation)
{
    struct wal_sector s;
    for (size_t i = first * BLOCK_SECTORS; i < end * BLOCK_SECTORS; i++) {
        const enum sector_state state = sector_read(file, i, &s);
        if (state == SECTOR_TORN || (state == SECTOR_WHOLE && s.generation < generation))
            return true;
    }
    return false;
}

struct wal_contents wal_contents_of(struct str file)
{
    struct wal_contents c = {0};
    struct wal_sector s, last = {0};
    for (size_t i = 0; i < file.n / WAL_SECTOR; i++) {
        const enum sector_state state = sector_read(file, i, &s);
        if (state == SECTOR_WHOLE) c.file_blocks = s.file_blocks;
        c.has_damage |= state == SECTOR_DAMAGED;
        if (state == SECTOR_DAMAGED || s.generation < c.generation) continue;
        if (s.generation > c.generation) last.end_block = 0;
        if (state == SECTOR_WHOLE) last = s;
        c.generation = s.generation;
    }
    c.has_damage |= !c.file_blocks || file.n / WAL_BLOCK < c.file_blocks;
    if (last.end_block) {
        const bool is_incomplete =
            blocks_lack_write(file, last.first_block, last.end_block, c.generation);
        c.end_block = is_incomplete ? last.first_block : last.end_block;
        c.incomplete_blocks = last.end_block - c.end_block;
        if (c.end_block) c.last_index = last.first_index - 1;
        if (!is_incomplete) c.last_index += last.count;
    }
    /* The next frame would have followed these, or begun the next generation in the first block. */
    const bool may_continue = !c.incomplete_blocks && c.end_block < c.file_blocks;
    c.end_is_lost =
        !c.file_blocks || !blocks_lack_write(file, 0, 1, (uint64_t)c.generation + 1) ||
        (may_continue && !blocks_lack_write(file, c.end_block, c.end_block + 1, c.generation));
    return c;
}

void wal_contents_copy(const struct wal_contents *contents, struct str file, bool keeps_damaged,
                       struct buf *out)
{
    struct wal_sector s;
    for (size_t i = 0; i < (size_t)contents->end_block * BLOCK_SECTORS; i++) {
        const enum sector_state state = sector_read(file, i, &s);
        if (state == SECTOR_WHOLE && s.generation == contents->generation)
            buf_append(out, s.data, s.used);
        else if (state == SECTOR_DAMAGED && keeps_damaged)
            buf_append(out, s.data, SECTOR_DATA);
    }
}
