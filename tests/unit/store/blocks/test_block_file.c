/* Block files: their limits, their cache, and tables that are wrong although their checksums are right. */
#include "store/sweep.h"

static char content[1 << 20];

static struct block_writer_options roomy(void)
{
    return (struct block_writer_options){
        .level = 1, .summary.uncompressed_bytes = 1 << 30, .free_bytes = UINT64_MAX};
}

/* Each block starts with its number, and its key is its offset. */
static int write_blocks(struct scratch *t, struct block_writer_options options, size_t count,
                        size_t size)
{
    struct block_writer *w;
    options.path = path_of(t, "file");
    options.summary.end_key = count * size;
    file_put(options.path, "prefix", 6);
    int rc = block_writer_open(&options, &w, &t->err);
    for (size_t i = 0; !rc && i < count; i++) {
        content[0] = (char)(i + 1);
        rc = block_writer_add(w, (struct block_label){.key = i * size}, (struct str){content, size},
                              &t->err);
    }
    if (!rc) rc = block_writer_finish(w, &t->err);
    block_writer_free(w);
    return rc;
}

static int read_blocks(struct scratch *t)
{
    struct block_file *f;
    char bytes[201];
    int rc = block_file_open(path_of(t, "file"), "file", &f, &t->err);
    if (!rc) rc = block_file_check(f, &t->err);
    if (!rc && !(rc = block_file_read(f, 99, bytes, sizeof bytes, &t->err)))
        assert_true(bytes[1] == 2 && bytes[101] == 3);
    block_file_close(f);
    return rc;
}

static void a_file_must_save_an_eighth_and_leave_half_of_the_disk(void **state)
{
    struct scratch *t = *state;
    struct block_writer_options o = roomy();
    assert_ok(t, write_blocks(t, o, 3, 100));
    const uint64_t size = scratch_size(path_of(t, "file"));
    o.free_bytes = 2 * size - 1;
    assert_fails(t, write_blocks(t, o, 3, 100), E_FULL, "no space for");
    o.free_bytes++;
    o.summary.uncompressed_bytes = size + (size - 1) / 7 - 1;
    assert_fails(t, write_blocks(t, o, 3, 100), E_TOOBIG, "too little");
    o.summary.uncompressed_bytes++;
    assert_ok(t, write_blocks(t, o, 3, 100));
    sweep(t, .run = read_blocks);
    fail_once("pread *", EINTR);
    assert_ok(t, read_blocks(t));
    assert_int_equal(block_sample_distance(1), 256 << 10);
    assert_int_equal(block_sample_distance(32 << 20), 1 << 20);
}

struct file_end {
    struct block_entry table[4];
    struct block_trailer trailer;
};

/* Adds `delta` to a 32-bit field, and corrects the checksums. */
static void change_end(struct scratch *t, size_t offset, uint32_t delta)
{
    buf_auto struct buf file = file_bytes(path_of(t, "file"));
    struct file_end end;
    uint32_t value;
    char *trailer = file.data + file.len - sizeof end.trailer;
    memcpy(&end.trailer, trailer, sizeof end.trailer);
    char *table = file.data + end.trailer.table_offset;
    memcpy(end.table, table, sizeof end.table);
    memcpy(&value, (char *)&end + offset, sizeof value);
    value += delta;
    memcpy((char *)&end + offset, &value, sizeof value);
    memcpy(table, end.table, sizeof end.table);
    end.trailer.table_crc = crc32c(0, table, (size_t)(trailer - table));
    end.trailer.crc = block_trailer_crc(&end.trailer);
    memcpy(trailer, &end.trailer, sizeof end.trailer);
    file_put(path_of(t, "file"), file.data, file.len);
}

#define FIELD(name) offsetof(struct file_end, name)

