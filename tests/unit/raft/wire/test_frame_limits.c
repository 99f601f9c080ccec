/* Every rule of the frames between masters, with inputs that break only that rule or just keep it. */
#include "raft/wire/frame_text.h"

#include "raft/wire/columns.h"
#include "raft/wire/compressed_frame.h"

#define REPLACES "255 255 255 255 255 255 255 255 z8"
#define LISTS    "254 255 255 255 255 255 255 255 z8"

static int read_frame(struct str frame, struct error *err)
{
    struct wire w;
    return wire_read(frame, &w, err);
}

static void every_field_keeps_its_value_and_needs_its_type(void **state)
{
    (void)state;
    static const char *const texts[] = {"[1 5 4 3 2 [[3 1 <z16 9>] [4 2 <>] [5 3 " ONE_VOTER
                                        "]] 7 6]",
                                        "[2 5 4 3]",
                                        "[2 5 4 3 t]",
                                        "[3 5 4 3 t]",
                                        "[4 5 t f]",
                                        "[4 5 f t]",
                                        "[5 9 8 7 6 5 4 3 " ONE_VOTER " <1> 2 1]",
                                        "[6 5 4]",
                                        "[7 5 4 <3>]",
                                        "[8 5 4 3]",
                                        "[9 5 4 3]",
                                        "[10 5 4]",
                                        "[11 5 4 -3 2]",
                                        "[12 <1>]",
                                        "[13 5 3 4 2 <z31 1>]",
                                        "[14 5 4 0 [[1 1 2 -3 <4>]] 7 6]",
                                        "[14 5 4 2 []]",
                                        "[16 5 4 3]"};
    for (size_t i = 0; i < COUNT_OF(texts); i++) {
        const struct str frame = frame_of(texts[i]);
        buf_auto struct buf again = BUF_INIT;
        struct wire w;
        assert_int_equal(wire_read(frame, &w, NULL), 0);
        if (w.type == WIRE_APPEND) {
            struct raft_entry *entries = wire_entries(&w);
            wire_write_append(&again, &w, entries, w.append.count);
            raft_free(entries->batch);
            raft_free(entries);
        } else {
            wire_write(&again, &w);
        }
        assert_true(str_eq(buf_str(&again), frame));
        check_types(read_frame, frame, mp_read(frame.p, frame.n));
    }
}

static void small_frames_are_validated(void **state)
{
    (void)state;
    static const struct frame_case cases[] = {
        {"1", "single msgpack array"},
        {"[6 1 1] 1", "single msgpack array"},
        {"[0 0]", "unknown message type"},
        {"[15]", "unknown message type 15"},
        {"[4294967302 1 1]", "unknown message type"},
        {"[6 1]", "wrong fields"},
        {"[6 1 1 1 1]", "wrong fields"},
        {"[6 0 4611686018427387903]", NULL},
        {"[6 0 4611686018427387904]", "wrong fields"},
        {"[6 -1 0]", "wrong fields"},
        {"[6 0 -1]", "wrong fields"},
        {"[2 0 0 0]", "without term"},
        {"[3 2 1 2 f]", NULL},
        {"[3 2 0 0 f]", NULL},
        {"[3 2 1 3 f]", "wrong fields"},
        {"[3 2 0 1 f]", "wrong fields"},
        {"[3 2 1 0 f]", "wrong fields"},
        {"[13 1 4 4 0 <z32>]", NULL},
        {"[13 1 5 4 0 <z32>]", "wrong fields"},
        {"[13 1 4 4 0 <z31>]", "wrong fields"},
        {"[16 1]", "wrong fields"},
        {"[16 1 0 0]", "wrong fields"},
        {"[5 1 0 0 1 1 1 1 " ONE_VOTER " <z4096>]", NULL},
        {"[5 1 0 0 1 1 1 1 " ONE_VOTER " <z4097>]", "offer has invalid"},
        {"[5 1 0 0 1 0 1 1 " ONE_VOTER " <>]", "offer has invalid"},
        {"[5 1 0 0 1 2 1 1 " ONE_VOTER " <>]", "offer has invalid"},
        {"[5 1 0 0 1 1 0 1 " ONE_VOTER " <>]", "offer has invalid"},
        {"[5 1 0 0 1 1 1 0 " ONE_VOTER " <>]", "offer has invalid"},
        {"[5 1 0 0 1 1 1 2 " ONE_VOTER " <>]", "offer has invalid"},
        {"[5 1 0 0 1 1 1 1 <2> <>]", "unknown format"}};
    check_frames(read_frame, cases, COUNT_OF(cases));
}

