/* The encodings of records, and the search for intact records in the bytes of a damaged file. */
#include "store/small_log.h"

#include "store/log/salvage.h"

#include <zstd.h>

/* Appends a record whose payload is one letter, and returns the hash chain value after it. */
static struct digest put(struct buf *file, uint64_t index, uint64_t term, char letter,
                         struct digest previous)
{
    const struct record r = {.index = index, .term = term, .payload = {&letter, 1}};
    if (file->len % 2) buf_putc(file, 0);
    record_encode(&r, &previous, buf_reserve(file, record_size(&r)));
    file->len += record_size(&r);
    return record_chain(&previous, &r);
}

static void leftovers_of_truncated_entries_are_not_believed(void **state)
{
    (void)state;
    /* Each record is given by its index, its term, its letter and the letter of the record that it continues. */
    const struct {
        const char *records, *found;
    } rows[] = {
        {"", "....."},
        {"11a- 21ba 31cb 41dc 51ed 61fe 71gf", "bcdef"},
        {"21a- 31ba 41cb 32da", "ad..."},
        {"21a- 32da 31ba 43eb", "abe.."},
        {"21a- 31ba 32ca 43dc", "acd.."},
        {"21a- 31ba 42c-", "a.c.."},
        {"21a- 21a- 31ba 31ba 52c- 52c-", "ab.c."},
        {"21a- 31ba 32ca 53d-", "a..d."},
        {"52d- 32c- 31b-", ".c.d."},
        {"22a- 41b- 53cb", "..bc."},
        {"61c- 41b- 21a-", "a.b.c"},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        struct digest chains[128] = {0};
        struct buf file = BUF_INIT;
        char found[6] = "";
        for (const char *r = rows[i].records; *r; r += r[4] ? 5 : 4)
            chains[(int)r[2]] = put(&file, r[0] - '0', r[1] - '0', r[2], chains[(int)r[3]]);
        struct salvage *v = salvage_search(&file, (struct str){0}, 2, 6);
        assert_null(file.data);
        for (uint64_t n = 2, previous = 1; n <= 6; n++) {
            struct str r = salvage_record(v, n);
            uint64_t next = n + strspn(rows[i].found + n - 2, ".");
            found[n - 2] = r.n ? r.p[r.n - 1] : '.';
            if (r.n) previous = n;
            assert_int_equal(salvage_previous(v, n), previous);
            assert_int_equal(salvage_next(v, n), next > 6 ? 0 : next);
        }
        assert_string_equal(found, rows[i].found);
        assert_int_equal(salvage_record(v, 1).n + salvage_record(v, 7).n, 0);
        salvage_free(v);
    }
}

static void the_base_is_found_or_derived_from_the_first_record(void **state)
{
    (void)state;
    for (uint64_t stored = 3; stored <= 4; stored++) {
        struct buf file = BUF_INIT;
        struct record_base base = base_of(stored);
        put(&file, 5, 1, 'a', link_of(4)->chain);
        put(&file, 6, 1, 'b', link_of(4)->chain);
        file.data[file.len - 1] = 'x';
        buf_putc(&file, 0);
        buf_append(&file, &base, sizeof base);
        struct salvage *v = salvage_search(&file, (struct str){0}, 5, 9);
        assert_int_equal(salvage_base(v, &base), stored == 4);
        assert_true(base.index == 4 && base.term == (stored == 4) &&
                    digest_equal(&base.chain, &link_of(4)->chain));
        assert_true(str_eq(salvage_damaged_payload(v, 6), STR("x")));
        assert_int_equal(salvage_damaged_payload(v, 5).n + salvage_record(v, 6).n, 0);
        salvage_free(v);
    }
}

static void a_record_may_end_with_the_file_but_not_beyond_it(void **state)
{
    (void)state;
    for (size_t n = 0; n < 4; n++) {
        struct buf file = BUF_INIT;
        const struct record r = {.index = 1, .payload = {"ab", n / 2 * 2}};
        record_encode(&r, &(struct digest){0}, buf_reserve(&file, 100));
        file.len = record_size(&r) - n % 2 * 2;
        struct salvage *v = salvage_search(&file, (struct str){0}, 1, 1);
        assert_int_equal(salvage_next(v, 1), n % 2 == 0);
        assert_true(salvage_base(v, &(struct record_base){0}));
        salvage_free(v);
    }
}

