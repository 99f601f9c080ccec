/* Documents: sharing by reference, and interning of equal ones. */
#include "proto/object/doc.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>

#include <cmocka.h>

static struct doc *doc_number(int64_t n)
{
    buf_auto struct buf b = BUF_INIT;
    mp_put_map(&b, 1);
    mp_put_z(&b, "n");
    mp_put_int(&b, n);
    return doc_from_buf(&b);
}

static void equal_bytes_are_equal_documents(void **state)
{
    (void)state;
    struct doc *a = doc_number(1), *b = doc_number(1), *c = doc_number(2);
    assert_true(doc_equal(a, b));
    assert_true(digest_equal(doc_digest(a), doc_digest(b)));
    assert_false(doc_equal(a, c));
    assert_true(doc_equal(NULL, NULL));
    assert_false(doc_equal(a, NULL));
    assert_int_equal(mp_i64(doc_path(a, "n"), 0), 1);
    assert_int_equal(doc_root(NULL).type, MP_END);
    doc_unref(a);
    doc_unref(b);
    doc_unref(c);
    struct doc *empty = doc_empty();
    assert_int_equal(doc_root(empty).type, MP_MAP);
    doc_unref(empty);
}

static void interning_makes_one_of_many(void **state)
{
    (void)state;
    struct docs table = {0};
    struct doc *first = docs_intern(&table, doc_number(1));
    for (int i = 0; i < 100; i++) {
        struct doc *again = docs_intern(&table, doc_number(1));
        assert_ptr_equal(again, first);
        doc_unref(again);
    }
    assert_ptr_not_equal(docs_intern(&table, doc_ref(first)), NULL);
    doc_unref(first);
    assert_null(docs_intern(&table, NULL));
    doc_unref(first);
    docs_free(&table);
}

static void sweeping_drops_only_unreferenced_documents(void **state)
{
    (void)state;
    struct docs table = {0};
    struct doc *held = docs_intern(&table, doc_number(-1));
    for (int i = 0; i < 1000; i++) doc_unref(docs_intern(&table, doc_number(i)));
    assert_int_equal(table.by_bytes.count, 1001);
    for (int i = 0; i < 100 && table.by_bytes.count > 1; i++) docs_sweep(&table, 100);
    assert_int_equal(table.by_bytes.count, 1);
    struct doc *same = docs_intern(&table, doc_number(-1));
    assert_ptr_equal(same, held);
    doc_unref(same);
    doc_unref(held);
    docs_free(&table);
}

static void documents_are_found_by_their_keys(void **state)
{
    (void)state;
    struct doc_index all = {0};
    struct doc *first = doc_index_add(&all, doc_number(1));
    assert_ptr_equal(doc_index_add(&all, doc_number(1)), first);
    struct digest key = *doc_key(first);
    struct doc *sign = doc_new_placeholder(&key);
    assert_ptr_equal(doc_index_find(&all, doc_key(sign)), first);
    struct doc *erased = doc_index_add(&all, doc_new_erased(&key, STR("\x80")));
    assert_ptr_not_equal(erased, first);
    assert_true(digest_equal(doc_digest(erased), &key));
    assert_ptr_equal(doc_index_find(&all, doc_key(erased)), erased);
    doc_unref(sign);
    doc_index_free(&all);
}

static void only_shared_documents_are_interned(void **state)
{
    (void)state;
    struct doc_index all = {0};
    struct docs table = {0};
    struct doc *shared = doc_index_add(&all, doc_number(1)),
               *single = doc_index_add(&all, doc_number(2));
    doc_ref(doc_ref(shared));
    doc_ref(single);
    doc_index_share(&all, &table);
    doc_index_free(&all);
    assert_int_equal(table.by_bytes.count, 1);
    assert_ptr_equal(docs_intern(&table, doc_number(1)), shared);
    for (int i = 0; i < 3; i++) doc_unref(shared);
    doc_unref(single);
    docs_free(&table);
}

static void a_document_outlives_its_table(void **state)
{
    (void)state;
    struct docs table = {0};
    struct doc *d = docs_intern(&table, doc_number(5));
    docs_free(&table);
    assert_int_equal(mp_i64(doc_path(d, "n"), 0), 5);
    doc_unref(d);
}

static int views_freed;
static void view_free(struct doc_view *view)
{
    (void)view;
    views_freed++;
}

static void freeing_a_document_frees_its_view(void **state)
{
    (void)state;
    struct doc *d = doc_number(1);
    d->view = (struct doc_view *)&views_freed;
    d->view_free = view_free;
    doc_unref(doc_ref(d));
    assert_int_equal(views_freed, 0);
    doc_unref(d);
    assert_int_equal(views_freed, 1);
}

static void *ref_and_unref(void *d)
{
    for (int i = 0; i < 20000; i++) doc_unref(doc_ref(d));
    return NULL;
}

static void *ask_digest(void *d)
{
    return (void *)doc_digest(d);
}

static void any_thread_may_ask_for_a_digest_first(void **state)
{
    (void)state;
    enum { THREADS = 4 };
    for (int i = 0; i < 200; i++) {
        pthread_t threads[THREADS];
        struct doc *d = doc_number(i);
        struct digest expected = digest_of(d->own, d->len);
        for (int t = 0; t < THREADS; t++) pthread_create(&threads[t], NULL, ask_digest, d);
        for (int t = 0; t < THREADS; t++) {
            void *got;
            pthread_join(threads[t], &got);
            assert_memory_equal(got, &expected, sizeof expected);
        }
        doc_unref(d);
    }
}

static void threads_may_hold_the_same_document(void **state)
{
    (void)state;
    struct doc *d = doc_number(1);
    pthread_t threads[4];
    for (int i = 0; i < 4; i++) pthread_create(&threads[i], NULL, ref_and_unref, d);
    for (int i = 0; i < 4; i++) pthread_join(threads[i], NULL);
    assert_int_equal(atomic_load(&d->refs), 1);
    doc_unref(d);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(equal_bytes_are_equal_documents),
        cmocka_unit_test(interning_makes_one_of_many),
        cmocka_unit_test(sweeping_drops_only_unreferenced_documents),
        cmocka_unit_test(documents_are_found_by_their_keys),
        cmocka_unit_test(only_shared_documents_are_interned),
        cmocka_unit_test(a_document_outlives_its_table),
        cmocka_unit_test(freeing_a_document_frees_its_view),
        cmocka_unit_test(any_thread_may_ask_for_a_digest_first),
        cmocka_unit_test(threads_may_hold_the_same_document),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
