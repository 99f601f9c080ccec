/* The hash set, compared with a plain array. */
#include "base/hash.h"
#include "base/hash_set.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

struct thing {
    uint32_t key;
    bool there;
};

static uint64_t thing_hash(const void *item)
{
    return hash_bytes(&((const struct thing *)item)->key, sizeof(uint32_t));
}

/* All things begin their search at one slot, and their hashes look alike. */
static uint64_t worst_hash(const void *item)
{
    (void)item;
    return 7;
}

static bool has_key(const void *item, const void *key)
{
    return ((const struct thing *)item)->key == *(const uint32_t *)key;
}

static void an_empty_set_has_nothing(void **state)
{
    (void)state;
    struct hash_set s = {.hash = thing_hash};
    size_t at = 0;
    assert_null(hash_set_find(&s, 1, has_key, &(uint32_t){1}));
    assert_null(hash_set_guess(&s, 1));
    assert_null(hash_set_next(&s, &at));
    hash_set_prefetch(&s, 1);
    hash_set_free(&s);
}

static void check_set(const struct hash_set *s, const struct thing *things, uint32_t n)
{
    size_t count = 0, met = 0;
    struct thing *t;
    for (uint32_t i = 0; i < n; i++) {
        void *found = hash_set_find(s, s->hash(&things[i]), has_key, &i);
        assert_ptr_equal(found, things[i].there ? &things[i] : NULL);
        if (found) assert_non_null(hash_set_guess(s, s->hash(&things[i])));
        count += things[i].there;
    }
    for (size_t at = 0; (t = hash_set_next(s, &at)); met++) assert_true(t->there);
    assert_int_equal(met, count);
    assert_int_equal(s->count, count);
}

static void change_at_random(uint64_t (*hash)(const void *), uint32_t n, int changes, unsigned seed)
{
    struct hash_set s = {.hash = hash};
    struct thing *things = calloc(n, sizeof *things);
    print_message("seed %u\n", seed);
    for (uint32_t i = 0; i < n; i++) things[i].key = i;
    for (int i = 0; i < changes; i++) {
        struct thing *t = &things[(uint32_t)rand_r(&seed) % n];
        if (t->there)
            hash_set_remove(&s, hash(t), t);
        else
            hash_set_add(&s, hash(t), t);
        t->there = !t->there;
        if (i % (changes / 8) == 0) check_set(&s, things, n);
    }
    check_set(&s, things, n);
    assert_true(s.cap <= 4 * n);
    hash_set_free(&s);
    free(things);
}

static void many_random_changes_agree_with_a_plain_array(void **state)
{
    (void)state;
    change_at_random(thing_hash, 2000, 60000, 7);
    change_at_random(worst_hash, 60, 3000, 8);
}

static void iteration_visits_each_item_once_even_when_removing(void **state)
{
    (void)state;
    enum { N = 500 };
    static struct thing things[N];
    struct hash_set s = {.hash = thing_hash};
    struct thing *t;
    for (uint32_t i = 0; i < N; i++) {
        things[i].key = i;
        hash_set_add(&s, thing_hash(&things[i]), &things[i]);
    }
    for (size_t at = 0; (t = hash_set_next(&s, &at));) {
        assert_false(t->there); /* met before */
        t->there = true;
        if (t->key % 2) hash_set_remove(&s, thing_hash(t), t);
    }
    assert_int_equal(s.count, N / 2);
    for (uint32_t i = 0; i < N; i++) assert_true(things[i].there);
    hash_set_free(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_empty_set_has_nothing),
        cmocka_unit_test(many_random_changes_agree_with_a_plain_array),
        cmocka_unit_test(iteration_visits_each_item_once_even_when_removing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
