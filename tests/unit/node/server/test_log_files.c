/* Logs whose parts are renamed and compressed while they are read. */
#include "node/server/log_files.h"
#include "node/server/log_lines.h"

#include "base/buf.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

struct writer {
    char dir[64];
    FILE *present, *last; /* last: the part before, which may still get lines */
    unsigned lines, parts;
};

static char *part(const struct writer *w, const char *suffix)
{
    return mem_printf("%s/0.log%s", w->dir, suffix);
}

static FILE *open_part(const struct writer *w)
{
    mem_auto char *path = part(w, "");
    FILE *f = fopen(path, "ae");
    assert_non_null(f);
    return f;
}

static int setup(void **state)
{
    struct writer *w = mem_new(struct writer);
    strcpy(w->dir, "/tmp/logship-parts-XXXXXX");
    assert_non_null(mkdtemp(w->dir));
    w->present = open_part(w);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct writer *w = *state;
    mem_auto char *command = mem_printf("rm -rf '%s'", w->dir);
    if (w->last) fclose(w->last);
    fclose(w->present);
    mem_free(w);
    return system(command);
}

/* Each line has its number, and was written so many seconds after midnight. */
static void write_line(struct writer *w, FILE *to)
{
    unsigned n = w->lines++;
    fprintf(to, "2026-01-01T%02u:%02u:%02u.000000001Z stdout F %u\n", n / 3600, n / 60 % 60, n % 60,
            n);
    fflush(to);
}

static void write_lines(struct writer *w, unsigned count)
{
    while (count--) write_line(w, w->present);
}

/* The present part gets a new name, and the runtime opens a new one. */
static void rotate(struct writer *w)
{
    char suffix[32];
    snprintf(suffix, sizeof suffix, ".20260101-%06u", w->parts++);
    mem_auto char *from = part(w, ""), *to = part(w, suffix);
    assert_int_equal(rename(from, to), 0);
    if (w->last) fclose(w->last);
    w->last = w->present;
    w->present = open_part(w);
}

static void compress_part(struct writer *w, unsigned number)
{
    char suffix[32], block[4096];
    snprintf(suffix, sizeof suffix, ".20260101-%06u", number);
    mem_auto char *from = part(w, suffix), *to = mem_printf("%s.gz", from),
                  *unfinished = mem_printf("%s.tmp", to);
    FILE *in = fopen(from, "re");
    if (!in) return; /* it is compressed already */
    gzFile out = gzopen(unfinished, "w");
    for (size_t n; (n = fread(block, 1, sizeof block, in));) gzwrite(out, block, (unsigned)n);
    gzclose(out);
    fclose(in);
    assert_int_equal(rename(unfinished, to), 0);
    assert_int_equal(unlink(from), 0);
}

/* The numbers of the lines that the reader gives now, as "3 4 5 ". */
static void read_now(struct log_reader *r, bool complete, struct buf *raw, struct buf *out)
{
    struct log_filter all = {.limit_bytes = -1};
    size_t n;
    while ((n = log_reader_read(r, buf_reserve(raw, 97), 97, complete))) {
        raw->len += n;
        log_filter(&all, raw, out);
    }
    for (size_t i = 0; i < out->len; i++)
        if (out->data[i] == '\n') out->data[i] = ' ';
}

static void expect_lines(struct writer *w, int64_t tail, int64_t since_us, const char *expected)
{
    struct log_reader r;
    buf_auto struct buf raw = BUF_INIT, out = BUF_INIT;
    assert_int_equal(log_reader_open(&r, w->dir, 0, tail, since_us, NULL), 0);
    read_now(&r, true, &raw, &out);
    log_reader_close(&r);
    assert_string_equal(out.data ? out.data : "", expected);
}

static void all_parts_are_read_in_order(void **state)
{
    struct writer *w = *state;
    for (int i = 0; i < 4; i++) {
        write_lines(w, 2);
        if (i < 3) rotate(w);
        if (i > 0 && i < 3) compress_part(w, (unsigned)i - 1);
    }
    expect_lines(w, -1, 0, "0 1 2 3 4 5 6 7 ");
    struct log_reader r;
    assert_int_equal(log_reader_open(&r, w->dir, 1, -1, 0, NULL), E_NOTFOUND); /* another run */
}

static void the_last_lines_may_be_in_older_parts(void **state)
{
    static const char *const expected[] = {
        "", "5 ", "4 5 ", "3 4 5 ", "2 3 4 5 ", "1 2 3 4 5 ", "0 1 2 3 4 5 ", "0 1 2 3 4 5 "};
    struct writer *w = *state;
    write_lines(w, 2);
    rotate(w);
    write_lines(w, 2);
    rotate(w);
    compress_part(w, 0);
    write_lines(w, 2);
    for (int64_t tail = 0; tail < 8; tail++) expect_lines(w, tail, 0, expected[tail]);
    rotate(w); /* nothing was written since */
    expect_lines(w, 1, 0, "5 ");
}

