/* Compares branch paths and forks with a model of random trees of branches, in which each branch has its whole log. */
#include "store/scratch.h"

#include "history/site_view/site_view.h"

enum { BRANCHES = 60, ENTRIES_MAX = 8 * BRANCHES };

struct model_branch {
    struct site_view view;
    int parent;
    unsigned length;
    unsigned char writer[ENTRIES_MAX + 1]; /* The number of the branch that wrote each entry. */
};

static void model_append(struct model_branch *b, unsigned number, uint64_t *seed)
{
    for (uint64_t n = 1 + dice(seed, 7); n > 0; n--) b->writer[++b->length] = (unsigned char)number;
}

/* A fork may precede that of the parent. Half of the trees are deep enough for their paths to lose old branches. */
static struct model_branch *model_grow(uint64_t *seed)
{
    struct model_branch *all = mem_zalloc(BRANCHES * sizeof *all);
    uint64_t spread = dice(seed, 2) ? 2 : BRANCHES;
    all[0].parent = -1;
    site_view_begin(&all[0].view, "c", &(struct site_branch){.id = 1, .site = "a"});
    model_append(&all[0], 0, seed);
    for (unsigned i = 1; i < BRANCHES; i++) {
        int parent = (int)(i - 1 - dice(seed, i < spread ? i : spread));
        struct model_branch *b = &all[i];
        *b = all[parent];
        b->parent = parent;
        b->length -= (unsigned)dice(seed, b->length < 9 ? b->length : 9);
        const struct site_fork fork = {b->length, b->writer[b->length] + 1u, b->length * 10ull};
        site_view_add_branch(&b->view, &(struct site_branch){.id = i + 1, .fork = fork});
        model_append(b, i, seed);
    }
    return all;
}

static int model_common_ancestor(const struct model_branch *all, int a, int b)
{
    while (a != b)
        if (a > b)
            a = all[a].parent;
        else
            b = all[b].parent;
    return a;
}

static bool path_reaches(const struct model_branch *b, uint64_t generation)
{
    return b->view.generation - generation < BRANCH_PATH_MAX;
}

static void check_relation(const struct model_branch *all, int a, int b)
{
    uint64_t own = all[a].view.generation, other = all[b].view.generation;
    int common = model_common_ancestor(all, a, b);
    enum branch_relation expected = a == b        ? BRANCH_SAME
                                    : common == a ? BRANCH_DESCENDANT
                                    : common == b ? BRANCH_ANCESTOR
                                                  : BRANCH_SIBLING;
    if (!path_reaches(&all[own < other ? b : a], own < other ? own : other))
        expected = own < other ? BRANCH_DESCENDANT : BRANCH_ANCESTOR;
    assert_int_equal(site_view_compare(&all[a].view, &all[b].view), expected);
}

static void check_fork(const struct model_branch *all, int a, int b)
{
    const struct model_branch *x = &all[a], *y = &all[b];
    uint64_t common = all[model_common_ancestor(all, a, b)].view.generation, shared = 0;
    const struct site_fork fork = site_view_find_fork(&x->view, &y->view);
    while (shared < x->length && shared < y->length &&
           x->writer[shared + 1] == y->writer[shared + 1])
        shared++;
    if (!path_reaches(x, common) || !path_reaches(y, common)) {
        assert_int_equal(fork.index, 0);
        return;
    }
    assert_int_equal(fork.index, shared);
    assert_int_equal(fork.term, x->writer[shared] + 1);
    assert_int_equal(fork.revision, shared * 10);
}

static void relations_and_forks_are_those_of_the_logs(void **state)
{
    uint64_t seed = scratch_seed();
    (void)state;
    for (int trial = scratch_trials(30); trial > 0; trial--) {
        mem_auto struct model_branch *all = model_grow(&seed);
        for (int a = 0; a < BRANCHES; a++)
            for (int b = 0; b < BRANCHES; b++) {
                check_relation(all, a, b);
                if (a != b) check_fork(all, a, b);
            }
    }
}

static void a_path_is_read_as_it_was_written(void **state)
{
    uint64_t seed = scratch_seed();
    mem_auto struct model_branch *all = model_grow(&seed);
    (void)state;
    for (int i = 0; i < BRANCHES; i++) {
        buf_auto struct buf text = BUF_INIT;
        struct branch_path path = site_view_path(&all[i].view), read;
        branch_path_put(&path, &text);
        assert_true(branch_path_parse(buf_str(&text), &read));
        assert_true(read.origin == 1 && read.generation == path.generation &&
                    read.count == path.count);
        assert_memory_equal(read.ids, path.ids, sizeof path.ids);
        read.origin++;
        assert_int_equal(branch_path_compare(&path, &read), BRANCH_UNRELATED);
    }
}

static void malformed_paths_are_refused(void **state)
{
    static const char *const texts[] = {"1",       "1 0",    "0 0 1",  "1 0 0", "1 0 1 2",
                                        "1 1 1 x", "1 1  2", "1 0 1 ", " ",     "-1 0 1"};
    struct branch_path path;
    (void)state;
    for (size_t i = 0; i < COUNT_OF(texts); i++)
        if (branch_path_parse(str_of(texts[i]), &path)) fail_msg("'%s' is accepted", texts[i]);
    assert_true(branch_path_parse(STR(""), &path));
    assert_int_equal(branch_path_compare(&path, &path), BRANCH_UNRELATED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(relations_and_forks_are_those_of_the_logs),
        cmocka_unit_test(a_path_is_read_as_it_was_written),
        cmocka_unit_test(malformed_paths_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