static void headers_that_claim_the_rest_of_the_file_exhaust_a_budget(void **state)
{
    (void)state;
    struct buf file = BUF_INIT;
    for (uint64_t i = 1; i <= 100; i++) {
        const struct record_header h = {.format = RECORD_FORMAT, .index = i, .length = 4000};
        buf_append(&file, &h, sizeof h);
    }
    struct salvage *v = salvage_search(&file, (struct str){0}, 1, 100);
    assert_int_equal(salvage_damaged_payload(v, 16).n, 4000);
    assert_int_equal(salvage_damaged_payload(v, 17).n, 0);
    salvage_free(v);
}

static void put_frame(struct buf *file, struct str bytes)
{
    file->len += ZSTD_compress(buf_reserve(file, 8192), 8192, bytes.p, bytes.n, 1);
}

static void block_of(uint64_t first, uint64_t changed, struct buf *out)
{
    struct record_block_writer w = {0};
    for (uint64_t i = first; i < first + 3; i++) {
        struct record r = link_of(i)->record;
        r.payload.n -= i == changed;
        record_block_add(&w, &r, &link_of(i)->previous);
    }
    record_block_finish(&w, out);
    record_block_writer_free(&w);
}

static void a_block_without_its_table_counts_once_the_chain_confirms_it(void **state)
{
    (void)state;
    const struct {
        bool has_end;
        uint64_t changed, malformed, cut, last;
    } rows[] = {
        {.has_end = true, .last = 9},
        {.last = 7},
        {.has_end = true, .cut = 1, .last = 4},
        {.has_end = true, .cut = 2, .last = 4},
        {.has_end = true, .changed = 9, .last = 7},
        {.has_end = true, .changed = 6, .last = 4},
        {.changed = 2, .last = 1},
        {.malformed = 8, .last = 4},
    };
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        buf_auto struct buf file = BUF_INIT, block = BUF_INIT;
        char prefix[1024] = "";
        if (rows[i].has_end) record_encode(&link_of(10)->record, &link_of(10)->previous, prefix);
        buf_append(&file, prefix, sizeof prefix);
        put_frame(&file, STR("dictionary"));
        for (uint64_t first = 2; first < 10; first += 3) {
            block_of(first, rows[i].changed, &block);
            block.len -= first == rows[i].malformed;
            put_frame(&file, buf_str(&block));
        }
        file.len -= rows[i].cut;
        struct salvage *v = salvage_search(&file, (struct str){0}, 2, 10);
        for (uint64_t n = 2; n < 10; n++)
            assert_int_equal(salvage_record(v, n).n,
                             n <= rows[i].last ? record_size(&link_of(n)->record) : 0);
        salvage_free(v);
    }
}

static void unreadable_sectors_count_as_zeros_unless_all_are_unreadable(void **state)
{
    struct scratch *t = *state;
    buf_auto struct buf file = BUF_INIT;
    struct salvage *v;
    struct digest chain = {0};
    for (uint64_t i = 1; i <= 120; i++) chain = put(&file, i, 1, 'a', chain);
    file_put(path_of(t, "file"), file.data, file.len);
    int fd = open(path_of(t, "file"), O_RDWR);
    const int errors[] = {EINTR, EIO};
    for (size_t i = 0; i < COUNT_OF(errors); i++) {
        fail_once("pread *", errors[i]);
        assert_ok(t, salvage_open(fd, "file", (struct str){0}, 1, 200, &v, &t->err));
        assert_int_equal(recorded_calls(), i ? 4 : 2);
        for (uint64_t n = 1; n <= 120; n++) assert_int_equal(salvage_next(v, n), n);
        assert_false(salvage_has_read_errors(v));
        salvage_free(v);
    }
    fail_once("fstat *", EIO);
    assert_fails(t, salvage_open(fd, "file", (struct str){0}, 1, 200, &v, &t->err), E_IO,
                 "the size of file");
    fail_always("pread *", EIO);
    assert_fails(t, salvage_open(fd, "file", (struct str){0}, 1, 200, &v, &t->err), E_IO,
                 "cannot read file");
    assert_int_equal(ftruncate(fd, (1 << 20) + 8192), 0);
    failing_calls_begin((struct failing_calls){"pread *", 1, ENOMEM, true});
    assert_fails(t, salvage_open(fd, "file", (struct str){0}, 1, 200, &v, &t->err), E_IO,
                 "cannot read file");
    failing_calls_begin((struct failing_calls){"pread *", 1, EIO, true});
    assert_ok(t, salvage_open(fd, "file", (struct str){0}, 1, 200, &v, &t->err));
    assert_int_equal(recorded_calls(), 4);
    assert_true(salvage_has_read_errors(v));
    assert_int_equal(salvage_previous(v, UINT64_MAX), 120);
    assert_int_equal(salvage_bytes(v), (1 << 20) + 8192);
    salvage_free(v);
    close(fd);
}

