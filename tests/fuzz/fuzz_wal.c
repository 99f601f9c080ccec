/* The input edits a write-ahead log in steps of four bytes: a sector, an offset in it (2), and the bits to flip. If the
 * offset's top bit is set, the sector gets a right checksum again, so that wrong fields reach the code behind it. */
#include "store/log/record.h"
#include "store/log/wal_view.h"

#include "store/log/salvage.h"

#include <assert.h>

enum { BLOCKS = 4, BYTES = BLOCKS * WAL_BLOCK, CRC_AT = 8, STAMP_BYTES = 8 };

static void fill(char *file)
{
    static const char payload[600];
    char records[2 * (sizeof(struct record_header) + sizeof payload)];
    struct wal_frame frame = {
        .first_index = 1, .generation = 1, .end_block = BLOCKS, .file_blocks = BLOCKS};
    struct digest chain = {0};
    wal_frame_encode(&frame, (struct str){0}, file);
    frame.generation = 2;
    frame.count = 2;
    for (uint16_t block = 0; block + 1 < BLOCKS; block++, frame.first_index += 2) {
        for (size_t i = 0; i < 2; i++) {
            const struct record r = {
                .index = frame.first_index + i, .term = 1, .payload = {payload, sizeof payload}};
            record_encode(&r, &chain, records + i * record_size(&r));
            chain = record_chain(&chain, &r);
        }
        frame.first_block = block;
        frame.end_block = block + 1;
        wal_frame_encode(&frame, (struct str){records, sizeof records},
                         file + (size_t)block * WAL_BLOCK);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    mem_auto char *file = mem_alloc(BYTES);
    fill(file);
    for (; n >= 4; data += 4, n -= 4) {
        char *sector = file + (size_t)data[0] * WAL_SECTOR % BYTES;
        sector[((size_t)data[1] << 8 | data[2]) % WAL_SECTOR] ^= (char)data[3];
        const size_t from = CRC_AT + sizeof(uint32_t);
        const uint32_t crc = crc32c(0, sector + from, WAL_SECTOR - STAMP_BYTES - from);
        if (data[1] & 0x80) memcpy(sector + CRC_AT, &crc, sizeof crc);
    }
    /* A byte that is left over cuts the file short. */
    struct wal_view *v =
        wal_view_parse((struct str){file, n ? BYTES / 256 * (size_t)*data : BYTES});
    assert(v->contents.file_blocks <= WAL_BLOCKS_MAX);
    for (uint64_t i = 0; i < v->count; i++) {
        struct record r;
        const char *what;
        const struct str bytes = wal_view_record(v, v->first + i);
        assert(!record_decode(bytes.p, bytes.n, v->first + i, &r, NULL, &what));
        assert(r.index <= wal_view_last(v));
    }
    struct buf segment = BUF_INIT;
    salvage_free(salvage_search(&segment, wal_view_remains(v), 1, UINT64_MAX));
    wal_view_release(v);
    return 0;
}
