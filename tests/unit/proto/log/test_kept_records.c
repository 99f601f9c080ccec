/* The records of a base keyframe: the drop, kept changes, and the bases of packed changes. */
#include "proto/log/kept_deltas.h"
#include "proto/log/listed_doc.h"
#include "proto/log/past_drop.h"
#include "proto/log/seen_events.h"

enum { WEEK_MS = 7 * 24 * 3600 * 1000, REMEMBERED_BYTES = 128 << 20, KEYS = 1 << 18 };

#define deltas_auto __attribute__((cleanup(kept_deltas_free)))

static void a_drop_is_written_as_it_was_read(void **state)
{
    (void)state;
    static const char *const extras[] = {"keptBytes 3 kept [{what people since 4}] decided 9", ""};
    struct past_drop d;
    for (size_t i = 0; i < COUNT_OF(extras); i++) {
        buf_auto struct buf out = BUF_INIT;
        struct mp drop = packed_value("{policy 30d revision 7 time 5 state @0 %s}", extras[i]);
        assert_true(past_drop_read(drop, &d));
        past_drop_write(&d, &out);
        assert_true(notation_matches(buf_str(&out), drop.raw));
    }
    assert_false(past_drop_read(packed_value("{policy 30d revision 0 time 5 state @0}"), &d));
    assert_false(past_drop_read(packed_value("{policy 30d revision 7 time x state @0}"), &d));
}

static void records_are_told_apart_and_checked(void **state)
{
    (void)state;
    static const char *const wrong[] = {"[c 7 5 <0> nil nil]", "[k 0 5 <0> nil nil]",
                                        "[k -1 5 <0> nil nil]", "[k 7 5 <> nil nil]",
                                        "[k 7 5 <0> nil]"};
    struct kept_change c;
    for (const char *tag = "nckxo"; *tag; tag++)
        assert_int_equal(base_record_is_tag(packed_value("%c", *tag)), *tag != 'o');
    for (size_t i = 0; i < COUNT_OF(wrong); i++)
        assert_false(kept_change_open(packed("%s", wrong[i]), &c));
}

/* The change points into `record`. */
static struct kept_change change_to(const struct event *e, struct buf *record)
{
    buf_auto struct buf entry = BUF_INIT;
    struct object *o = object_new(ident_new(e->kind, istr_get(e->ns), e->name), doc_ref(e->body),
                                  doc_ref(e->status));
    o->revision = 7;
    kept_entry_write(7, 5, &(struct txn){.user = STR("u")}, e, &entry);
    struct kept_change c = {.revision = 7, .time_ms = 5, .entry = buf_str(&entry)};
    kept_change_write(&c, NULL, o, record);
    object_unref(o);
    assert_true(kept_change_open(buf_str(record), &c));
    return c;
}

static void the_documents_of_a_kept_event_come_from_its_object(void **state)
{
    (void)state;
    buf_auto struct buf record = BUF_INIT, seen = BUF_INIT;
    const struct event e = {EVENT_CREATED,
                            kind_job,
                            STR("d"),
                            STR("q"),
                            .body = packed_doc("[@0 {a 1}]"),
                            .status = packed_doc("{s 1}")};
    struct kept_change c = change_to(&e, &record);
    assert_int_equal(c.time_ms, 5);
    assert_packed(c.entry, "[6 5 7 [<{}>] [[u nil 0 [[1 1 jobs.batch d q 0 0 nil nil]]]]]");
    assert_int_equal(kept_change_find(&c, is_named_p, see_event, &seen, NULL), 0);
    assert_int_equal(kept_change_find(&c, NULL, see_event, &seen, NULL), 0);
    c.entry = packed("[6 5 8 [] [[u nil 0 [[6 1 jobs.batch d p]]]]]");
    assert_int_equal(kept_change_find(&c, is_named_p, see_event, &seen, NULL), 0);
    record.data[record.len - 1]++; /* The status no longer has the digest that the object names. */
    assert_int_not_equal(kept_change_find(&c, NULL, see_event, &seen, NULL), 0);
    assert_packed(buf_str(&seen), "7 body [@0 {a 1}] status {s 1} 8");
}