static void entries_and_records_are_validated(void **state)
{
    (void)state;
    static const struct frame_case cases[] = {
        {"[1 2 0 1 0 []]", "previous entry"},
        {"[1 2 1 0 0 []]", "previous entry"},
        {"[1 2 1 3 0 []]", "previous entry"},
        {"[1 2 0 0 0 [[1 2 <> 0]]]", "invalid entry"},
        {"[1 2 0 0 0 [[0 2 <>]]]", "out of order"},
        {"[1 2 0 0 0 [[3 2 <>]]]", "out of order"},
        {"[1 2 0 0 0 [[2 2 <>] [1 2 <>]]]", "out of order"},
        {"[1 2 0 0 0 [[1 2 <0>]]]", "not empty"},
        {"[1 2 0 0 0 [[1 4 <>]]]", "unknown type"},
        {"[1 2 0 0 0 [[1 1 <z15>]]]", "no header"},
        {"[1 2 0 0 0 [[1 1 <z16>]]]", NULL},
        {"[1 2 0 0 0 [[1 1 <" REPLACES " z24>]]]", NULL},
        {"[1 2 0 0 0 [[1 1 <" REPLACES ">]]]", "malformed replacement"},
        {"[1 2 0 0 0 [[1 1 <" LISTS ONE_MEMBER ">]]]", NULL},
        {"[1 2 0 0 0 [[1 1 <" LISTS ">]]]", "list of masters"},
        {"[1 2 0 0 0 [[1 3 <z8192>]]]", "unknown format"},
        {"[1 2 0 0 0 [[1 3 <z8193>]]]", "too long"},
        {"[14 1 1 3 []]", "invalid fields"},
        {"[14 1 1 1 [[1 2 0 0 <>]]]", "invalid fields"},
        {"[14 1 1 0 [[1 2 0 0 <> 0]]]", "invalid record"},
        {"[14 1 1 0 [[0 2 0 0 <>]]]", "invalid record"},
        {"[14 1 1 0 [[2 2 0 0 <>] [1 2 0 0 <>]]]", "invalid record"},
        {"[14 1 1 0 [[1 255 0 0 <>]]]", "unknown type"},
        {"[14 1 1 0 [[1 257 0 0 <>]]]", "invalid record"},
        {"[14 1 1 0 [[1 2 1 0 <>]]]", "not a command"},
        {"[14 1 1 0 [[1 2 0 1 <>]]]", "not a command"},
        {"[14 1 1 0 [[1 16 0 0 <z24>]]]", NULL},
        {"[14 1 1 0 [[1 16 0 0 <z23>]]]", "malformed replacement"},
        {"[14 1 1 0 [[1 17 0 0 <" ONE_MEMBER ">]]]", NULL},
        {"[14 1 1 0 [[1 17 0 0 <0>]]]", "list of masters"}};
    check_frames(read_frame, cases, COUNT_OF(cases));
    struct wire w;
    struct str command;
    assert_int_equal(wire_read(frame_of("[1 2 0 0 0 [[1 2 <>] [1 1 <z16 97>]]]"), &w, NULL), 0);
    struct mp_iter it = mp_items(w.append.entries);
    assert_true(wire_command_next(&it, &command) && str_eq(command, STR("a")));
    assert_false(wire_command_next(&it, &command));
}

static void a_frame_has_a_limited_size_and_number_of_entries(void **state)
{
    (void)state;
    struct error err;
    mem_auto char *zeros = mem_zalloc(WIRE_FRAME_MAX + 1);
    assert_error(read_frame((struct str){zeros, WIRE_FRAME_MAX}, &err), E_INVALID,
                 "single msgpack");
    assert_error(read_frame((struct str){zeros, WIRE_FRAME_MAX + 1}, &err), E_INVALID, "too long");
    static const char *const heads[] = {"[1 2 0 0 0 n]", "[14 1 1 0 n]"};
    for (size_t i = 0; i < COUNT_OF(heads); i++)
        for (uint32_t extra = 0; extra < 2; extra++) {
            buf_auto struct buf frame = BUF_INIT;
            const struct str head = frame_of(heads[i]);
            buf_append(&frame, head.p, head.n - 1);
            mp_put_array(&frame, WIRE_ENTRIES_MAX + extra);
            buf_append(&frame, zeros, WIRE_ENTRIES_MAX + extra);
            assert_error(read_frame(buf_str(&frame), &err), E_INVALID,
                         extra ? "has invalid fields" : "has an invalid");
        }
}

