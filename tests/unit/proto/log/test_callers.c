/* Callers in the log: written once in a while, found from any entry, and safe to read when damaged. */
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/log/event.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct doc *doc_of(const char *json)
{
    buf_auto struct buf b = BUF_INIT;
    assert_int_equal(json_parse(json, strlen(json), &b, NULL), 0);
    return doc_new(b.data, b.len);
}

/* An entry with a change by each client; NULL: by a controller. */
static void write_entry(struct callers_known *known, uint64_t first_revision, struct doc **clients,
                        size_t count, struct buf *out)
{
    struct entry_writer w;
    entry_begin(&w);
    for (size_t i = 0; i < count; i++) {
        entry_txn(&w, &(struct txn){.user = STR("x"), .client = clients[i]});
        entry_event(&w,
                    &(struct event){
                        .type = EVENT_REMOVED, .kind = kind_pod, .ns = STR("d"), .name = STR("p")});
    }
    w.known = known;
    buf_clear(out);
    entry_finish(&w, 1, first_revision, out);
    entry_free(&w);
}

static int print_caller(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    struct buf *out = ctx;
    (void)head, (void)e;
    buf_printf(out, "%llu:%llu", (unsigned long long)revision,
               (unsigned long long)txn->caller.revision);
    if (txn->caller.doc.type == MP_MAP) json_write(txn->caller.doc, out);
    buf_putc(out, ' ');
    return 0;
}

static void assert_callers(const struct buf *entry, const char *expected)
{
    buf_auto struct buf seen = BUF_INIT;
    assert_int_equal(entry_read((struct str){entry->data, entry->len}, print_caller, &seen, NULL),
                     0);
    assert_string_equal(seen.data, expected);
}

static void a_caller_is_written_once_and_then_by_its_distance(void **state)
{
    (void)state;
    struct callers_known known = {0};
    struct doc *a = doc_of("{\"user\":\"a\"}"), *b = doc_of("{\"user\":\"b\"}");
    buf_auto struct buf first = BUF_INIT, next = BUF_INIT;
    write_entry(&known, 10, (struct doc *[]){a, NULL, b, a}, 4, &first);
    assert_callers(&first,
                   "10:10{\"user\":\"a\"} 11:0 12:11{\"user\":\"b\"} 13:10{\"user\":\"a\"} ");
    write_entry(&known, 14, (struct doc *[]){b}, 1, &next);
    assert_callers(&next, "14:11 ");

    struct mp found = entry_caller((struct str){first.data, first.len}, 11);
    assert_true(mp_same(found, doc_root(b)));
    assert_int_equal(entry_caller((struct str){first.data, first.len}, 12).type, MP_END);
    assert_int_equal(entry_caller((struct str){first.data, first.len}, 9).type, MP_END);
    assert_int_equal(entry_caller((struct str){next.data, next.len}, 14).type, MP_END);
    callers_forget(&known);
    doc_unref(a);
    doc_unref(b);
}

static void a_caller_is_written_again_when_it_is_far_away_or_may_be_lost(void **state)
{
    (void)state;
    struct callers_known known = {0};
    struct doc *a = doc_of("{\"user\":\"a\"}");
    buf_auto struct buf entry = BUF_INIT;
    write_entry(&known, 1, &a, 1, &entry);
    write_entry(&known, 1 + CALLER_DISTANCE_MAX, &a, 1, &entry);
    assert_callers(&entry, "65536:1 ");
    write_entry(&known, 2 + CALLER_DISTANCE_MAX, &a, 1, &entry);
    assert_callers(&entry, "65537:65537{\"user\":\"a\"} ");
    write_entry(&known, 3 + CALLER_DISTANCE_MAX, &a, 1, &entry);
    assert_callers(&entry, "65538:65537 ");
    callers_forget(&known);
    write_entry(&known, 4 + CALLER_DISTANCE_MAX, &a, 1, &entry);
    assert_callers(&entry, "65539:65539{\"user\":\"a\"} ");
    callers_forget(&known);
    doc_unref(a);
}

/* The point of all this: the same client again costs a few bytes. */
static void a_known_caller_costs_few_bytes(void **state)
{
    (void)state;
    struct callers_known known = {0};
    struct doc *a = doc_of("{\"user\":\"kubernetes-admin\",\"agent\":\"kubectl/v1.20.2\"}"),
               *none = NULL;
    buf_auto struct buf with = BUF_INIT, without = BUF_INIT;
    write_entry(&known, 1, &a, 1, &with);
    write_entry(&known, 60000, &a, 1, &with);
    write_entry(&known, 60000, &none, 1, &without);
    assert_in_range(with.len - without.len, 1, 6);
    callers_forget(&known);
    doc_unref(a);
}