static void a_block_must_have_exactly_its_records(void **state)
{
    (void)state;
    enum { STARTS_RUN = 8 + 30, HEADER = 32 };
    buf_auto struct buf bytes = BUF_INIT;
    struct record_block b;
    block_of(2, 0, &bytes);
    for (size_t n = 1; n <= bytes.len + 1; n++) {
        mem_auto char *copy = mem_copy(bytes.data, n);
        assert_int_equal(record_block_open(&b, (struct str){copy, n}, 2, 5), n == bytes.len);
    }
    assert_false(record_block_open(&b, buf_str(&bytes), 2, 6));
    bytes.data[STARTS_RUN] = 0;
    bytes.data[STARTS_RUN + HEADER] = 1;
    assert_false(record_block_open(&b, buf_str(&bytes), 2, 5));
}

static void a_run_ends_when_it_is_full(void **state)
{
    (void)state;
    static const char half[(RECORD_RUN_BYTES - sizeof(struct digest)) / 2];
    buf_auto struct buf bytes = BUF_INIT;
    struct record_block_writer w = {0};
    struct record_block b;
    struct chain_link l = {.record.payload = {half, sizeof half}};
    for (int i = 0; i < 5; i++) record_block_add(&w, &l.record, &l.previous);
    record_block_finish(&w, &bytes);
    record_block_writer_free(&w);
    assert_true(record_block_open(&b, buf_str(&bytes), 1, 6));
    for (int i = 0; i < 5; i++) {
        record_block_next(&b, &l);
        assert_int_equal(l.follows, i % 2);
    }
}

static const char *refusal(struct record_header h, size_t n)
{
    const char *what = NULL;
    h.crc = crc32c(0, (char *)&h + sizeof h.crc, sizeof h - sizeof h.crc);
    assert_int_equal(record_decode(&h, n, 0, &(struct record){0}, NULL, &what), E_CORRUPT);
    return what;
}

static void a_right_checksum_does_not_make_a_record_valid(void **state)
{
    (void)state;
    const size_t n = sizeof(struct record_header);
    assert_string_equal(refusal((struct record_header){.format = 1}, n - 1),
                        "too short for a header");
    assert_string_equal(refusal((struct record_header){.format = 1, .length = 1}, n),
                        "checksum mismatch");
    assert_string_equal(refusal((struct record_header){.format = 2}, n),
                        "written in an unknown format version");
    assert_string_equal(refusal((struct record_header){.format = 1, .index = 1}, n),
                        "another entry is stored in its place");
    struct record_base base = base_of(3), out;
    assert_int_equal(record_base_decode(&base, sizeof base - 1, &out), E_CORRUPT);
    base.format++;
    base.crc = crc32c(0, (char *)&base + sizeof base.crc, sizeof base - sizeof base.crc);
    assert_int_equal(record_base_decode(&base, sizeof base, &out), E_CORRUPT);
}

static void the_chain_covers_what_raft_replicates(void **state)
{
    (void)state;
    const struct record none = {0}, others[] = {{.index = 1},
                                                {.term = 1},
                                                {.type = 1},
                                                {.first_revision = 1},
                                                {.time_ms = 1}};
    const struct digest zero = {0}, plain = record_chain(&zero, &none);
    for (size_t i = 0; i < COUNT_OF(others); i++) {
        const struct digest chain = record_chain(&zero, &others[i]);
        assert_false(record_fields_equal(&none, &others[i]));
        assert_int_equal(digest_equal(&chain, &plain), i >= 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(leftovers_of_truncated_entries_are_not_believed),
        cmocka_unit_test(the_base_is_found_or_derived_from_the_first_record),
        cmocka_unit_test(a_record_may_end_with_the_file_but_not_beyond_it),
        cmocka_unit_test(headers_that_claim_the_rest_of_the_file_exhaust_a_budget),
        cmocka_unit_test(a_block_without_its_table_counts_once_the_chain_confirms_it),
        small_story(unreadable_sectors_count_as_zeros_unless_all_are_unreadable),
        cmocka_unit_test(a_block_must_have_exactly_its_records),
        cmocka_unit_test(a_run_ends_when_it_is_full),
        cmocka_unit_test(a_right_checksum_does_not_make_a_record_valid),
        cmocka_unit_test(the_chain_covers_what_raft_replicates),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
