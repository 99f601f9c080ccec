/* What an erasure leaves of documents and entries. All masters must produce the same bytes. */
#include "proto/log/erasure.h"
#include "proto/log/seen_events.h"

#define NOTE      ERASED_ANNOTATION " 'by ann at noon'"
#define MARK      "metadata {annotations {" NOTE "}}"
#define EXPIRED   "{metadata {annotations {" ERASED_ANNOTATION " 'not kept'}}}"
#define BODY      "{a 1 b 2}"
#define NO_BODY   "[@" BODY " {" MARK "}]"
#define ONLY_B    "[@" BODY " {b 2 " MARK "}]"
#define NO_STATUS "[@{s 1} {}]"
/* Revisions 7 and 8 share the first document, and revision 9 has the second. */
#define EVENTS   "[[u nil 0 [[2 1 pods d p 0 true] [2 1 pods d q 0 true] [3 2 pods d p 1]]]]"
#define ORIGINAL "[8 5 7 [<" BODY "> <{s 1}>] " EVENTS "]"
#define ERASED   "[4 @{} <[8 5 7 [%s] " EVENTS "]> [%s] 20]"

static struct erasure erasure_with(const char *more)
{
    struct erasure e;
    assert_true(erasure_read(packed_doc("{by ann time noon head 20 entries [] %s}", more), &e));
    return e;
}

static void an_erasure_is_read_with_all_its_fields(void **state)
{
    (void)state;
    struct erasure e = erasure_with("after 3 documents 4 others [x]");
    assert_int_equal(e.after, 3);
    assert_int_equal(e.documents, 4);
    assert_packed(e.others.raw, "[x]");
    assert_false(e.expired || e.shared || e.deltas);
    assert_false(erasure_read(packed_doc("{time noon entries []}"), &e));
    assert_false(erasure_read(packed_doc("{by ann entries []}"), &e));
    assert_false(erasure_read(packed_doc("{by ann time noon entries {}}"), &e));

    struct erasure_entry entry = {0};
    assert_true(erasure_entry_read(packed_value("[3 @{} [v] [b]]"), &entry));
    assert_int_equal(entry.index, 3);
    assert_true(digest_equal(&entry.digest, doc_digest(packed_doc("{}"))));
    assert_packed(entry.versions.raw, "[v]");
    assert_packed(entry.bases.raw, "[b]");
    assert_false(erasure_entry_read(packed_value("[0 @{} []]"), &entry));
    assert_false(erasure_entry_read(packed_value("[3 <1> []]"), &entry));
    assert_false(erasure_entry_read(packed_value("[3 @{} {}]"), &entry));
}

static void a_path_selects_and_erases_the_same_values(void **state)
{
    (void)state;
    static const struct {
        const char *body, *path, *values, *rest;
    } cases[] = {
        {"a x b y", "a", "x", "a (erased) b y"},
        {"a 1 b y", "a", "1", "b y"},
        {"a {b x c 1}", "a.b", "x", "a {b (erased) c 1}"},
        {"a [{b x} 5 [{b {c 1}}]]", "a.b", "x {c 1}", "a [{b (erased)} 5 [{}]]"},
        {"a.b x a {b y}", "a.b", "x y", "a.b (erased) a {b (erased)}"},
        {"a x", "a.b", "", "a x"},
        {"a {b x}", "a-b", "", "a {b x}"},
        {"a x", "a.", "", "a x"},
        {"abc x b {a y}", "a", "", "abc x b {a y}"},
        {"'' {a x}", ".a", "", "'' {a x}"},
    };
    for (size_t i = 0; i < COUNT_OF(cases); i++) {
        buf_auto struct buf values = BUF_INIT;
        struct doc *body = packed_doc("{%s}", cases[i].body);
        struct erasure e = erasure_with("");
        e.fields = packed_value("[%s]", cases[i].path);
        field_values(doc_root(body), str_of(cases[i].path), &values);
        assert_packed(buf_str(&values), "%s", cases[i].values);
        doc_auto struct doc *kept = erasure_keep_body(&e, body);
        assert_packed(doc_bytes(kept), "{%s " MARK "}", cases[i].rest);
    }
}