static int read_configuration(struct str frame, struct error *err)
{
    struct raft_configuration conf;
    int rc = configuration_read(mp_read(frame.p, frame.n).s, &conf, err);
    if (!rc) raft_configuration_close(&conf);
    return rc;
}

static void configurations_are_validated(void **state)
{
    (void)state;
    static const struct frame_case cases[] = {
        {"<>", "unknown format"},
        {"<1 z8>", "number of servers"},
        {"<1 17 z7>", "number of servers"},
        {"<1 16 z7>", "truncated"},
        {"<1 1 z7 1 z7 97>", "truncated"},
        {"<1 1 z7 1 z7 97 0>", "truncated"},
        {"<1 1 z7 1 z7 97 0 2>", NULL},
        {"<1 1 z7 1 z7 97 0 3>", "invalid server 1"},
        {"<1 1 z7 z8 97 0 1>", "invalid server 0"},
        {"<1 2 z7 1 z7 97 0 1 1 z7 98 0 1>", "invalid server 1"},
        {"<1 1 z7 1 z7 97 0 1 z5>", "list of masters"}};
    struct member_list l;
    check_frames(read_configuration, cases, COUNT_OF(cases));
    assert_int_equal(configuration_read_list(bytes_of(ONE_VOTER), &l), E_NOTFOUND);
    assert_int_equal(configuration_read_list(bytes_of("<1 1 z7 1 z7 97 0 1 z4" ONE_MEMBER ">"), &l),
                     0);
    assert_int_equal(l.time_ms, -4);
    struct raft_configuration conf;
    size_t n;
    const struct str bytes = bytes_of("<1 1 z7 1 z7 97 97 97 97 97 97 0 1 z7>");
    assert_int_equal(configuration_read(bytes, &conf, NULL), 0);
    char *written = configuration_write(&conf, &n);
    assert_true(str_eq((struct str){written, n}, bytes));
    raft_free(written);
    raft_configuration_close(&conf);
}

static int read_list(struct str frame, struct error *err)
{
    struct member_list l;
    return member_list_read(frame, &l, err);
}

static void member_lists_are_validated(void **state)
{
    (void)state;
    static const struct frame_case cases[] = {
        {"[1 0 9 0 0 0]", "malformed"},
        {"[1 0 9 0 0 0 [] 1 1]", "malformed"},
        {"[1 0 9 0 0 0 []] 0", "malformed"},
        {"[1 0 9 0 0 0 <z2790>]", "invalid fields"},
        {"[1 0 9 0 0 0 <z2791>]", "malformed"},
        {"[2 0 9 0 0 0 []]", "invalid fields"},
        {"[1 0 9 0 7 0 []]", "invalid fields"},
        {"[1 0 9 0 6 0 [[1 1 1 0 <>] [9 9 2 0 <>]]]", NULL},
        {"[1 0 9 0 0 0 [[1 1 1 0 <> 0]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[0 1 1 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[10 1 1 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 1 1 0 <>] [1 2 1 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 0 1 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 10 1 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 1 0 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 1 3 0 <>]]]", "invalid entry"},
        {"[1 0 9 0 0 0 [[1 1 1 0 <97 0>]]]", "invalid entry"}};
    check_frames(read_list, cases, COUNT_OF(cases));
    const struct str frame = frame_of("[1 2 9 -4 5 6 [[3 7 1 6 <97>]] 8]");
    check_types(read_list, frame, mp_read(frame.p, frame.n));
    struct member_list l;
    assert_int_equal(member_list_read(frame, &l, NULL), 0);
    assert_true(l.index == 2 && l.step == 5 && l.subject == 6 && l.branch == 8 &&
                l.slots[2].replaces == 6);
}

