/* The exact bytes of entries, and the reader's verdict on each damaged element. */
#include "proto/log/name_limit.h"
#include "proto/log/outline.h"
#include "proto/log/seen_events.h"

#define ID "<1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16>"

static int copy_event(void *ctx, const struct entry_head *head, const struct txn *txn,
                      uint64_t revision, const struct event *e)
{
    (void)head, (void)revision;
    entry_txn(ctx, txn);
    entry_event(ctx, e);
    return 0;
}

static void assert_copied_as(struct entry_writer *w, const char *docs, const char *event,
                             const char *expected)
{
    buf_auto struct buf out = BUF_INIT;
    struct str entry = packed("[1 5 7 [%s] [[u " ID " 3 [[%s]]]]]", docs, event);
    assert_int_equal(entry_read(entry, copy_event, w, NULL), 0);
    assert_int_equal(w->event_count, 1);
    entry_finish(w, 5, 7, &out);
    assert_packed(buf_str(&out), "[1 5 7 [%s] [[u " ID " 3 [[%s]]]]]", docs, expected);
}

static void an_event_is_written_in_the_oldest_version_that_holds_it(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"<{}>", "1 1 pods d p 0 nil nil nil"},
        {"<{}> <{s 1}>", "1 1 pods d p 0 1 n 99"},
        {"<{}>", "1 2 jobs.batch d p 0 nil nil nil true"},
        {"<{}>", "1 3 jobs.batch d p 0 nil nil nil true true"},
        {"<{}>", "1 4 pods d p 0 0 n nil nil nil scheduler"},
        {"<{}>", "1 5 pods d p 0 nil nil nil nil nil nil [8 9 " ID "]"},
        {"<{}>", "2 1 nodes nil p 0 false"},
        {"<{}>", "2 2 pods d p 0 true [8 4294967295]"},
        {"<{}>", "3 2 pods d p 0 nil"},
        {"<{s 1}> <{}>", "3 3 pods d p 0 1 [8 0]"},
        {"", "4 1 pods d p n"},
        {"", "4 2 pods d p n [8 9]"},
        {"", "5 1 pods d p 99 2147483647 nil"},
        {"<{}>", "5 2 pods d p 99 -2147483648 0 [8 9]"},
        {"", "6 1 pods d p"},
        {"", "6 2 pods d p [8 9]"},
        {"", "7 1 pods d p why"},
        {"", "7 2 pods d p why n"},
        {"", "8 1 pods d p Ready True nil nil"},
        {"", "8 1 pods d p Ready True reason message"},
        {"<{}>", "9 1 replicasets.apps d p 0"},
        {"<{}>", "10 1 cups.example.com d p 0"},
        {"<{}>", "11 1 pods d p 0"},
        {"<{}>", "12 1 pods d p 0"},
    };
    struct entry_writer w;
    memset(&w, 0xff, sizeof w);
    entry_begin(&w);
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_copied_as(&w, cases[i][0], cases[i][1], cases[i][1]);
    assert_copied_as(&w, "", "6 2 pods d p [8 9 newer] newer", "6 2 pods d p [8 9]");
    assert_copied_as(&w, "<{}>", "1 5 pods d p 0 nil nil nil nil nil nil nil newer",
                     "1 1 pods d p 0 nil nil nil");
    entry_free(&w);
}

static void a_writer_counts_its_bytes_and_keeps_nothing_of_a_finished_entry(void **state)
{
    (void)state;
    struct entry_writer w = {.format = LEVEL_NEWEST};
    for (int i = 0; i < 3; i++) {
        buf_auto struct buf out = BUF_INIT;
        const struct event e = {EVENT_STATUS, kind_pod, STR("d"), STR("p"),
                                .status = packed_doc("{podIP a%d}", i)};
        entry_txn(&w, &(struct txn){.user = STR("u"), .client = packed_doc("{c %d}", i)});
        entry_event(&w, &e);
        entry_event(&w, &e);
        const char *txn = "[u nil 0 [[3 2 pods d p 0 nil] [3 2 pods d p 0 nil]]]";
        /* The size allows for the longest header of the document. */
        assert_int_equal(entry_size(&w), packed("#c600000000 {podIP a0} %s {c 0} 0", txn).n);
        entry_finish(&w, 5, 7, &out);
        assert_packed(buf_str(&out), "[%d 5 7 [<{podIP a%d}>] [%s] [{c %d}] [0]]", LEVEL_NEWEST, i,
                      txn, i);
    }
    entry_txn(&w, &(struct txn){.user = STR("u"), .client = packed_doc("{}")});
    entry_event(&w,
                &(struct event){.type = EVENT_UNSCHEDULABLE, .kind = kind_pod, .name = STR("p")});
    assert_true(str_ends(buf_str(&w.events), "p\xa0")); /* A required text is never nil. */
    entry_free(&w);
}

