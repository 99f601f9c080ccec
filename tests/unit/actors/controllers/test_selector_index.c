/* Finding selectors by the labels of an object. */
#include "actors/fixture.h"

#include "actors/controllers/common/selector_index.h"

struct finder {
    struct selector_index_entry entry;
    struct selector *selector;
    unsigned found;
};

static void found(void *ctx, struct selector_index_entry *entry)
{
    (void)ctx;
    container_of(entry, struct finder, entry)->found++;
}

static void selectors_are_found_by_the_labels_they_require(void **state)
{
    static const char *const texts[] = {"app=web", "app in (web)",   "app in (a,b)",
                                        "x!=y",    "app=db",         "app=web",
                                        "app",     "app in (a,web)", "zone"};
    enum { COUNT = sizeof texts / sizeof *texts };
    static const unsigned expected[COUNT] = {1, 1, 0, 1, 0, 0, 1, 1, 0};
    (void)state;
    struct selector_index index = {0};
    struct finder f[COUNT] = {0};
    istr here = istr_of("here"), there = istr_of("there");
    for (unsigned i = 0; i < COUNT; i++) {
        assert_int_equal(selector_parse(str_of(texts[i]), &f[i].selector, NULL), 0);
        selector_index_put(&index, i == 5 ? there : here, f[i].selector, &f[i].entry);
    }
    struct doc *labels = fixture_doc("{'app':'web','tier':'front'}");
    selector_index_each(&index, here, doc_root(labels), found, NULL);
    for (unsigned i = 0; i < COUNT; i++) assert_int_equal(f[i].found, expected[i]);
    selector_index_put(&index, here, f[4].selector, &f[0].entry); /* its selector has changed */
    selector_index_remove(&index, &f[1].entry);
    selector_index_each(&index, here, doc_root(labels), found, NULL);
    assert_int_equal(f[0].found, 1);
    assert_int_equal(f[1].found, 1);
    assert_int_equal(f[7].found, 2);
    for (unsigned i = 0; i < COUNT; i++) {
        selector_index_remove(&index, &f[i].entry);
        selector_free(f[i].selector);
    }
    assert_int_equal(index.groups.count, 0);
    doc_unref(labels);
}

static void a_label_that_all_selectors_share_does_not_find_them_all(void **state)
{
    enum { COUNT = 200 };
    (void)state;
    struct selector_index index = {0};
    struct finder f[COUNT] = {0};
    for (unsigned i = 0; i < COUNT; i++) {
        mem_auto char *text = mem_printf("component=server,instance=i%u", i);
        assert_int_equal(selector_parse(str_of(text), &f[i].selector, NULL), 0);
        selector_index_put(&index, istr_of("here"), f[i].selector, &f[i].entry);
    }
    struct doc *labels = fixture_doc("{'component':'server','instance':'i150'}");
    selector_index_each(&index, istr_of("here"), doc_root(labels), found, NULL);
    for (unsigned i = 0; i < COUNT; i++) {
        assert_int_equal(f[i].found, i == 0 || i == 150);
        selector_index_remove(&index, &f[i].entry);
        selector_free(f[i].selector);
    }
    assert_int_equal(index.groups.count, 0);
    doc_unref(labels);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(selectors_are_found_by_the_labels_they_require),
        cmocka_unit_test(a_label_that_all_selectors_share_does_not_find_them_all),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