static void an_impossible_table_is_refused(void **state)
{
    struct scratch *t = *state;
    const struct {
        size_t offset;
        int delta;
        const char *words;
    } rows[] = {
        {FIELD(trailer.entry_count), -1, "block table is damaged"},
        {FIELD(trailer.table_offset), 1000, "block table is damaged"},
        {FIELD(trailer.summary.end_key), -100, "block table is damaged"},
        {FIELD(trailer.prefix_crc), 1, "before its first block"},
        {FIELD(table[2].label.key), -100, "block table is damaged"},
        {FIELD(table[2].label.key), 1, "block 1: is truncated"},
        {FIELD(table[2].offset), 50, "block table is damaged"},
        {FIELD(table[2].size), BLOCK_MAX - 99, "block table is damaged"},
        {FIELD(table[2].size), BLOCK_MAX - 100, "block 2: wrong length"},
        {FIELD(table[0].size), 1, "block 0: wrong length"},
        {FIELD(table[3].crc), 1, "block 3: checksum mismatch"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        assert_ok(t, write_blocks(t, roomy(), 3, 100));
        change_end(t, rows[i].offset, (uint32_t)rows[i].delta);
        assert_fails(t, read_blocks(t), E_CORRUPT, rows[i].words);
    }
    change_end(t, FIELD(trailer.format), 1);
    assert_fails(t, read_blocks(t), E_UNSUPPORTED, "newer version");
    assert_ok(t, write_blocks(t, roomy(), 0, 100));
    assert_fails(t, read_blocks(t), E_CORRUPT, "block table is damaged");
}

static void other_files_have_no_handle(void **state)
{
    struct scratch *t = *state;
    for (size_t size = 200; size <= 201; size++) {
        struct block_file *f = (void *)t;
        file_put(path_of(t, "file"), content, size);
        record_calls("open *");
        assert_ok(t, block_file_open(path_of(t, "file"), "file", &f, &t->err));
        assert_null(f);
        assert_int_equal(recorded_calls(), size % 2);
        assert_false(is_compressed(path_of(t, "file")));
        int fd = open(path_of(t, "file"), O_RDONLY);
        f = (void *)t;
        assert_ok(t, block_file_attach(fd, "file", &f, &t->err));
        assert_null(f);
        assert_fails(t, block_read_exactly(fd, (char[8]){0}, 8, size - 7, "file", &t->err),
                     E_CORRUPT, "too short");
        close(fd);
    }
}

static unsigned reads_for(struct block_file *f, size_t number)
{
    struct block *b;
    record_calls("pread *");
    assert_int_equal(block_file_get(f, number, &b, NULL), 0);
    assert_int_equal(b->bytes[0], number);
    block_release(b);
    return recorded_calls();
}

static void the_cache_keeps_the_last_16_blocks_or_2_mib(void **state)
{
    struct scratch *t = *state;
    const struct {
        size_t fit, size;
    } rows[] = {{16, 100}, {4, 512 << 10}};
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct block_file *f;
        assert_ok(t, write_blocks(t, roomy(), rows[i].fit + 1, rows[i].size));
        assert_ok(t, block_file_open(path_of(t, "file"), "file", &f, &t->err));
        for (size_t n = 1; n <= rows[i].fit; n++) assert_int_equal(reads_for(f, n), 1 + (n == 1));
        assert_int_equal(reads_for(f, 1), 0);
        assert_int_equal(reads_for(f, rows[i].fit + 1), 1);
        assert_int_equal(reads_for(f, 1) + reads_for(f, 3), 0);
        assert_int_equal(reads_for(f, 2), 1);
        block_file_drop_cache(f);
        assert_int_equal(reads_for(f, 2), 2);
        block_file_close(f);
    }
}

static void samples_shrink_data_that_repeats_only_across_blocks(void **state)
{
    struct scratch *t = *state;
    struct block_writer_options o = roomy();
    struct block_file *f;
    uint64_t seed = 1;
    for (size_t i = 0; i < sizeof content; i++) content[i] = (char)dice(&seed, 256);
    assert_ok(t, write_blocks(t, o, 2, sizeof content));
    assert_ok(t, block_file_open(path_of(t, "file"), "file", &f, &t->err));
    assert_ok(t, block_file_check(f, &t->err));
    block_file_close(f);
    assert_ok(t, write_blocks(t, o, 3, 2000));
    assert_true(scratch_size(path_of(t, "file")) > 6000);
    change_end(t, FIELD(table[1].size), (uint32_t)-1000);
    assert_fails(t, read_blocks(t), E_CORRUPT, "block table is damaged");
    o.samples = (struct str){content, 2000};
    assert_ok(t, write_blocks(t, o, 3, 2000));
    assert_true(scratch_size(path_of(t, "file")) < 3000);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(a_file_must_save_an_eighth_and_leave_half_of_the_disk),
        small_story(an_impossible_table_is_refused),
        small_story(other_files_have_no_handle),
        small_story(the_cache_keeps_the_last_16_blocks_or_2_mib),
        small_story(samples_shrink_data_that_repeats_only_across_blocks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