static void only_reported_pod_statuses_are_split(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        buf_auto struct buf out = BUF_INIT;
        struct entry_writer w = {.format = LEVEL_NEWEST};
        struct event e = {.type = i == 1 ? EVENT_REPLICAS_OBSERVED : EVENT_STATUS,
                          .kind = i == 2 ? kind_node : kind_pod,
                          .name = STR("p")};
        entry_txn(&w, &(struct txn){.user = STR("u")});
        for (int pod = 0; pod < 4; pod++) {
            e.status = pod ? packed_doc("{podIP a%d message m%d}", pod, pod / 2) : packed_doc("{}");
            entry_event(&w, &e);
        }
        entry_finish(&w, 5, 7, &out);
        assert_packed(mp_at(mp_read_buf(&out), 3).raw, "[<{}> <{podIP a1 message m0}> %s]",
                      i ? "<{podIP a2 message m1}> <{podIP a3 message m1}>"
                        : "[4 <a2>] [4 <a3>] [<<#82 podIP> 0 <message m1>>]");
        entry_free(&w);
    }
}

static void each_damaged_element_of_an_event_is_refused(void **state)
{
    (void)state;
    static const char *const events[] = {
        "6 1 pods d",
        "x 1 pods d p",
        "6 x pods d p",
        "6 1 0 d p",
        "6 1 pods 0 p",
        "6 1 pods d 0",
        "9 1 pods d p",
        "9 1 pods d p x",
        "9 1 pods d p -1",
        "9 1 pods d p 1",
        "9 1 pods d p 2",
        "9 1 pods d p nil",
        "5 1 pods d p 9 nil",
        "5 1 pods d p 9 2147483648",
        "5 1 pods d p 9 -2147483649",
        "6 2 pods d p 8",
        "6 2 pods d p [8] 9",
        "6 2 pods d p [x 9]",
        "6 2 pods d p [0 9]",
        "6 2 pods d p [8 x]",
        "6 2 pods d p [8 4294967296]",
        "1 5 pods d p 0 nil nil nil nil nil nil [8 9]",
        "1 5 pods d p 0 nil nil nil nil nil nil [8 9 *16]",
        "1 5 pods d p 0 nil nil nil nil nil nil [8 9 <1>]",
    };
    for (size_t i = 0; i < COUNT_OF(events); i++)
        assert_damaged(packed("[5 5 7 [<{}> [<>]] [[u nil 0 [[%s]] 0]]]", events[i]), "event");
}

static void only_a_creation_has_a_limit_on_its_name(void **state)
{
    (void)state;
#define NAMED "[1 5 7 [<{}>] [[u nil 0 [[%d 1 pods d *%d 0]]]]]"
    assert_events(packed(NAMED, EVENT_CREATED, CREATED_NAME_MAX), "7 body {}");
    assert_damaged(packed(NAMED, EVENT_CREATED, CREATED_NAME_MAX + 1), "event");
    assert_events(packed(NAMED, EVENT_REMOVED, CREATED_NAME_MAX + 1), "7");
}

