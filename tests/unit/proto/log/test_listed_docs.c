/* The list of documents in an entry: whole documents, split statuses and deltas. */
#include "proto/log/entry_docs.h"
#include "proto/log/erasure.h"
#include "proto/log/seen_events.h"
#include "proto/log/split_status.h"
#include "proto/object/doc_allocate.h"
#include "proto/object/object_status.h"

#define USES_FIRST "[[u nil 0 [[9 1 pods d p 0]]]]"

static bool read_element(struct str bytes, struct listed_doc *out)
{
    return listed_doc_read(&(struct mp_cursor){bytes.p, bytes.p + bytes.n}, out);
}

static void every_form_of_a_delta_is_written_as_it_was_read(void **state)
{
    (void)state;
    static const char *const forms[] = {
        "[1 6291456 4294967295 <4 5>]", "[1 2 3 <4 5> 6 pods d p false]",
        "[1 2 3 <4 5> 6 nodes nil p true]", "[1 2 3 <4 5> 6 pods d p false 7 <8>]", "[1 2 3 <>]"};
    struct listed_doc d;
    for (size_t i = 0; i < COUNT_OF(forms); i++) {
        buf_auto struct buf out = BUF_INIT;
        assert_true(read_element(packed("%s", forms[i]), &d));
        assert_int_equal(d.type, LISTED_DELTA);
        listed_delta_put(&d, &out);
        assert_packed(buf_str(&out), "%s", forms[i]);
    }
}

static void each_damaged_field_of_an_element_is_refused(void **state)
{
    (void)state;
    static const char *const wrong[] = {"",
                                        "x",
                                        "[]",
                                        "[x]",
                                        "[x <>]",
                                        "[1 x]",
                                        "[1 2 <>]",
                                        "[4294967296 <>]",
                                        "[x 2 3 <>]",
                                        "[1 x 3 <>]",
                                        "[1 6291457 3 <>]",
                                        "[1 2 x <>]",
                                        "[1 2 3 x]",
                                        "[1 2 3 <> x pods d p true]",
                                        "[1 2 3 <> 0 pods d p true]",
                                        "[1 2 3 <> 6 0 d p true]",
                                        "[1 2 3 <> 6 nope d p true]",
                                        "[1 2 3 <> 6 pods 0 p true]",
                                        "[1 2 3 <> 6 pods d 0 true]",
                                        "[1 2 3 <> 6 pods d p 0]",
                                        "[1 2 3 <> 6 pods d p true x <8>]",
                                        "[1 2 3 <> 6 pods d p true 7 x]",
                                        "[1 2 3 <> 6 pods d p true 7 <>]"};
    struct listed_doc d;
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        if (read_element(packed("%s", wrong[i]), &d)) fail_msg("%s was accepted", wrong[i]);
}

static void a_delta_depends_only_on_the_object_that_it_names(void **state)
{
    (void)state;
    struct listed_doc d;
    assert_true(read_element(packed("[1 2 3 <> 6 pods d p false]"), &d));
    assert_true(listed_doc_depends_on(&d, kind_pod, STR("d"), STR("p")));
    assert_false(listed_doc_depends_on(&d, kind_job, STR("d"), STR("p")));
    assert_false(listed_doc_depends_on(&d, kind_pod, STR("e"), STR("p")));
    assert_false(listed_doc_depends_on(&d, kind_pod, STR("d"), STR("q")));
    d.base.index = 0;
    assert_false(listed_doc_depends_on(&d, kind_pod, STR("d"), STR("p")));
}

static void a_delta_from_an_erased_base_works_before_and_after_the_erasure(void **state)
{
    (void)state;
    buf_auto struct buf scratch = BUF_INIT;
    struct str original = packed("{a 1 b 2}");
    struct listed_doc d = {.base.erasure = packed("[ann noon [a]]")};
    struct str erased = listed_delta_source(&d.base, original, &scratch);
    assert_packed(erased, "[@{a 1 b 2} {b 2 metadata {annotations {" ERASED_ANNOTATION
                          " 'by ann at noon'}}}]");
    d.size = (uint32_t)erased.n;
    d.bytes = packed("0 %u", d.size);
    d.checksum = d.base.checksum = listed_delta_checksum(erased);
    assert_true(str_eq(doc_bytes(notation_keep(listed_delta_apply(&d, original))), erased));
    assert_true(str_eq(doc_bytes(notation_keep(listed_delta_apply(&d, erased))), erased));
    assert_null(listed_delta_apply(&d, packed("{a 1 b 3}")));
    assert_null(listed_delta_apply(&d, packed("damaged")));
    assert_ptr_equal(listed_delta_source(&(struct delta_base){0}, original, &scratch).p,
                     original.p);
}

