/* The check of LMDB's pages names each single fault. */
#include "store/page_image.h"
#include "store/sweep.h"

static const struct image_change in_metas[] = {
    {0},
    {0, 0, 8, 1, "page 0: the meta page is damaged"},
    {1, AT_FLAGS, 2, PAGE_LEAF, "page 1: the meta page is damaged"},
    {1, AT_META(magic), 4, 0, "page 1: the meta page is damaged"},
    {0, AT_META(version), 4, 2, "page 0: the meta page is damaged"},
    {0, AT_META(free.pad), 4, 256, "page 0: the meta page is damaged"},
    {0, AT_META(free.pad), 4, 768, "page 0: the meta page is damaged"},
    {0, AT_META(free.pad), 4, 131072, "page 0: the meta page is damaged"},
    {0, AT_META(free.pad), 4, 65536, "page 1: lies beyond the end"},
    {1, AT_META(free.pad), 4, 1024, "page 1: the meta page is damaged"},
    {0, AT_META(txn), 8, 0, "page 1: the two meta pages are inconsistent"},
    {0, AT_META(txn), 8, 3, "page 1: the two meta pages are inconsistent"},
    {1, AT_META(txn), 8, 0, "page 0: the two meta pages are inconsistent"},
    {1, AT_META(main.flags), 2, 0, "a tree header is damaged"},
    {1, AT_META(free.depth), 2, DEPTH_MAX, "a tree header is damaged"},
    {1, AT_META(last_page), 8, 0, "shorter than its pages"},
    {1, AT_META(last_page), 8, IMAGE_PAGES, "shorter than its pages"},
};

/* An append would use these pages. */
static const struct image_change at_end[] = {
    {RIGHT, AT_FLAGS, 2, PAGE_LEAF | PAGE_DIRTY, NULL},
    {1, AT_META(last_page), 8, 1, "page 2: does not exist"},
    {1, AT_META(main.root), 8, 1, "page 1: does not exist"},
    {1, AT_META(main.root), 8, IMAGE_PAGES, "page 12: does not exist"},
    {1, AT_META(main.depth), 2, 0, "page 2: is at the wrong depth"},
    {1, AT_META(main.depth), 2, 1, "page 2: is at the wrong depth"},
    {1, AT_META(free.depth), 2, 3, "page 5: is at the wrong depth"},
    {1, AT_META(free.entries), 8, 3, "page 5: the tree's page or entry count"},
    {ROOT, BRANCH_1, 4, ROOT, "page 2: is used twice"},
    {ROOT, BRANCH_1 + AT_NODE_FLAGS, 2, 1, "page 4294967300: does not exist"},
    {ROOT, AT_LOWER, 2, AT_NODES + 2, "page 2: is empty"},
    {ROOT, BRANCH_0 + AT_KEY_SIZE, 2, 4, "a node is damaged"},
    {ROOT, BRANCH_1 + AT_KEY_SIZE, 2, 0, "a node is damaged"},
    {ROOT, BRANCH_1 + AT_KEY, 8, 3, "page 4: its records are out of order"},
    {RIGHT, 0, 8, LEFT, "has the number of another page"},
    {RIGHT, AT_FLAGS, 2, PAGE_OVERFLOW, "is neither branch nor leaf"},
    {RIGHT, AT_LOWER, 2, AT_NODES, "page 4: is empty"},
    {RIGHT, AT_LOWER, 2, AT_NODES - 2, "its bounds are damaged"},
    {RIGHT, AT_LOWER, 2, AT_NODES + 5, "its bounds are damaged"},
    {RIGHT, AT_UPPER, 2, AT_NODES + 2, "its bounds are damaged"},
    {RIGHT, AT_UPPER, 2, AT_NODES + 4, "its nodes overlap"},
    {RIGHT, AT_UPPER, 2, IMAGE_PAGE + 2, "its bounds are damaged"},
    {RIGHT, AT_UPPER, 2, IMAGE_PAGE, "a node lies outside"},
    {RIGHT, AT_NODES, 2, LEAF_0 + 1, "a node lies outside"},
    {RIGHT, AT_NODES, 2, IMAGE_PAGE - 6, "a node lies outside"},
    {RIGHT, LEAF_0 + AT_NODE_FLAGS, 2, 2, "a node is damaged"},
    {RIGHT, LEAF_0 + AT_KEY_SIZE, 2, 0, "a node is damaged"},
    {RIGHT, LEAF_0, 4, 25, "a node reaches beyond"},
    {RIGHT, LEAF_1 + AT_KEY, 8, 2, "its records are out of order"},
    {RIGHT, LEAF_1 + AT_KEY, 8, UINT64_MAX, "a record's number is damaged"},
    {FREED, LEAF_0, 4, 7, "a list of pages is damaged"},
    {FREED, LEAF_0 + AT_DATA, 8, 3, "a list of pages is damaged"},
    {FREED, LEAF_0 + AT_DATA + 16, 8, FREE_B, "a list of pages is out of order"},
    {FREED, LEAF_0 + AT_DATA + 16, 8, RIGHT, "page 4: is used twice"},
    {LONG_LIST, PAGE_HEAD + 8, 8, FREE_A, "page 7: is used twice"},
    {LONG_LIST, 0, 8, 0, "page 6: is not the first page"},
};