/* By its size the leader decides when an entry is full: the masters refuse one that is too large. */
static void callers_count_for_the_size_of_an_entry(void **state)
{
    (void)state;
    enum { CLIENTS = 100, SLACK = 64 };
    struct entry_writer w;
    buf_auto struct buf entry = BUF_INIT;
    entry_begin(&w);
    for (int i = 0; i < CLIENTS; i++) {
        char json[64];
        snprintf(json, sizeof json, "{\"user\":\"someone\",\"address\":\"10.0.0.%d\"}", i);
        struct doc *client = doc_of(json);
        entry_txn(&w, &(struct txn){.user = STR("x"), .client = client});
        entry_event(&w,
                    &(struct event){
                        .type = EVENT_REMOVED, .kind = kind_pod, .ns = STR("d"), .name = STR("p")});
        doc_unref(client);
    }
    size_t size = entry_size(&w);
    entry_finish(&w, 1, 1, &entry);
    assert_true(entry.len <= size + SLACK);
    entry_free(&w);
}

static void many_callers_are_remembered_up_to_a_limit(void **state)
{
    (void)state;
    struct callers_known known = {0};
    buf_auto struct buf entry = BUF_INIT;
    for (uint64_t i = 1; i <= 20000; i++) {
        char json[64];
        snprintf(json, sizeof json, "{\"agent\":\"%d\"}", (int)i);
        struct doc *one = doc_of(json);
        write_entry(&known, i, &one, 1, &entry);
        doc_unref(one);
    }
    assert_in_range(known.by_digest.count, 1, 16384);
    callers_forget(&known);
}

static void damaged_callers_are_refused(void **state)
{
    (void)state;
    static const char *const cases[] = {
        "[1,5,3,[],[[\"w\",null,0,[]]],[{}],[1]]",  /* no such caller */
        "[1,5,3,[],[[\"w\",null,0,[]]],[3],[0]]",   /* before the first revision */
        "[1,5,3,[],[[\"w\",null,0,[]]],[0],[0]]",   /* itself */
        "[1,5,3,[],[[\"w\",null,0,[]]],[{}],[]]",   /* a transaction without a number */
        "[1,5,3,[],[[\"w\",null,0,[]]],[{}],[{}]]", /* not a number */
        "[1,5,3,[],[[\"w\",null,0,[]]],{},[0]]",    /* not a list */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf b = BUF_INIT, seen = BUF_INIT;
        assert_int_equal(json_parse(cases[i], strlen(cases[i]), &b, NULL), 0);
        assert_int_equal(entry_read((struct str){b.data, b.len}, print_caller, &seen, NULL),
                         E_CORRUPT);
    }
}

static void any_flipped_bit_is_read_safely(void **state)
{
    (void)state;
    struct callers_known known = {0};
    struct doc *a = doc_of("{\"user\":\"a\",\"groups\":[\"g\"]}");
    buf_auto struct buf entry = BUF_INIT;
    write_entry(&known, 100, (struct doc *[]){a, NULL, a}, 3, &entry);
    for (size_t bit = 0; bit < entry.len * 8; bit++) {
        buf_auto struct buf seen = BUF_INIT;
        mem_auto char *bad = mem_copy(entry.data, entry.len); /* AddressSanitizer knows its end */
        bad[bit / 8] = (char)(bad[bit / 8] ^ 1 << bit % 8);
        entry_read((struct str){bad, entry.len}, print_caller, &seen, NULL);
        entry_caller((struct str){bad, entry.len}, 100);
    }
    callers_forget(&known);
    doc_unref(a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_caller_is_written_once_and_then_by_its_distance),
        cmocka_unit_test(a_caller_is_written_again_when_it_is_far_away_or_may_be_lost),
        cmocka_unit_test(a_known_caller_costs_few_bytes),
        cmocka_unit_test(callers_count_for_the_size_of_an_entry),
        cmocka_unit_test(many_callers_are_remembered_up_to_a_limit),
        cmocka_unit_test(damaged_callers_are_refused),
        cmocka_unit_test(any_flipped_bit_is_read_safely),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