static void documents_are_listed_without_reading_the_events(void **state)
{
    (void)state;
#define LISTED "[8 5 7 [<{}> [0 400 3 <> 6 pods d p false] [0 30 3 <>]] [<>]]"
    const struct str entries[] = {packed(LISTED), packed("[4 @0 <" LISTED "> [] 9]")};
    for (size_t i = 0; i < COUNT_OF(entries); i++) {
        struct listed_docs it = listed_docs_of(entries[i]);
        while (listed_docs_next(&it)) continue;
        assert_int_equal(it.next, 3);
        assert_packed(it.raw, "[0 30 3 <>]");
        assert_int_equal(entry_expanded_size(entries[i]), entries[i].n + 400 / 4 + 30);
    }
    static const char *const empty[] = {"",
                                        "[8 5 7 [<>]]",
                                        "[x 5 7 [<>] []]",
                                        "[7 5 7 [<>] []]",
                                        "[8 #c1 7 [<>] []]",
                                        "[8 5 7 {a <>} []]",
                                        "[8 5 7 #9f <>]"};
    for (size_t i = 0; i < COUNT_OF(empty); i++)
        assert_int_equal(listed_docs_of(packed("%s", empty[i])).count, 0);
    struct listed_docs damaged = listed_docs_of(packed("[8 5 7 [x] []]"));
    assert_false(listed_docs_next(&damaged));
}

static void a_damaged_document_is_found_even_if_no_event_uses_it(void **state)
{
    (void)state;
    static const char *const lists[] = {"{}",
                                        "#ddffffffff",
                                        "[x]",
                                        "[[0 1 2 x]]",
                                        "[<> <{}>]",
                                        "[<[]>]",
                                        "[<{1 1}>]",
                                        "[<[x {}]>]",
                                        "[[1 <>]]",
                                        "[[1 <>] <{}>]",
                                        "[[1 <>] [<>]]",
                                        "[[1 <>] [<<{}> 0>]]",
                                        "[[1 <>] [<<x>>]]"};
    for (size_t i = 0; i < COUNT_OF(lists); i++)
        assert_damaged(packed("[8 5 7 %s []]", lists[i]), "a document");
    assert_events(packed("[8 5 7 [[1 <v>] [<<#81 k> 0>]] " USES_FIRST "]"), "7 status {k v}");
}

static void deltas_need_their_format_and_have_a_limit_together(void **state)
{
    (void)state;
    assert_damaged(packed("[7 5 7 [[0 1 3 <>]] []]"), "a document");
    assert_events(packed("[8 5 7 [[0 1 3 <>] [0 %d 3 <>]] []]", DELTA_BYTES_MAX - 1), "");
    assert_damaged(packed("[8 5 7 [[0 1 3 <>] [0 %d 3 <>]] []]", DELTA_BYTES_MAX), "a document");
}

static struct str entry_with_delta(int base, const char *result)
{
    struct str bytes = packed("%s", result);
    return packed("[8 5 7 [[%d %zu %u <<%s>>] <{}>] " USES_FIRST "]", base, bytes.n,
                  listed_delta_checksum(bytes), result);
}

static void a_delta_within_an_entry_needs_a_whole_base_and_a_valid_result(void **state)
{
    (void)state;
    assert_events(entry_with_delta(1, "{a 1}"), "7 status {a 1}");
    assert_events(entry_with_delta(1, "[@0 {}]"), "7 status [@0 {}]");
    assert_damaged(entry_with_delta(0, "{a 1}"), "a document");
    assert_damaged(entry_with_delta(2, "{a 1}"), "a document");
    assert_damaged(entry_with_delta(1, "{1 1}"), "a document");
    assert_damaged(entry_with_delta(1, "[x {}]"), "a document");
}

/* The name of the base selects the outcome. */
static int resolve_by_name(struct delta_resolver *self, uint32_t number,
                           const struct listed_doc *delta, struct doc **out, struct error *err)
{
    (void)self, (void)err;
    if (str_is(delta->base.name, "unwanted")) return DELTA_LEFT_OUT;
    if (str_is(delta->base.name, "lost")) return E_GONE;
    *out = doc_load(packed("{number %u}", number));
    return 0;
}

static struct str entry_with_earlier_base(const char *name)
{
    return packed("[8 5 7 [[0 1 3 <> 6 pods d %s true] [0 1 3 <> 6 pods d p true] [<>]] "
                  "[[u nil 0 [[3 2 pods d p 0 1] [9 1 pods d p 1]]]]]",
                  name);
}

static void a_resolver_supplies_a_document_or_leaves_its_events_out(void **state)
{
    (void)state;
    buf_auto struct buf seen = BUF_INIT;
    struct delta_resolver resolver = {resolve_by_name};
    struct error err = {0};
    struct str lost = entry_with_earlier_base("lost");
    assert_int_equal(entry_read(lost, see_event, &seen, &err), E_CORRUPT);
    assert_string_equal(err.text, "revision 7 cannot be read without entry 6");
    assert_int_equal(entry_find_with(lost, &resolver, NULL, see_event, &seen, NULL), E_GONE);
    assert_int_equal(entry_find_with(entry_with_earlier_base("unwanted"), &resolver, NULL,
                                     see_event, &seen, NULL),
                     0);
    assert_packed(buf_str(&seen), "8 status {number 1}");
    buf_clear(&seen);
    assert_int_equal(entry_find_with(lost, &deltas_as_empty, NULL, see_event, &seen, NULL), 0);
    assert_packed(buf_str(&seen), "7 body {} status {} 8 status {}");
}