static void an_event_without_an_object_keeps_its_own_body(void **state)
{
    (void)state;
    buf_auto struct buf entry = BUF_INIT, seen = BUF_INIT;
    struct event e = {EVENT_ERASED, kind_job, STR("d"), STR("p"), .body = packed_doc("{by ann}")};
    for (int i = 0; i < 2; i++, e.type = EVENT_DELETING, e.body = NULL) {
        buf_clear(&entry);
        kept_entry_write(7, 5, &(struct txn){.user = STR("u")}, &e, &entry);
        const struct kept_change c = {.entry = buf_str(&entry), .after.type = MP_NIL};
        assert_int_equal(kept_change_find(&c, NULL, see_event, &seen, NULL), 0);
    }
    assert_packed(buf_str(&seen), "7 body {by ann} 7");
}

static void a_version_refers_to_its_closest_relative(void **state)
{
    (void)state;
    static const struct {
        const char *ns, *name, *metadata;
        int spec;
        unsigned base;
    } steps[] = {
        {"d", "a", "ownerReferences [x] labels {l 1}", 1, 0},
        {"d", "b", "labels {l 1}", 2, 0},
        {"d", "c", "labels {l 2}", 3, 1},
        {"d", "d", "labels {l 3}", 4, 2},
        {"e", "a", "labels {l 1}", 1, 3},
        {"d", "e", "ownerReferences [x] labels {l 3}", 4, 0},
        {"d", "f", "labels {l 1}", 4, 1},
        {"d", "g", "labels {l 4}", 3, 2},
        {"d", "d", "labels {l 1}", 3, 3},
    };
    for (int is_erased = 0; is_erased < 2; is_erased++) {
        deltas_auto struct kept_deltas d = {0};
        for (size_t i = 0; i < COUNT_OF(steps); i++) {
            buf_auto struct buf record = BUF_INIT, out = BUF_INIT;
            struct kept_saving savings[KEPT_PARTS] = {{0}};
            struct doc *body =
                packed_doc("%s {metadata {%s} spec %d p *600}", is_erased ? "#92 @0" : "",
                           steps[i].metadata, steps[i].spec);
            const struct event e = {EVENT_UPDATED, kind_job, str_of(steps[i].ns),
                                    str_of(steps[i].name), .body = body};
            const struct kept_change c = change_to(&e, &record);
            kept_deltas_pack(&d, &c, savings, &out);
            assert_int_equal(savings[2].change, steps[i].base);
            if (i)
                assert_int_equal(savings[2].bytes,
                                 c.after.raw.n - mp_at(mp_at(mp_read_buf(&out), 5), 3).s.n);
        }
    }
}

/* A version that is no object has no relatives, so it is forgotten only for its age or for space. */
static void assert_forgets(struct kept_deltas *d, int time_ms, const char *before,
                           const char *distances)
{
    buf_auto struct buf out = BUF_INIT;
    struct kept_change c;
    assert_true(kept_change_open(packed("[k 7 %d <0> %s nil]", time_ms, before), &c));
    kept_deltas_pack(d, &c, NULL, &out);
    assert_packed(mp_at(mp_read_buf(&out), 6).raw, "[%s]", distances);
}

static void a_part_is_forgotten_after_a_week_or_for_space(void **state)
{
    (void)state;
    struct kept_deltas d = {0};
    assert_forgets(&d, 5, "odd", "");
    assert_forgets(&d, 5 + WEEK_MS, "odd", "6");
    assert_forgets(&d, 6 + WEEK_MS, "nil", "6 8");
    d.bytes = REMEMBERED_BYTES;
    assert_forgets(&d, 6 + WEEK_MS, "nil", "6");
    d.bytes++;
    assert_forgets(&d, 6 + WEEK_MS, "nil", "6 11");
    kept_deltas_free(&d);
    assert_int_equal(d.changes, 0);
}

static void a_part_is_a_delta_only_if_that_saves_an_eighth(void **state)
{
    (void)state;
    for (size_t common = 23; common <= 24; common++) {
        buf_auto struct buf out = BUF_INIT;
        deltas_auto struct kept_deltas d = {0};
        struct kept_saving savings[KEPT_PARTS];
        char entry[160] = "";
        const struct kept_change c = {
            .entry = {entry, sizeof entry}, .before.type = MP_NIL, .after.type = MP_NIL};
        kept_deltas_pack(&d, &c, NULL, &out);
        memset(entry + common, 'x', sizeof entry - common);
        kept_deltas_pack(&d, &c, savings, &out);
        assert_int_equal(savings[0].bytes, common == 24 ? sizeof entry / 8 : 0);
    }
}