static void each_step_of_a_list_is_checked_and_recorded(void **state)
{
    (void)state;
    struct member_list l = {.last_id = 1, .slots = {{1, MEMBER_VOTER, 0, "a:1"}}};
    struct error err;
    uint64_t id;
    char longest[MEMBER_ADDRESS_MAX + 1] = {0};
    memset(longest, 'a', MEMBER_ADDRESS_MAX);
    longest[5] = ':';
    const char *const invalid[] = {"a", ":1", "a:", longest};
    for (size_t i = 0; i < COUNT_OF(invalid); i++) {
        assert_int_equal(member_list_add(&l, invalid[i], &id, NULL), E_INVALID);
        assert_int_equal(member_list_move(&l, 1, invalid[i], NULL), E_INVALID);
    }
    assert_int_equal(member_list_replace(&l, 1, &id, NULL), E_CONFLICT);
    assert_int_equal(member_list_add(&l, longest + 1, &id, NULL), 0);
    assert_true(l.step == MEMBER_ADDED && l.subject == 2);
    assert_int_equal(member_list_move(&l, 2, "a:1", NULL), E_CONFLICT);
    assert_int_equal(member_list_move(&l, 1, "a:1", NULL), E_EXISTS);
    assert_int_equal(member_list_move(&l, 1, "b:1", NULL), 0);
    assert_true(l.step == MEMBER_MOVED && l.subject == 1);
    assert_int_equal(member_list_promote(&l, 1, NULL), E_EXISTS);
    assert_int_equal(member_list_promote(&l, 2, NULL), 0);
    assert_true(l.step == MEMBER_PROMOTED && l.subject == 2);
    assert_int_equal(member_list_replace(&l, 1, &id, NULL), 0);
    assert_true(l.step == MEMBER_REPLACED && l.subject == 1 && id == 3);
    assert_string_equal(l.slots[2].address, "b:1");
    id = 0;
    assert_int_equal(member_list_replace(&l, 1, &id, NULL), E_EXISTS);
    assert_int_equal(id, 3);
    assert_int_equal(member_list_remove(&l, 3, NULL), 0);
    assert_true(l.step == MEMBER_REMOVED && l.subject == 3);
    assert_error(member_list_remove(&l, 3, &err), E_EXISTS, "any more");
    for (uint64_t unknown = 0; unknown <= 4; unknown += 4) {
        assert_error(member_list_remove(&l, unknown, &err), E_NOTFOUND, "there is no master");
        assert_int_equal(member_list_promote(&l, unknown, NULL), E_NOTFOUND);
        assert_int_equal(member_list_move(&l, unknown, "c:1", NULL), E_NOTFOUND);
        assert_int_equal(member_list_replace(&l, unknown, &id, NULL), E_NOTFOUND);
    }
    struct member_list next[] = {l, l, l, l};
    next[0].last_id--;
    next[1].slots[1].role = MEMBER_LEARNER;
    next[2].slots[2] = (struct member_seat){.id = 3, .role = MEMBER_LEARNER};
    next[3].slots[3] = (struct member_seat){.id = 4, .role = MEMBER_VOTER};
    for (size_t i = 0; i < COUNT_OF(next); i++) assert_false(member_list_is_step(&l, &next[i]));
    for (unsigned i = 0; i < MEMBER_SLOTS; i++) l.slots[i].id = i != 2;
    assert_int_equal(member_list_add(&l, "c:1", &id, NULL), 0);
    assert_int_equal(id, 12);
}

static void a_stall_notice_needs_a_sender_and_has_a_printable_culprit(void **state)
{
    (void)state;
    struct stall_notice n = {.member = 2, .culprit = "job\nforged"}, back;
    buf_auto struct buf frame = BUF_INIT;
    stall_notice_write(&n, &frame);
    assert_true(stall_notice_read(buf_str(&frame), &back));
    assert_string_equal(back.culprit, "job");
    frame.data[3] ^= 1;
    assert_false(stall_notice_read(buf_str(&frame), &back));
    frame.data[3] ^= 1;
    buf_putc(&frame, 0);
    assert_false(stall_notice_read(buf_str(&frame), &back));
    assert_false(stall_notice_read(frame_of("['logship-stall' 1]"), &back));
    buf_clear(&frame);
    n.member = 0;
    stall_notice_write(&n, &frame);
    assert_false(stall_notice_read(buf_str(&frame), &back));
}

static void columns_have_the_documented_layout(void **state)
{
    (void)state;
    const struct str rows[] = {STR("abc"), STR("x"), STR("abd"), STR("acf"), STR("adf")};
    buf_auto struct buf encoded = BUF_INIT, out = BUF_INIT;
    assert_int_equal(columns_encode(rows, COUNT_OF(rows), &encoded), 30);
    assert_true(str_eq(buf_str(&encoded),
                       bytes_of("<5 0 z4 1 0 1 0 1 0  3 z3 97 98 99 2 1 0 1 0  1 z3 120 0 "
                                " 0 1 1 1 2 0>")));
    assert_false(columns_decode(buf_str(&encoded), 12, &out));
    assert_true(columns_decode(buf_str(&encoded), 13, &out));
    assert_true(str_eq(buf_str(&out), STR("abcxabdacfadf")));
    static const char *const invalid[] = {"<1 0 1 0>", "<1 0 z2 1 z3 97 1 1 0>", "<z3>", "<1 0>"};
    for (size_t i = 0; i < COUNT_OF(invalid); i++)
        assert_false(columns_decode(bytes_of(invalid[i]), 100, &out));
}