static void an_opened_entry_uses_its_resolver_only_while_it_is_resolved(void **state)
{
    (void)state;
    buf_auto struct buf seen = BUF_INIT;
    struct delta_resolver resolver = {resolve_by_name};
    for (int is_lost = 0; is_lost < 2; is_lost++) {
        struct opened_entry *e;
        assert_int_equal(entry_open(&e, entry_with_earlier_base(is_lost ? "lost" : "p"), NULL), 0);
        assert_int_equal(entry_resolve(e, &resolver, NULL), is_lost ? E_GONE : 0);
        assert_int_equal(entry_events(e, see_event, &seen, NULL), is_lost ? E_CORRUPT : 0);
        entry_close(e);
    }
    assert_packed(buf_str(&seen), "7 body {number 1} status {number 0} 8 status {number 1}");
}

static void the_joined_statuses_of_an_entry_have_a_limit_together(void **state)
{
    (void)state;
    struct str list = packed("[[2 <a>] [2 <b>] [<<#81 k> 0>]]");
    for (size_t over = 0; over < 2; over++) {
        struct entry_docs docs = {0};
        assert_int_equal(entry_docs_read(&docs, &(struct mp_cursor){list.p, list.p + list.n},
                                         &(struct entry_head){0}, NULL),
                         0);
        docs.joined_bytes = SPLIT_STATUS_BYTES_MAX - packed("{k a} {k b}").n + over;
        assert_int_equal(entry_docs_validate(&docs, NULL), over ? E_CORRUPT : 0);
        entry_docs_free(&docs);
    }
}

static void statuses_beyond_the_limit_of_the_reader_stay_whole(void **state)
{
    (void)state;
    struct doc *docs[] = {NULL, packed_doc("{podIP a}"), packed_doc("{podIP b}")};
    /* A delta stands in for the large status, so that the test does not copy it again. */
    const struct str deltas[3] = {packed("nil")};
    for (uint32_t over = 0; over < 2; over++) {
        buf_auto struct buf out = BUF_INIT;
        doc_auto struct doc *large = doc_allocate(SPLIT_STATUS_BYTES_MAX - 2 * docs[1]->len + over);
        struct str head = packed("#81 m #db%08x", large->len - 8);
        memcpy(large->own, head.p, head.n);
        memset(large->own + head.n, 'x', large->len - head.n);
        docs[0] = large;
        split_status_put_docs(docs, deltas, 3, (uint32_t[]){0, 1, 2}, 3, &out);
        assert_packed(mp_at(mp_read_buf(&out), 2).raw, "%s", over ? "<{podIP b}>" : "[3 <b>]");
    }
}

static void a_form_and_values_that_do_not_match_are_refused(void **state)
{
    (void)state;
    static const char *const forms[] = {"0", "<> <>", "<> -1", "<> 2", "#c1", "x"};
    static const char zeros[OWN_VALUES_MAX + 1];
    buf_auto struct buf out = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(forms); i++)
        assert_false(split_status_join(packed("%s", forms[i]), packed("a b"), SIZE_MAX, &out));
    assert_false(split_status_join(STR(""), packed("#c1"), 9, &out));
    assert_false(split_status_join(STR(""), (struct str){zeros, sizeof zeros}, 9, &out));
    assert_true(split_status_join(STR(""), (struct str){zeros, OWN_VALUES_MAX}, 9, &out));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_form_of_a_delta_is_written_as_it_was_read),
        cmocka_unit_test(each_damaged_field_of_an_element_is_refused),
        cmocka_unit_test(a_delta_depends_only_on_the_object_that_it_names),
        cmocka_unit_test(a_delta_from_an_erased_base_works_before_and_after_the_erasure),
        cmocka_unit_test(documents_are_listed_without_reading_the_events),
        cmocka_unit_test(a_damaged_document_is_found_even_if_no_event_uses_it),
        cmocka_unit_test(deltas_need_their_format_and_have_a_limit_together),
        cmocka_unit_test(a_delta_within_an_entry_needs_a_whole_base_and_a_valid_result),
        cmocka_unit_test(a_resolver_supplies_a_document_or_leaves_its_events_out),
        cmocka_unit_test(an_opened_entry_uses_its_resolver_only_while_it_is_resolved),
        cmocka_unit_test(the_joined_statuses_of_an_entry_have_a_limit_together),
        cmocka_unit_test(statuses_beyond_the_limit_of_the_reader_stay_whole),
        cmocka_unit_test(a_form_and_values_that_do_not_match_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
