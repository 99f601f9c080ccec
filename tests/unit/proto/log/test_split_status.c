/* Statuses of pods that share a form in their entry. */
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/log/erased_entry.h"
#include "proto/log/event.h"
#include "proto/log/split_status.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { PODS_MAX = 40 };

struct reports {
    struct doc *status[PODS_MAX];
    unsigned count, seen;
};

static void report_add(struct reports *r, const char *image, unsigned address, unsigned second)
{
    buf_auto struct buf b = BUF_INIT;
    mem_auto char *json = mem_printf("{\"phase\":\"Running\",\"podIP\":\"10.0.0.%u\",\"podIPs\":[{"
                                     "\"ip\":\"10.0.0.%u\"}],\"containerStatuses\":"
                                     "[{\"image\":\"%s\",\"imageID\":\"%0200d\",\"state\":{"
                                     "\"running\":{\"startedAt\":\"2026-01-01T00:00:%02uZ\"}}}]}",
                                     address, address, image, 0, second);
    assert_int_equal(json_parse(json, strlen(json), &b, NULL), 0);
    r->status[r->count++] = doc_from_buf(&b);
}

static void reports_write(const struct reports *r, uint64_t format, struct buf *out)
{
    struct entry_writer w;
    entry_begin(&w);
    w.format = format;
    entry_txn(&w, &(struct txn){.user = STR("system:node:n1")});
    for (unsigned i = 0; i < r->count; i++)
        entry_event(&w, &(struct event){EVENT_STATUS, kind_pod, STR("d"), STR("p"),
                                        .status = r->status[i]});
    entry_finish(&w, 1000, 1, out);
    entry_free(&w);
}

static void reports_free(struct reports *r)
{
    for (unsigned i = 0; i < r->count; i++) doc_unref(r->status[i]);
}

static int compare(void *ctx, const struct entry_head *head, const struct txn *txn,
                   uint64_t revision, const struct event *e)
{
    struct reports *r = ctx;
    const struct doc *wanted = r->status[revision - 1];
    (void)head, (void)txn;
    assert_int_equal(e->status->len, wanted->len);
    assert_memory_equal(e->status->own, wanted->own, wanted->len);
    r->seen++;
    return 0;
}

static bool wants_odd(void *ctx, const struct txn *txn, uint64_t revision, const struct event *e)
{
    (void)ctx, (void)txn, (void)e;
    return revision % 2;
}

static void assert_reads_as(const struct buf *entry, struct reports *r)
{
    r->seen = 0;
    assert_int_equal(entry_read(buf_str(entry), compare, r, NULL), 0);
    assert_int_equal(entry_find(buf_str(entry), wants_odd, compare, r, NULL), 0);
    assert_int_equal(r->seen, r->count + (r->count + 1) / 2);
}

static bool holds(const struct buf *entry, const char *text)
{
    return memmem(entry->data, entry->len, text, strlen(text)) != NULL;
}

static void any_mix_of_statuses_is_read_as_it_was_written(void **state)
{
    (void)state;
    static const char *const images[] = {"a", "b", "c", "d", "e"};
    for (unsigned seed = 1; seed <= 200; seed++) {
        unsigned random = seed;
        struct reports r = {0};
        buf_auto struct buf whole = BUF_INIT, split = BUF_INIT;
        for (unsigned n = 1 + (unsigned)rand_r(&random) % PODS_MAX; n; n--) {
            unsigned x = (unsigned)rand_r(&random);
            report_add(&r, images[x % 5], x / 5 % 20, x / 100 % 3);
        }
        reports_write(&r, feature_level(FEATURE_SPLIT_STATUS) - 1, &whole);
        reports_write(&r, feature_level(FEATURE_SPLIT_STATUS), &split);
        assert_reads_as(&whole, &r);
        assert_reads_as(&split, &r);
        assert_true(split.len <= whole.len);
        reports_free(&r);
    }
}