static void a_part_that_is_being_compressed_counts_once(void **state)
{
    struct writer *w = *state;
    write_lines(w, 3);
    rotate(w);
    write_lines(w, 1);
    mem_auto char *unfinished = part(w, ".20260101-000000.gz");
    FILE *f = fopen(unfinished, "we");
    fputs("\x1f\x8b", f);
    fclose(f);
    expect_lines(w, 3, 0, "1 2 3 ");
    expect_lines(w, -1, 0, "0 1 2 3 ");
}

/* The runtime could not open a new part. */
static void a_part_that_is_renamed_back_is_not_repeated(void **state)
{
    struct writer *w = *state;
    struct log_reader r;
    buf_auto struct buf raw = BUF_INIT, out = BUF_INIT;
    write_lines(w, 2);
    assert_int_equal(log_reader_open(&r, w->dir, 0, -1, 0, NULL), 0);
    mem_auto char *present = part(w, ""), *old = part(w, ".20260101-000000");
    assert_int_equal(rename(present, old), 0);
    read_now(&r, true, &raw, &out);
    assert_int_equal(rename(old, present), 0);
    write_lines(w, 1);
    for (int i = 0; i < 3; i++) read_now(&r, true, &raw, &out);
    assert_string_equal(out.data, "0 1 2 ");
    write_lines(w, 1);
    rotate(w);
    write_lines(w, 1);
    read_now(&r, true, &raw, &out);
    assert_string_equal(out.data, "0 1 2 3 4 ");
    log_reader_close(&r);
}

static void parts_that_are_too_old_are_left_out(void **state)
{
    struct writer *w = *state;
    const int64_t midnight_us = 1767225600000000;
    for (int i = 0; i < 3; i++) {
        write_lines(w, 3);
        rotate(w);
    }
    expect_lines(w, -1, midnight_us + 7000000, "6 7 8 "); /* the lines are filtered later */
    expect_lines(w, -1, midnight_us + 6000000, "3 4 5 6 7 8 ");
    expect_lines(w, -1, midnight_us - 1, "0 1 2 3 4 5 6 7 8 ");
}

static void a_replaced_log_without_an_older_name_is_followed(void **state)
{
    struct writer *w = *state;
    struct log_reader r;
    buf_auto struct buf raw = BUF_INIT, out = BUF_INIT;
    write_lines(w, 2);
    assert_int_equal(log_reader_open(&r, w->dir, 0, -1, 0, NULL), 0);
    mem_auto char *path = part(w, "");
    assert_int_equal(unlink(path), 0);
    w->last = w->present;
    w->present = open_part(w);
    write_lines(w, 2);
    fclose(w->last);
    w->last = NULL;
    read_now(&r, true, &raw, &out);
    assert_string_equal(out.data, "0 1 2 3 ");
    log_reader_close(&r);
}

/* Writes, rotations, compression and reads in any order: each line is read once. */
static void a_follower_misses_and_repeats_nothing(void **state)
{
    struct writer *w = *state;
    struct log_reader r;
    buf_auto struct buf raw = BUF_INIT, out = BUF_INIT, expected = BUF_INIT;
    const char *text = getenv("SEED");
    unsigned seed = text ? (unsigned)atoi(text) : 1;
    print_message("seed %u\n", seed);
    assert_int_equal(log_reader_open(&r, w->dir, 0, -1, 0, NULL), 0);
    for (int i = 0; i < 3000; i++) {
        unsigned what = (unsigned)rand_r(&seed) % 100;
        if (what < 50) write_lines(w, what % 5);
        if (what >= 50 && what < 80) read_now(&r, false, &raw, &out);
        if (what >= 80 && what < 90) log_reader_watch(&r);
        if (what < 90) continue;
        log_reader_watch(&r); /* it is called much more often than logs are rotated */
        rotate(w);
        if (what % 2) read_now(&r, false, &raw, &out);
        if (what % 3) write_line(w, w->last); /* the runtime was still writing */
        if (w->parts > 1) compress_part(w, w->parts - 2);
    }
    for (int i = 0; i < 5000 && r.time[0]; i++) {
        read_now(&r, false, &raw, &out);
        usleep(1000);
    }
    for (unsigned i = 0; i < w->lines; i++) buf_printf(&expected, "%u ", i);
    assert_string_equal(out.data, expected.data);
    log_reader_close(&r);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(all_parts_are_read_in_order),
        TEST(the_last_lines_may_be_in_older_parts),
        TEST(a_part_that_is_being_compressed_counts_once),
        TEST(a_part_that_is_renamed_back_is_not_repeated),
        TEST(parts_that_are_too_old_are_left_out),
        TEST(a_replaced_log_without_an_older_name_is_followed),
        TEST(a_follower_misses_and_repeats_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