static void a_body_keeps_its_type_and_never_the_copy_of_kubectl_apply(void **state)
{
    (void)state;
    struct doc *body = packed_doc("{kind Cup apiVersion v1 a 1 metadata {annotations "
                                  "{kubectl.kubernetes.io/last-applied-configuration copy b c}}}");
    const struct erasure whole = erasure_with(""), field = erasure_with("fields [a]");
    doc_auto struct doc *type = erasure_keep_body(&whole, body),
                        *rest = erasure_keep_body(&field, body);
    assert_packed(doc_bytes(type), "{apiVersion v1 kind Cup " MARK "}");
    assert_packed(doc_bytes(rest),
                  "{kind Cup apiVersion v1 metadata {annotations {b c " NOTE "}}}");
    assert_true(erased_wholly(type));
    assert_true(erased_wholly(packed_doc(NO_STATUS)));
    assert_false(erased_wholly(rest));
    assert_false(erased_wholly(packed_doc("{}")));
    assert_false(erased_wholly(packed_doc(ONLY_B)));
    assert_false(erased_wholly(packed_doc("[@0 {metadata {labels {} annotations {}}}]")));
}

static void the_description_of_a_base_has_each_field_once(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    const struct erasure e = erasure_with("fields [a b]");
    erasure_base_put(&e, (struct str){0}, &out);
    erasure_base_put(&e, packed("[bob dawn [c a]]"), &out);
    assert_packed(buf_str(&out), "[ann noon [a b]] [ann noon [c a b]]");
    buf_clear(&out);
    static const char *const wrong[] = {"[ann noon []] 0", "['' noon []]", "[ann '' []]",
                                        "[ann noon {}]"};
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(erasure_base_apply(packed("%s", wrong[i]), packed(BODY), &out));
    assert_false(erasure_base_apply(packed("[ann noon []]"), packed("x"), &out));
    assert_true(erasure_base_apply(packed("[ann noon [a b]]"), packed(BODY), &out));
    assert_true(erasure_base_apply(packed("[ann noon [a b]]"), packed(ONLY_B), &out));
    assert_packed(buf_str(&out), NO_BODY NO_BODY);
}

static int apply(struct str entry, const char *options, const char *named, struct buf *out)
{
    const struct erasure e = erasure_with(options);
    return erasure_apply(&e, packed_value("[%s]", named), entry, doc_digest(packed_doc("{}")), out,
                         NULL);
}

/* Returns the rewritten entry, which must have these documents and versions. */
static struct str erase(struct str entry, const char *options, const char *named, const char *docs,
                        const char *versions)
{
    buf_auto struct buf out = BUF_INIT;
    assert_int_equal(apply(entry, options, named, &out), 0);
    assert_packed(buf_str(&out), ERASED, docs, versions);
    return packed(ERASED, docs, versions);
}

static void a_shared_document_goes_with_its_last_user_if_the_erasure_says_so(void **state)
{
    (void)state;
    const char *all = "<" BODY "> <{s 1}>", *both = "[7 <" NO_BODY "> nil] [8 <" NO_BODY "> nil]";
    struct str once =
        erase(packed(ORIGINAL), "shared true", "[8 @" BODY " nil]", all, "[8 <" NO_BODY "> nil]");
    assert_events(once, "7 body " BODY " 8 body " NO_BODY " made_body " NO_BODY " 9 status {s 1}");
    erase(once, "", "[7 @" BODY " nil]", all, both);
    erase(once, "shared true", "[7 @" BODY " nil]", "<{}> <{s 1}>", both);
    erase(once, "deltas true", "[7 @" BODY " nil]", "<{}> <{s 1}>", both);
    erase(packed(ORIGINAL), "", "[7 @" BODY " nil] [8 @" BODY " nil]", "<{}> <{s 1}>", both);
}