/* Packing enough objects to reach the limit would take seconds, so the test adds the keys and their parts' numbers. */
static void the_keys_of_forgotten_parts_are_removed_at_the_limit(void **state)
{
    (void)state;
    deltas_auto struct kept_deltas d = {0};
    assert_forgets(&d, 5, "nil", "");
    size_t needed = d.latest.count;
    for (uint64_t key = 1; d.latest.count <= KEYS; key++) {
        if (d.latest.count == KEYS) {
            assert_forgets(&d, 5, "nil", "6");
            assert_int_equal(d.latest.count, KEYS);
        }
        uint64_t *latest = mem_copy((uint64_t[]){key, 0}, 2 * sizeof key);
        map_put(&d.latest, latest, sizeof key, latest);
    }
    assert_forgets(&d, 5, "nil", "6");
    assert_int_equal(d.latest.count, needed);
    assert_forgets(&d, 5, "nil", "6");
}

static int unpack(struct kept_deltas *d, struct str record)
{
    buf_auto struct buf scratch = BUF_INIT;
    buf_puts(&scratch, "earlier");
    int rc = kept_deltas_unpack(d, &record, &scratch, NULL);
    if (!rc) assert_packed(record, "[k 7 5 <1 2> nil 2]");
    return rc;
}

static void each_damaged_field_of_a_packed_change_is_refused(void **state)
{
    (void)state;
    uint32_t sum = listed_delta_checksum(packed("2"));
    const struct str records[] = {
        packed("[k 7 5 <1 2> nil 2]"),
        packed("[x 7 5 <1 2> nil [2 1 %u <1 1>] [3 1]]", sum),
        packed("[x 7 5 <1 2> nil [1 1 %u <1 1>] []]", sum),
        packed("[x 7 5 <1 2> nil [2 0 %u <1 1>] []]", sum),
        packed("[x 7 5 <1 2> nil [2 -99 %u <1 1>] []]", sum),
        packed("[x 7 5 <1 2> nil [2 9999999999999 %u <1 1>] []]", sum),
        packed("[x 7 5 <1 2> nil [2 1 %u <0 1>] []]", sum),
        packed("[x 7 5 <1 2> nil [2 1 %u <1 1 nil>] []]", sum),
        packed("[x 7 5 <1 2> nil <2 2> []]"),
        packed("[x 7 5 <1 2> nil <2> [2]]"),
        packed("[x 7 5 <1 2> nil <2> nil]"),
        packed("[x 0 5 <1 2> nil <2> []]"),
    };
    for (size_t i = 0; i < COUNT_OF(records); i++) {
        deltas_auto struct kept_deltas d = {0};
        assert_int_equal(unpack(&d, records[i]), i < 2 ? 0 : E_CORRUPT);
        if (i < 2) assert_int_equal(d.bytes, 0);
    }
    deltas_auto struct kept_deltas d = {.bytes = REMEMBERED_BYTES};
    assert_int_equal(unpack(&d, records[1]), 0);
    assert_int_equal(unpack(&d, packed("[x 7 5 <1 2> nil <2> [3]]")), E_CORRUPT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drop_is_written_as_it_was_read),
        cmocka_unit_test(records_are_told_apart_and_checked),
        cmocka_unit_test(the_documents_of_a_kept_event_come_from_its_object),
        cmocka_unit_test(an_event_without_an_object_keeps_its_own_body),
        cmocka_unit_test(a_version_refers_to_its_closest_relative),
        cmocka_unit_test(a_part_is_forgotten_after_a_week_or_for_space),
        cmocka_unit_test(a_part_is_a_delta_only_if_that_saves_an_eighth),
        cmocka_unit_test(the_keys_of_forgotten_parts_are_removed_at_the_limit),
        cmocka_unit_test(each_damaged_field_of_a_packed_change_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, notation_free);
}