static void the_form_is_written_once_and_only_in_the_new_format(void **state)
{
    (void)state;
    struct reports r = {0};
    buf_auto struct buf whole = BUF_INIT, split = BUF_INIT;
    for (unsigned i = 0; i < PODS_MAX; i++) report_add(&r, "a", i, 0);
    reports_write(&r, feature_level(FEATURE_SPLIT_STATUS) - 1, &whole);
    reports_write(&r, feature_level(FEATURE_SPLIT_STATUS), &split);
    for (struct mp_iter it = mp_items(mp_at(mp_read_buf(&whole), 3)); mp_iter_next(&it);)
        assert_int_equal(it.value.type, MP_BIN);
    assert_in_range(split.len / PODS_MAX, 40, 70);
    reports_free(&r);
}

static void erase(struct buf *entry, struct reports *r, uint64_t revision)
{
    buf_auto struct buf before = *entry;
    struct doc *was = r->status[revision - 1];
    r->status[revision - 1] = doc_new_erased(doc_digest(was), STR("\x80"));
    doc_unref(was);
    *entry = BUF_INIT;
    const struct erased_version v = {revision, NULL, r->status[revision - 1]};
    assert_int_equal(
        erased_entry_write_shared(buf_str(&before), &(struct digest){{0}}, 9, &v, 1, entry, NULL),
        0);
    assert_reads_as(entry, r);
}

static void an_erasure_takes_own_values_at_once_and_the_form_with_its_last_status(void **state)
{
    (void)state;
    struct reports r = {0};
    buf_auto struct buf entry = BUF_INIT;
    for (unsigned i = 0; i < 4; i++) report_add(&r, i < 2 ? "private" : "public", 100 + i, 0);
    reports_write(&r, feature_level(FEATURE_SPLIT_STATUS), &entry);
    erase(&entry, &r, 1);
    assert_false(holds(&entry, "10.0.0.100"));
    assert_true(holds(&entry, "private"));
    erase(&entry, &r, 2);
    assert_false(holds(&entry, "private"));
    assert_true(holds(&entry, "public"));
    reports_free(&r);
}

static int check_status(void *ctx, const struct entry_head *head, const struct txn *txn,
                        uint64_t revision, const struct event *e)
{
    (void)ctx, (void)head, (void)txn, (void)revision;
    assert_true(!e->status || mp_valid(e->status->own, e->status->len));
    return 0;
}

static void damage_at_any_byte_gives_an_error_or_a_document(void **state)
{
    (void)state;
    static const unsigned char values[] = {0, 1, 2, 3, 0x7f, 0x91, 0x92, 0xc4, 0xdd, 0xff};
    struct reports r = {0};
    buf_auto struct buf entry = BUF_INIT;
    unsigned refused = 0;
    for (unsigned i = 0; i < 2; i++) report_add(&r, "a", i, 0);
    reports_write(&r, feature_level(FEATURE_SPLIT_STATUS), &entry);
    for (size_t at = 0; at < entry.len * sizeof values; at++) {
        mem_auto char *copy = mem_copy(entry.data, entry.len);
        copy[at / sizeof values] = (char)values[at % sizeof values];
        refused += entry_read((struct str){copy, entry.len}, check_status, NULL, NULL) != 0;
        entry_find((struct str){copy, entry.len}, wants_odd, check_status, NULL, NULL);
    }
    assert_true(refused > entry.len);
    reports_free(&r);
}

static void a_small_entry_cannot_ask_for_any_amount_of_memory(void **state)
{
    (void)state;
    enum { VALUE = 1 << 20 };
    buf_auto struct buf form = BUF_INIT, own = BUF_INIT, out = BUF_INIT;
    mem_auto char *value = mem_zalloc(VALUE);
    mp_put_str(&own, (struct str){value, VALUE});
    for (int i = 0; i < 100000; i++) {
        mp_put_bin(&form, "x", 1);
        mp_put_uint(&form, 0);
    }
    assert_false(split_status_join(buf_str(&form), buf_str(&own), SPLIT_STATUS_BYTES_MAX, &out));
    assert_true(out.len <= SPLIT_STATUS_BYTES_MAX);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(any_mix_of_statuses_is_read_as_it_was_written),
        cmocka_unit_test(the_form_is_written_once_and_only_in_the_new_format),
        cmocka_unit_test(an_erasure_takes_own_values_at_once_and_the_form_with_its_last_status),
        cmocka_unit_test(damage_at_any_byte_gives_an_error_or_a_document),
        cmocka_unit_test(a_small_entry_cannot_ask_for_any_amount_of_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