static void a_derived_document_keeps_nothing_and_leaves_the_logged_one(void **state)
{
    (void)state;
    const char *all = "<" BODY "> <{s 1}>";
    struct str once =
        erase(packed(ORIGINAL), "fields [a] deltas true", "[7 nil @0] [8 @1 *32] [9 @2 <3>]", all,
              "[7 nil <[@0 {}]>] [8 <[@1 {" MARK "}]> nil] [9 <[@2 {" MARK "}]> nil]");
    assert_events(once, "7 body " BODY " made_status [@0 {}] 8 body [@1 {" MARK
                        "}] made_body [@1 {" MARK "}] 9 status {s 1} made_body [@2 {" MARK "}]");
    erase(once, "", "[9 nil @{s 1}]", "<" BODY "> <{}>",
          "[7 nil <[@0 {}]>] [8 <[@1 {" MARK "}]> nil] [9 <[@2 {" MARK "}]> <" NO_STATUS ">]");
}

static void a_body_that_loses_fields_takes_the_place_of_its_original(void **state)
{
    (void)state;
    const char *in_place = "fields [a] deltas true", *both = "[7 @" BODY " nil] [8 @" BODY " nil]";
    const char *listed = "[7 <" ONLY_B "> nil] [8 <" ONLY_B "> nil]";
    struct str once =
        erase(packed(ORIGINAL), in_place, "[7 @" BODY " nil] [8 @" BODY " nil] [9 nil @{s 1}]",
              "<" ONLY_B "> <{}>", "[7 nil nil] [8 nil nil] [9 nil <" NO_STATUS ">]");
    assert_events(once, "7 body " ONLY_B " made_body " ONLY_B " 8 body " ONLY_B " made_body " ONLY_B
                        " 9 status " NO_STATUS " made_status " NO_STATUS);
    erase(once, "fields [b] deltas true", both, "<" NO_BODY "> <{}>",
          "[7 nil nil] [8 nil nil] [9 nil <" NO_STATUS ">]");
    erase(packed(ORIGINAL), "fields [a] shared true", both, "<{}> <{s 1}>", listed);
    erase(packed(ORIGINAL), in_place, "[7 @0 nil] [8 @" BODY " nil]", "<" ONLY_B "> <{s 1}>",
          "[7 <[@0 {" MARK "}]> nil] [8 nil nil]");

    /* A body that had to be listed while another event needed the original stays listed. */
    once = erase(packed(ORIGINAL), in_place, "[7 @" BODY " nil]", "<" BODY "> <{s 1}>",
                 "[7 <" ONLY_B "> nil]");
    once = erase(once, in_place, "[8 @" BODY " nil]", "<" ONLY_B "> <{s 1}>",
                 "[7 <" ONLY_B "> nil] [8 nil nil]");
    erase(once, "fields [b] deltas true", both, "<" NO_BODY "> <{s 1}>",
          "[7 <" NO_BODY "> nil] [8 nil nil]");
}

static void other_deltas_stay_and_an_unused_document_gives_no_body_its_place(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
#define MIXED(docs)                                                                                \
    "[8 5 7 [" docs                                                                                \
    " [0 1 3 <> 6 pods d q false]] [[u nil 0 [[2 1 pods d p 1 true] [9 1 pods d q 2]]]]]"
    assert_int_equal(apply(packed(MIXED("<{unused 1}> <" BODY ">")), "fields [a] deltas true",
                           "[7 @" BODY " nil]", &out),
                     0);
    assert_packed(buf_str(&out), "[4 @{} <" MIXED("<{}> <" ONLY_B ">") "> [[7 nil nil]] 20]");
}

static void an_expired_body_is_stored_as_its_digest(void **state)
{
    (void)state;
    struct str once =
        erase(packed(ORIGINAL), "expired true", "7", "<" BODY "> <{s 1}>", "[7 [@" BODY "] nil]");
    assert_events(once, "7 body [@" BODY EXPIRED "] made_body [@" BODY EXPIRED "] 8 body " BODY
                        " 9 status {s 1}");
    erase(once, "expired true shared true", "8 9", "<{}> <{s 1}>",
          "[7 [@" BODY "] nil] [8 [@" BODY "] nil] [9 nil nil]");
    assert_true(body_has_expired(packed_doc("[@0 " EXPIRED "]")));
    assert_false(body_has_expired(packed_doc(EXPIRED)));
    assert_false(body_has_expired(NULL));
}

