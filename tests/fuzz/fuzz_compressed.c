/* The input damages a compressed segment or keyframe. Its first byte selects the target, and each further three bytes
 * give an offset and the bits to flip. The checksums are repaired, so that the damage reaches the code behind them. */
#include "base/mem.h"
#include "store/integrity/check.h"
#include "store/keyframe/keyframe_internal.h"

#include <assert.h>
#include <ftw.h>
#include <stdio.h>
#include <unistd.h>

enum { FUZZ_RECORDS = 40, FUZZ_BIG = 9000 };
enum target { TARGET_FILE, TARGET_RECORD_BLOCK, TARGET_KEYFRAME_IMAGE, TARGET_COUNT };

static char fuzz_dir[] = "/tmp/logship-fuzz-compressed-XXXXXX", *fuzz_path;
static struct buf originals[TARGET_COUNT];
static struct block_summary segment_summary;

static int fuzz_remove_one(const char *path, const struct stat *st, int type, struct FTW *ftw)
{
    (void)st, (void)type, (void)ftw;
    return remove(path);
}

static void fuzz_remove(void)
{
    nftw(fuzz_dir, fuzz_remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/* Replaces the file at fuzz_path with a block file of one block. */
static void write_block_file(struct block_summary summary, uint64_t key, struct str bytes)
{
    struct block_writer *w;
    summary.uncompressed_bytes = 1 << 20;
    const struct block_writer_options options = {
        .path = fuzz_path, .summary = summary, .free_bytes = UINT64_MAX};
    unlink(fuzz_path);
    if (block_writer_open(&options, &w, NULL) ||
        block_writer_add(w, (struct block_label){.key = key}, bytes, NULL) ||
        block_writer_finish(w, NULL))
        abort();
    block_writer_free(w);
}

static void make_originals(void)
{
    static char payload[FUZZ_BIG];
    struct store *s;
    struct keyframe_writer *k;
    struct record_block_writer block = {0};
    struct record_base base = {0};
    const struct store_options options = {.dir = fuzz_dir, .create = true, .no_sync = true};
    if (!mkdtemp(fuzz_dir) || atexit(fuzz_remove) || store_open(&s, &options, NULL)) abort();
    if (keyframe_create(s, &(struct keyframe_meta){.revision = 1}, &k, NULL)) abort();
    struct digest chain = base.chain;
    for (uint64_t i = 1; i <= FUZZ_RECORDS; i++) {
        struct record r = {.index = i, .term = 1, .first_revision = i % 5 ? i : 0};
        r.payload = (struct str){payload, i == FUZZ_RECORDS / 2 ? FUZZ_BIG : 10 * i};
        record_block_add(&block, &r, &chain);
        chain = record_chain(&chain, &r);
        if (keyframe_add(k, r.payload, NULL)) abort();
    }
    record_block_finish(&block, &originals[TARGET_RECORD_BLOCK]);
    record_block_writer_free(&block);
    fuzz_path = keyframe_path(s, 1);
    if (keyframe_finish(k, NULL) ||
        files_read_all(fuzz_path, &originals[TARGET_KEYFRAME_IMAGE], NULL))
        abort();
    store_close(s);
    record_base_seal(&base);
    segment_summary.end_key = FUZZ_RECORDS + 1;
    memcpy(segment_summary.note, &base, sizeof base);
    write_block_file(segment_summary, 1, buf_str(&originals[TARGET_RECORD_BLOCK]));
    if (files_read_all(fuzz_path, &originals[TARGET_FILE], NULL)) abort();
}

/* Recomputes the checksums of a file that has the layout of the original. */
static void repair_checksums(char *bytes, size_t size)
{
    struct block_trailer t, original;
    struct block_entry entries[2], placed[2];
    const char *whole = originals[TARGET_FILE].data;
    size_t end = size - sizeof t;
    memcpy(&original, whole + end, sizeof t);
    memcpy(&t, bytes + end, sizeof t);
    uint64_t table = original.table_offset;
    memcpy(placed, whole + table, sizeof placed);
    memcpy(entries, bytes + table, sizeof entries);
    entries[0].crc = crc32c(0, bytes, placed[1].offset);
    entries[1].crc = crc32c(0, bytes + placed[1].offset, table - placed[1].offset);
    memcpy(bytes + table, entries, sizeof entries);
    t.table_crc = crc32c(0, bytes + table, end - table);
    t.crc = block_trailer_crc(&t);
    memcpy(bytes + end, &t, sizeof t);
}

static int read_segment(void)
{
    struct check_result result = {0};
    struct error err = {0};
    struct segment seg = {.first = 1, .path = fuzz_path, .name = "segment"};
    const struct check_job job = {.segment = &seg, .tail_bytes = UINT64_MAX, .at_rest = true};
    int rc = check_segment(NULL, &job, &result, &err);
    if (rc == 0) assert(result.records == FUZZ_RECORDS);
    return rc;
}

static int read_keyframe(void)
{
    struct keyframe *k;
    struct str record;
    struct error err = {0};
    unsigned count = 0;
    int rc = keyframe_open_file(fuzz_path, &k, &err);
    if (rc) return rc;
    while (!(rc = keyframe_next(k, &record, &err))) count++;
    keyframe_close(k);
    if (rc == E_NOTFOUND) assert(count == FUZZ_RECORDS);
    return rc == E_NOTFOUND ? 0 : rc;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (!n) return 0;
    if (!fuzz_path) make_originals();
    enum target target = data[0] % TARGET_COUNT;
    size_t size = originals[target].len;
    mem_auto char *bytes = mem_copy(originals[target].data, size);
    for (size_t i = 1; i + 3 <= n; i += 3)
        bytes[((size_t)data[i] << 8 | data[i + 1]) % size] ^= (char)data[i + 2];
    if (target == TARGET_FILE) {
        repair_checksums(bytes, size);
        if (files_replace(fuzz_path, bytes, size, 0600, false, NULL)) abort();
    } else if (target == TARGET_RECORD_BLOCK) {
        write_block_file(segment_summary, 1, (struct str){bytes, size});
    } else {
        write_block_file((struct block_summary){.end_key = size}, 0, (struct str){bytes, size});
    }
    int rc = target == TARGET_KEYFRAME_IMAGE ? read_keyframe() : read_segment();
    assert(rc == 0 || (n > 3 && (rc == E_CORRUPT || rc == E_UNSUPPORTED)));
    return 0;
}
