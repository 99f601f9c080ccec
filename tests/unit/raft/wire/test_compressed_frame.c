/* Compressed frames yield their original bytes or an error, and make periodic entries small. */
#include "raft/wire/compressed_frame.h"

#include "base/mem.h"
#include "raft/wire/columns.h"

#include <raft.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <zstd.h>

#include <cmocka.h>

enum { WRITERS = 50, ENTRY_BYTES = 600 };

static size_t draw(unsigned *seed, size_t limit)
{
    return (size_t)rand_r(seed) % limit;
}

static void any_rows_survive_as_columns(void **state)
{
    (void)state;
    static const size_t lengths[] = {0, 1, 7, 8, 9, 100, 100, 2048, 2049};
    static char bytes[200][2049];
    for (unsigned round = 0; round < 100; round++) {
        unsigned seed = round;
        buf_auto struct buf whole = BUF_INIT, encoded = BUF_INIT, decoded = BUF_INIT;
        struct str rows[COUNT_OF(bytes)];
        size_t count = round ? draw(&seed, COUNT_OF(rows)) : 0;
        for (size_t i = 0; i < count; i++) {
            rows[i] = (struct str){bytes[i], lengths[draw(&seed, COUNT_OF(lengths))]};
            if (i) memcpy(bytes[i], bytes[draw(&seed, i)], sizeof bytes[i]);
            for (size_t n = draw(&seed, round % 20 + 1); n && rows[i].n; n--)
                bytes[i][draw(&seed, rows[i].n)] = (char)rand_r(&seed);
            buf_append(&whole, rows[i].p, rows[i].n);
        }
        columns_encode(rows, count, &encoded);
        assert_false(whole.len && columns_decode(buf_str(&encoded), whole.len - 1, &decoded));
        assert_false(columns_decode((struct str){encoded.data, draw(&seed, encoded.len)}, SIZE_MAX,
                                    &decoded));
        assert_true(columns_decode(buf_str(&encoded), whole.len, &decoded));
        assert_true(str_eq(buf_str(&decoded), buf_str(&whole)));
    }
}

/* Each entry repeats its writer's previous one, except for six random digits and four counters. */
static void put_renewals(unsigned count, struct buf *out)
{
    char entries[WRITERS][ENTRY_BYTES] = {0};
    unsigned seed = 1;
    buf_auto struct buf records = BUF_INIT;
    struct record r = {
        .term = 1, .type = RAFT_COMMAND, .first_revision = 1 << 20, .time_ms = 1800000000000};
    mp_put_array(&records, count);
    for (unsigned i = 0; i < count; i++) {
        char *entry = entries[i % WRITERS];
        for (size_t at = 500; i < WRITERS && at < 560; at++) entry[at] = (char)rand_r(&seed);
        for (size_t at = 450; at < 456; at++) entry[at] = (char)('0' + draw(&seed, 10));
        for (size_t at = 0; at < 400; at += 100) memcpy(entry + at, &i, sizeof i);
        r.first_revision++;
        r.time_ms += (int64_t)draw(&seed, 80);
        r.payload = (struct str){entry, ENTRY_BYTES};
        wire_put_record(&records, &r);
    }
    wire_write(out, &(struct wire){.type = WIRE_RECORDS, .log.records = mp_read_buf(&records)});
}

static void periodic_entries_take_a_few_bytes(void **state)
{
    (void)state;
    enum { COUNT = 1500 };
    buf_auto struct buf original = BUF_INIT, frame = BUF_INIT, space = BUF_INIT;
    struct wire w;
    put_renewals(COUNT, &original);
    put_renewals(COUNT, &frame);
    assert_true(frame_compress(&frame));
    assert_in_range(frame.len / COUNT, 1, 15);
    assert_int_equal(frame_read(buf_str(&frame), &space, &w, NULL), 0);
    assert_int_equal(w.log.count, COUNT);
    assert_true(str_eq(buf_str(&space), buf_str(&original)));
}

static void damage_never_yields_other_bytes(void **state)
{
    (void)state;
    buf_auto struct buf original = BUF_INIT, frame = BUF_INIT;
    put_renewals(5, &original);
    put_renewals(5, &frame);
    assert_true(frame_compress(&frame));
    for (size_t at = 0; at < frame.len; at++) {
        buf_auto struct buf out = BUF_INIT;
        assert_int_equal(frame_expand((struct str){frame.data, at}, &out, NULL), E_INVALID);
        frame.data[at] ^= 4;
        assert_true(frame_expand(buf_str(&frame), &out, NULL) ||
                    str_eq(buf_str(&out), buf_str(&original)));
        frame.data[at] ^= 4;
    }
}

static void random_bytes_are_left_alone(void **state)
{
    (void)state;
    unsigned seed = 2;
    buf_auto struct buf frame = BUF_INIT;
    while (frame.len < 5000) buf_putc(&frame, (char)rand_r(&seed));
    assert_false(frame_compress(&frame));
    assert_int_equal(frame.len, 5000);
}

static int expand_zero_rows(size_t count, size_t length)
{
    static char packed[1 << 16];
    buf_auto struct buf columns = BUF_INIT, frame = BUF_INIT, out = BUF_INIT;
    mem_auto char *zeros = mem_zalloc(length);
    mem_auto struct str *rows = mem_alloc(count * sizeof *rows);
    for (size_t i = 0; i < count; i++) rows[i] = (struct str){zeros, length};
    columns_encode(rows, count, &columns);
    mp_put_array(&frame, 2);
    mp_put_uint(&frame, WIRE_COMPRESSED);
    mp_put_bin(&frame, packed, ZSTD_compress(packed, sizeof packed, columns.data, columns.len, 1));
    return frame_expand(buf_str(&frame), &out, NULL);
}

static void neither_step_expands_beyond_a_frame(void **state)
{
    (void)state;
    assert_int_equal(expand_zero_rows(WIRE_FRAME_MAX / 1024, 1024), 0);
    assert_int_equal(expand_zero_rows(WIRE_FRAME_MAX / 1024 + 1, 1024), E_INVALID);
    assert_int_equal(expand_zero_rows(1, WIRE_FRAME_MAX), E_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_rows_survive_as_columns),
        cmocka_unit_test(periodic_entries_take_a_few_bytes),
        cmocka_unit_test(damage_never_yields_other_bytes),
        cmocka_unit_test(random_bytes_are_left_alone),
        cmocka_unit_test(neither_step_expands_beyond_a_frame),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