static const struct image_change elsewhere[] = {
    {1, AT_META(main.entries), 8, 5, "count does not match"},
    {1, AT_META(main.leaves), 8, 5, "count does not match"},
    {1, AT_META(main.branches), 8, 5, "count does not match"},
    {1, AT_META(main.overflows), 8, 5, "count does not match"},
    {ROOT, BRANCH_1 + AT_KEY, 8, 1, "its keys are out of order"},
    {LEFT, 0, 8, 0, "page 3: has the number of another page"},
    {RIGHT, LEAF_1, 4, LONG_BYTES + 1, "page 10: does not exist"},
    {RIGHT, LEAF_1 + AT_DATA, 8, 13, "page 13: does not exist"},
    {LONG_VALUE, AT_FLAGS, 2, PAGE_LEAF, "is not the first page"},
    {LONG_VALUE, AT_LOWER, 4, 1, "is not the first page"},
    {LONG_LIST, PAGE_HEAD + 8, 8, LONG_VALUE + 1, "page 11: is used twice"},
};

static int check_pages(struct scratch *t)
{
    return segment_pages_check(path_of(t, "image"), "image", &t->err);
}

static void check_change(struct scratch *t, const struct image_change *change, bool is_at_end,
                         bool is_meta)
{
    const struct image_change none = {0};
    image_make(*change);
    file_put(path_of(t, "image"), image, sizeof image);
    int fd = open(path_of(t, "image"), O_RDONLY);
    assert_marks(pages_damaged, change->words != NULL, image_expect(t, change, check_pages(t)));
    image_expect(t, is_at_end ? change : &none, segment_end_check(fd, "image", &t->err));
    image_expect(t, is_meta ? change : &none,
                 segment_metas_check(path_of(t, "image"), "image", &t->err));
    close(fd);
}

static void each_check_finds_the_faults_in_its_part_of_the_file(void **state)
{
    struct scratch *t = *state;
    for (size_t i = 0; i < COUNT_OF(in_metas); i++) check_change(t, &in_metas[i], true, true);
    for (size_t i = 0; i < COUNT_OF(at_end); i++) check_change(t, &at_end[i], true, false);
    for (size_t i = 0; i < COUNT_OF(elsewhere); i++) check_change(t, &elsewhere[i], false, false);
}

static void a_new_file_has_empty_trees_and_no_transactions(void **state)
{
    struct scratch *t = *state;
    const struct tree empty = {.pad = IMAGE_PAGE, .flags = TREE_INTEGER_KEYS, .root = UINT64_MAX};
    const struct meta meta = {
        .magic = META_MAGIC, .version = META_VERSION, .free = empty, .main = empty, .last_page = 1};
    image_make((struct image_change){1, AT_META(txn), 8, 0, NULL});
    memcpy(&image[0][PAGE_HEAD], &meta, sizeof meta);
    file_put(path_of(t, "image"), image, 2 * IMAGE_PAGE);
    assert_ok(t, check_pages(t));
    scratch_flip(path_of(t, "image"), AT_META(main.depth), 1);
    assert_fails(t, check_pages(t), E_CORRUPT, "count does not match");
    scratch_flip(path_of(t, "image"), AT_META(txn), 1);
    assert_fails(t, check_pages(t), E_CORRUPT, "inconsistent");
    file_put(path_of(t, "image"), "", 0);
    assert_fails(t, check_pages(t), E_CORRUPT, "the file is empty");
}

static void a_failed_read_is_no_damage(void **state)
{
    struct scratch *t = *state;
    check_change(t, &in_metas[0], true, true);
    assert_marks(pages_damaged, 0, sweep(t, .run = check_pages));
    fail_once("pread *", EINTR);
    assert_ok(t, check_pages(t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        small_story(each_check_finds_the_faults_in_its_part_of_the_file),
        small_story(a_new_file_has_empty_trees_and_no_transactions),
        small_story(a_failed_read_is_no_damage),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
