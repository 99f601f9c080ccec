/* The reader of compressed keyframes follows LMDB's tree, and never leaves a page that is damaged. */
#include "store/page_image.h"
#include "store/sweep.h"

static void compress_image(struct scratch *t)
{
    struct block_writer *w;
    const struct block_writer_options options = {
        .path = path_of(t, "image"),
        .level = 1,
        .summary = {.end_key = sizeof image, .uncompressed_bytes = sizeof image},
        .free_bytes = UINT64_MAX};
    unlink(options.path);
    assert_ok(t, block_writer_open(&options, &w, &t->err));
    for (uint64_t i = 0; i < IMAGE_PAGES; i++)
        assert_ok(t, block_writer_add(w, (struct block_label){.key = i * IMAGE_PAGE},
                                      (struct str){(char *)image[i], IMAGE_PAGE}, &t->err));
    assert_ok(t, block_writer_finish(w, &t->err));
    block_writer_free(w);
}

static int read_values(struct scratch *t)
{
    const char *const bytes = (char *)image;
    const struct str values[] = {{bytes + LEFT * IMAGE_PAGE + LEAF_0 + AT_DATA, 24},
                                 {bytes + LEFT * IMAGE_PAGE + LEAF_1 + AT_DATA, 7},
                                 {bytes + RIGHT * IMAGE_PAGE + LEAF_0 + AT_DATA, 24},
                                 {bytes + LONG_VALUE * IMAGE_PAGE + PAGE_HEAD, LONG_BYTES}};
    struct block_file *f;
    struct keyframe_image *m = NULL;
    struct str value;
    int rc = block_file_open(path_of(t, "image"), "image", &f, &t->err);
    if (!rc) rc = keyframe_image_open(f, "image", &m, &t->err);
    for (size_t i = 0; !rc && i < COUNT_OF(values); i++)
        if (!(rc = keyframe_image_get(m, i, &value, &t->err)))
            assert_true(str_eq(value, values[i]));
    keyframe_image_close(m);
    block_file_close(f);
    return rc;
}

static void each_fault_is_reported_with_its_page(void **state)
{
    struct scratch *t = *state;
    static const struct image_change changes[] = {
        {LEFT, LEAF_1 + AT_DATA, 4, 12345, NULL},
        {0, AT_META(free.pad), 4, 0, "page 0 is"},
        {1, AT_META(txn), 8, 2, "page 0 is"},
        {1, AT_META(main.depth), 2, DEPTH_MAX + 1, "page 0 is"},
        {1, AT_META(main.depth), 2, DEPTH_MAX, "page 24 is"},
        {1, AT_META(main.depth), 2, 1, "page 2 is"},
        {1, AT_META(main.root), 8, IMAGE_PAGES, "page 12 is"},
        {ROOT, BRANCH_1 + AT_KEY_SIZE, 2, 0, "page 2 is"},
        {ROOT, BRANCH_0 + AT_KEY_SIZE, 2, 8, "page 2 is"},
        {ROOT, AT_LOWER, 2, AT_NODES, "page 2 is"},
        {ROOT, AT_LOWER, 2, AT_NODES + 2, "page 3 is"},
        {LEFT, AT_LOWER, 2, 2 * IMAGE_PAGE, "page 3 is"},
        {LEFT, AT_NODES, 2, IMAGE_PAGE - 2, "page 3 is"},
        {LEFT, LEAF_0 + AT_KEY_SIZE, 2, 0, "page 3 is"},
        {LEFT, LEAF_0 + AT_KEY_SIZE, 2, 4, "page 3 is"},
        {LEFT, LEAF_0, 4, 25, "page 3 is"},
        {RIGHT, LEAF_1 + AT_KEY, 8, 4, "page 4 is"},
        {RIGHT, LEAF_1 + AT_DATA, 8, 1, "page 1 is"},
        {RIGHT, LEAF_1, 4, LONG_BYTES + 1, "page 10 is"},
    };
    for (size_t i = 0; i < COUNT_OF(changes); i++) {
        image_make(changes[i]);
        compress_image(t);
        image_expect(t, &changes[i], read_values(t));
    }
}

static void a_failed_read_is_no_damage(void **state)
{
    struct scratch *t = *state;
    image_make((struct image_change){0});
    compress_image(t);
    sweep(t, .run = read_values);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(each_fault_is_reported_with_its_page),
        small_story(a_failed_read_is_no_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
