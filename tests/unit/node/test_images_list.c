/* Tests the list of images in a Node's status. */
#include "node/runtime/images_internal.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { IMAGES = 60 };

/* Lists the same images in an order that depends on the seed, as a runtime does. */
static void put_shuffled(unsigned seed, struct buf *out)
{
    char ids[IMAGES][8], *tags[IMAGES][6], *digest = "z@sha256:1";
    Cri__Image images[IMAGES], *listed[IMAGES];
    static char *const names[] = {"a", "b", "c", "d", "e", "f"};
    for (unsigned i = 0; i < IMAGES; i++) {
        unsigned first = (unsigned)rand_r(&seed), place = (unsigned)rand_r(&seed) % (i + 1);
        snprintf(ids[i], sizeof ids[i], "%u", i);
        for (unsigned k = 0; k < 6; k++) tags[i][k] = names[(first + k) % 6];
        images[i] = (Cri__Image){.id = ids[i],
                                 .size = 100 + i / 2,
                                 .repo_tags = tags[i],
                                 .n_repo_tags = 6,
                                 .repo_digests = &digest,
                                 .n_repo_digests = i % 2};
        listed[i] = place == i ? NULL : listed[place];
        listed[place] = &images[i];
    }
    images_put_list(listed, IMAGES, out);
}

static void the_largest_images_are_listed_in_one_order(void **state)
{
    (void)state;
    buf_auto struct buf first = BUF_INIT, json = BUF_INIT;
    put_shuffled(0, &first);
    assert_int_equal(mp_read_buf(&first).count, 50);
    json_write(mp_at(mp_read_buf(&first), 1), &json);
    assert_string_equal(json.data,
                        "{\"names\":[\"z@sha256:1\",\"a\",\"b\",\"c\",\"d\"],\"sizeBytes\":129}");
    for (unsigned seed = 1; seed < 50; seed++) {
        buf_auto struct buf again = BUF_INIT;
        put_shuffled(seed, &again);
        assert_true(str_eq(buf_str(&again), buf_str(&first)));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_largest_images_are_listed_in_one_order)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