static void nothing_is_written_for_a_missing_version_or_a_damaged_entry(void **state)
{
    (void)state;
    static const char *const options[] = {"", "shared true", "deltas true fields [a]"};
    buf_auto struct buf out = BUF_INIT;
    for (size_t i = 0; i < COUNT_OF(options); i++) {
        assert_int_equal(apply(packed(ORIGINAL), options[i], "[7 @0 @0] [10 @0 nil]", &out),
                         E_CORRUPT);
        assert_int_equal(apply(packed("[99 5 7 [] []]"), options[i], "[7 @0 nil]", &out),
                         E_UNSUPPORTED);
        assert_int_equal(apply(packed("[8 5 7 [<bad>] []]"), options[i], "", &out), E_CORRUPT);
    }
    assert_int_equal(out.len, 0);
    assert_damaged(packed(ERASED, "<{}> <{}>", "[7 <bad> nil]"), "an erased document");
    assert_damaged(packed(ERASED, "<{}> <{}>", "[7 [@0] [<1>]]"), "an erased document");
}

static void the_parts_of_an_erased_entry_are_checked(void **state)
{
    (void)state;
    static const char *const wrong[] = {
        "[5 @0 <> [] 9]", "[4 @0 # # #]",     "[4 @0 <> # #]",
        "[4 @0 <> [] #]", "[4 @0 <> [] 9] 0", "[4 @0 x [] 9]",
        "[4 @0 <> {} 9]", "[4 @0 <> [] x]",   "[4 @0 <[4 @0 <> [] 9]> [] 9]"};
    struct erased_entry e;
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(erased_entry_open(packed("%s", wrong[i]), &e));
    assert_true(erased_entry_open(packed("[4 @0 <x> [[7 nil <>] [8 <> nil]] 9]"), &e));
    assert_int_equal(e.head, 9);
    for (uint64_t revision = 7; revision <= 9; revision++)
        assert_int_equal(erased_entry_lists_body(&e, revision), revision == 8);

    struct digest chain = {{0}};
    struct str beginning = packed("#95 4 @{}");
    assert_ptr_equal(erased_entry_chain(beginning, &chain), &chain);
    assert_true(digest_equal(&chain, doc_digest(packed_doc("{}"))));
    beginning.n--;
    assert_null(erased_entry_chain(beginning, &chain));
}

static void a_splice_keeps_the_encoding_of_the_entry(void **state)
{
    (void)state;
    buf_auto struct buf out = BUF_INIT;
    struct mp plain = packed_value("[a b c]"), erased = packed_value("[4 @0 <[a b c]> [] 9]");
    erased_entry_splice(plain.raw, mp_at(plain, 1).raw, packed("*300"), &out);
    erased_entry_splice(erased.raw, mp_at(notation_value(mp_at(erased, 2).s), 1).raw,
                        packed("*300"), &out);
    assert_packed(buf_str(&out), "[a *300 c] [4 @0 <[a *300 c]> [] 9]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_erasure_is_read_with_all_its_fields),
        cmocka_unit_test(a_path_selects_and_erases_the_same_values),
        cmocka_unit_test(a_body_keeps_its_type_and_never_the_copy_of_kubectl_apply),
        cmocka_unit_test(the_description_of_a_base_has_each_field_once),
        cmocka_unit_test(a_shared_document_goes_with_its_last_user_if_the_erasure_says_so),
        cmocka_unit_test(a_derived_document_keeps_nothing_and_leaves_the_logged_one),
        cmocka_unit_test(a_body_that_loses_fields_takes_the_place_of_its_original),
        cmocka_unit_test(other_deltas_stay_and_an_unused_document_gives_no_body_its_place),
        cmocka_unit_test(an_expired_body_is_stored_as_its_digest),
        cmocka_unit_test(nothing_is_written_for_a_missing_version_or_a_damaged_entry),
        cmocka_unit_test(the_parts_of_an_erased_entry_are_checked),
        cmocka_unit_test(a_splice_keeps_the_encoding_of_the_entry),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