static char cells[70][2049];

/* Returns the group that the last row joins, or 0 if it starts one. */
static int last_group(size_t count, size_t length)
{
    struct str rows[COUNT_OF(cells)];
    buf_auto struct buf encoded = BUF_INIT;
    for (size_t i = 0; i < count; i++) rows[i] = (struct str){cells[i], length};
    columns_encode(rows, count, &encoded);
    return encoded.data[2 * count];
}

static void rows_share_a_group_within_limits(void **state)
{
    (void)state;
    assert_int_equal(last_group(2, 2048), 1);
    assert_int_equal(last_group(2, 2049), 0);
    memset(cells[1], 1, 37);
    assert_int_equal(last_group(2, 100), 0);
    cells[1][36] = 0;
    assert_int_equal(last_group(2, 100), 1);
    memset(cells[2], 1, 65);
    assert_int_equal(last_group(3, 64), 1);
    assert_int_equal(last_group(3, 65), 0);
    for (int period = 64; period <= 65; period++) {
        for (int i = 0; i <= period; i++) memset(cells[i], i % period, 40);
        assert_int_equal(last_group((size_t)period + 1, 40), period == 64);
    }
    /* A group that is too old for the search is still found as the successor of another. */
    memset(cells[0], 0, 40);
    memset(cells[1], 1, 40);
    memset(cells[2], 0, 40);
    memset(cells[65], 65, 40);
    memset(cells[66], 1, 40);
    memset(cells[67], 0, 40);
    assert_int_equal(last_group(68, 40), 1);
}

static void only_one_whole_compressed_frame_is_accepted(void **state)
{
    (void)state;
    buf_auto struct buf frame = BUF_INIT, out = BUF_INIT;
    struct error err;
    struct wire w;
    mp_put_raw(&frame, frame_of("[12 <z1018>]"));
    assert_false(frame_compress(&frame));
    buf_clear(&frame);
    mp_put_raw(&frame, frame_of("[12 <z1019>]"));
    assert_true(frame_compress(&frame));
    for (int i = 0; i < 2; i++) assert_int_equal(frame_read(buf_str(&frame), &out, &w, NULL), 0);
    frame.data[1]++;
    assert_int_equal(frame_expand(buf_str(&frame), &out, NULL), E_INVALID);
    frame.data[1]--;
    mp_put_raw(&frame, bytes_of("<80 42 77 24 z4>")); /* zstd itself would skip this frame. */
    assert_error(frame_read(buf_str(&frame), &out, &w, &err), E_INVALID,
                 "compressed frame is damaged");
    frame.data[3] += 8;
    assert_int_equal(frame_expand(buf_str(&frame), &out, NULL), E_INVALID);
}

static void a_stamp_does_not_hide_the_entries_from_compression(void **state)
{
    (void)state;
    buf_auto struct buf records = BUF_INIT;
    size_t sizes[2];
    mp_put_array(&records, 500);
    for (int i = 0; i < 500; i++)
        wire_put_record(&records, &(struct record){.term = 1,
                                                   .type = RAFT_COMMAND,
                                                   .time_ms = 1000 + i,
                                                   .payload = STR("data")});
    for (size_t i = 0; i < COUNT_OF(sizes); i++) {
        buf_auto struct buf frame = BUF_INIT;
        wire_write(&frame, &(struct wire){.type = WIRE_RECORDS,
                                          .stamp = {i, 0},
                                          .log.records = mp_read_buf(&records)});
        assert_true(frame_compress(&frame));
        sizes[i] = frame.len;
    }
    assert_true(sizes[0] < 200 && sizes[1] < 200);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_field_keeps_its_value_and_needs_its_type),
        cmocka_unit_test(small_frames_are_validated),
        cmocka_unit_test(entries_and_records_are_validated),
        cmocka_unit_test(a_frame_has_a_limited_size_and_number_of_entries),
        cmocka_unit_test(configurations_are_validated),
        cmocka_unit_test(member_lists_are_validated),
        cmocka_unit_test(each_step_of_a_list_is_checked_and_recorded),
        cmocka_unit_test(a_stall_notice_needs_a_sender_and_has_a_printable_culprit),
        cmocka_unit_test(columns_have_the_documented_layout),
        cmocka_unit_test(rows_share_a_group_within_limits),
        cmocka_unit_test(only_one_whole_compressed_frame_is_accepted),
        cmocka_unit_test(a_stamp_does_not_hide_the_entries_from_compression),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