static void the_error_names_the_damaged_part(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"[] {}", "entry"},
        {"[] [0]", "entry"},
        {"[] [[u nil 0] []]", "entry"},
        {"[] [[u nil 0 {}]]", "entry"},
        {"[] [[u nil 0 [#]]]", "entry"},
        {"[] [[0 nil 0 []]]", "transaction"},
        {"[] [[u <1> 0 []]]", "transaction"},
        {"[] [[u *16 0 []]]", "transaction"},
        {"[] [[u nil x []]]", "transaction"},
        {"[] [] #", "end"},
        {"[] [] #0000", "end"},
        {"[] [] {} []", "list of callers"},
        {"[] [] [] {}", "list of callers"},
        {"[] [] [] [0]", "list of callers"},
        {"[] [] [#c1] []", "list of callers"},
        {"[] [] [{1 1}] []", "list of callers"},
        {"[] [] [true] []", "list of callers"},
        {"[] [] [0] []", "list of callers"},
        {"[] [] [7] []", "list of callers"},
        {"[] [] #ddffffffff []", "list of callers"},
        {"[] [[u nil 0 []]] [6] [-1]", "caller"},
        {"[] [[u nil 0 []]] [6] [1]", "caller"},
        {"[] [[u nil 0 []]] [6] [#]", "caller"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++)
        assert_damaged(packed("[1 5 7 %s]", cases[i][0]), cases[i][1]);
}

static void unknown_types_and_formats_come_from_a_newer_version(void **state)
{
    (void)state;
    static const long long types[] = {0, EVENT_ATTRIBUTED + 1, 255, (1LL << 32) + EVENT_REMOVED};
    struct entry_head head;
    for (size_t i = 0; i < COUNT_OF(types); i++)
        assert_int_equal(entry_read(packed("[1 5 7 [] [[u nil 0 [[%lld 0 pods d p]]]]]", types[i]),
                                    see_event, NULL, NULL),
                         E_UNSUPPORTED);
    assert_string_equal(event_type_name(0), "Unknown");
    assert_int_equal(entry_peek(packed("[%d 5 7 [] []]", LEVEL_NEWEST + 1), &head, NULL),
                     E_UNSUPPORTED);
    assert_int_equal(entry_peek(packed("[%d 5 7 [] []]", LEVEL_NEWEST), &head, NULL), 0);
    assert_int_equal(head.format, LEVEL_NEWEST);
}

static void a_damaged_header_yields_no_head_and_no_caller(void **state)
{
    (void)state;
    static const char *const heads[] = {"0 5 7 [] []", "x 5 7 [] []",  "1 x 7 [] []", "1 5 x [] []",
                                        "1 5 7 {} []", "1 5 7 #c1 []", "1 5 7 [] {}"};
    assert_packed(entry_caller(packed("[1 5 7 [] [] [{c 1}] []]"), 7).raw, "{c 1}");
    assert_int_equal(entry_caller(packed("[1 5 7 [] [] [{c 1}] [0]]"), 7).type, MP_END);
    assert_int_equal(entry_caller(packed("[1 5 7 [] []]"), 7).type, MP_END);
    for (size_t i = 0; i < COUNT_OF(heads); i++) {
        struct str entry = packed("[%s [{c 1}] []]", heads[i]);
        struct entry_head head = {0};
        struct opened_entry *opened = NULL;
        struct error err = {0};
        assert_int_equal(entry_peek(entry, &head, NULL), E_CORRUPT);
        assert_int_equal(head.format, 0);
        assert_int_equal(entry_caller(entry, 7).type, MP_END);
        assert_int_equal(entry_open(&opened, entry, &err), E_CORRUPT);
        assert_int_equal(err.code, E_CORRUPT);
        assert_null(opened);
        entry_close(opened);
        assert_int_equal(entry_outlines(entry, see_event, NULL, &head, NULL), E_CORRUPT);
    }
}

static void an_opened_entry_reports_damage_to_the_reader_of_its_events(void **state)
{
    (void)state;
    struct opened_entry *opened;
    struct error err = {0};
    assert_int_equal(entry_open(&opened, packed("[1 5 7 [] [[u nil 0 [x y]]]]"), NULL), 0);
    assert_int_equal(entry_head(opened)->event_count, 2);
    assert_int_equal(entry_events(opened, see_event, NULL, &err), E_CORRUPT);
    assert_string_equal(err.text, "event of revision 7 is damaged");
    entry_close(opened);
}

