/* A load tree updates only the summaries that change. They must equal those that are computed from scratch. */
#include "actors/scheduler/ranking/load_tree.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>
#include <xxhash.h>

enum { NODES = 200, STEPS = 2000 };

static struct load_item checked_summary(const struct load_item *items, uint32_t root)
{
    const struct load_item *item = &items[root];
    struct load_item sum = {.count = 1, .most = item->own, .least = item->own};
    for (unsigned is_right = 0; is_right < 2; is_right++) {
        uint32_t child = is_right ? item->right : item->left;
        if (child == NO_NODE) continue;
        assert_true(is_right ? items[child].load >= item->load : items[child].load <= item->load);
        struct load_item below = checked_summary(items, child);
        sum.count += below.count;
        space_raise(&sum.most, &below.most);
        space_lower(&sum.least, &below.least);
    }
    assert_int_equal(item->count, sum.count);
    assert_true(memcmp(&item->most, &sum.most, sizeof sum.most) == 0);
    assert_true(memcmp(&item->least, &sum.least, sizeof sum.least) == 0);
    return sum;
}

static void summaries_stay_exact(void **state)
{
    (void)state;
    static struct load_item items[NODES];
    uint32_t root = NO_NODE, count = 0;
    for (uint64_t step = 0; step < STEPS; step++) {
        uint64_t dice = XXH3_64bits(&step, sizeof step);
        uint32_t node = dice % NODES;
        if (items[node].name) {
            root = load_tree_remove(items, root, node);
            items[node].name = NULL;
            count--;
        } else {
            items[node] =
                (struct load_item){.load = (int32_t)(dice >> 60), .tiebreak = dice, .name = "n"};
            for (unsigned i = 0; i < SPACE_LANES; i++) items[node].own.lane[i] = 512;
            if (step % 3 == 0)
                items[node].own.lane[(dice >> 16) % SPACE_LANES] = (int16_t)(dice >> 40 & 1023);
            root = load_tree_insert(items, root, node);
            count++;
        }
        assert_int_equal(root == NO_NODE ? 0 : checked_summary(items, root).count, count);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(summaries_stay_exact)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