static int see_estimate(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    assert_int_equal(head->event_count, 1);
    return see_event(ctx, head, txn, revision, e);
}

static void the_fast_readers_skip_callers_and_unwanted_documents(void **state)
{
    (void)state;
    buf_auto struct buf seen = BUF_INIT;
    struct entry_head head;
    struct str entry =
        packed("[1 5 7 [<bad> <{a 1}>] [[u nil 0 [[9 1 pods d q 0] [9 1 pods d p 1]]]] bad bad]");
    assert_int_equal(entry_outlines(entry, see_estimate, &seen, &head, NULL), 0);
    assert_packed(buf_str(&seen), "7 status {} 8 status {}");
    assert_int_equal(head.time_ms, 5);
    assert_int_equal(head.event_count, 2);
    buf_clear(&seen);
    assert_int_equal(entry_pick(entry, NULL, is_named_p, see_estimate, &seen, &head, NULL), 0);
    assert_packed(buf_str(&seen), "8 status {a 1}");
    static const char *const damaged[] = {"[[9 1 pods d p 0]]", "[[9 1 pods d q #]]",
                                          "[[8 1 pods d p a b c d #]]", "[] #", "{}"};
    for (size_t i = 0; i < COUNT_OF(damaged); i++) {
        entry = packed("[1 5 7 [<bad>] [[u nil 0 %s]]]", damaged[i]);
        assert_int_equal(entry_pick(entry, NULL, is_named_p, see_event, &seen, &head, NULL),
                         E_CORRUPT);
        assert_int_equal(head.event_count, 0);
    }
}

static void a_caller_never_refers_to_its_own_entry(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    struct caller_list list = {0};
    struct callers_known known = {0};
    caller_list_add(&list, packed_doc("{c 1}"));
    for (int i = 0; i < 3; i++) caller_list_write(&list, i < 2 ? 7 : 8, &known, &out);
    assert_packed(buf_str(&out), "[{c 1}] [{c 1}] [1]");
    caller_list_clear(&list);
    callers_forget(&known);

    struct caller_table table = {0};
    struct str bytes = packed("[1]");
    assert_true(caller_table_read(&table, &(struct mp_cursor){bytes.p, bytes.p + bytes.n}, 8));
    assert_int_equal(table.callers[0].revision, 7);
    caller_table_free(&table);
    assert_int_equal(table.count, 0);
}

static void a_placed_pod_has_a_binding_by_whoever_placed_it(void **state)
{
    (void)state;
    const struct event created = {EVENT_CREATED, kind_pod,         STR("d"),
                                  STR("p"),      .node = STR("n"), .placed_by = STR("scheduler")};
    buf_auto struct buf out = BUF_INIT;
    struct entry_writer w = {0};
    struct event binding = {0};
    struct txn txn = {0};
    event_binding_of(&created, &binding, &txn);
    copy_event(&w, NULL, &txn, 7, &binding);
    entry_finish(&w, 5, 7, &out);
    assert_packed(buf_str(&out), "[1 5 7 [] [[scheduler nil 0 [[4 1 pods d p n]]]]]");
    entry_free(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_event_is_written_in_the_oldest_version_that_holds_it),
        cmocka_unit_test(a_writer_counts_its_bytes_and_keeps_nothing_of_a_finished_entry),
        cmocka_unit_test(only_reported_pod_statuses_are_split),
        cmocka_unit_test(each_damaged_element_of_an_event_is_refused),
        cmocka_unit_test(only_a_creation_has_a_limit_on_its_name),
        cmocka_unit_test(the_error_names_the_damaged_part),
        cmocka_unit_test(unknown_types_and_formats_come_from_a_newer_version),
        cmocka_unit_test(a_damaged_header_yields_no_head_and_no_caller),
        cmocka_unit_test(an_opened_entry_reports_damage_to_the_reader_of_its_events),
        cmocka_unit_test(the_fast_readers_skip_callers_and_unwanted_documents),
        cmocka_unit_test(a_caller_never_refers_to_its_own_entry),
        cmocka_unit_test(a_placed_pod_has_a_binding_by_whoever_placed_it),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
