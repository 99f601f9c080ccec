/* The order of the actors of a kind, against a sorted list of the same actors. */
#include "actors/objects/world/world_internal.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

enum { ACTORS = 40000, CHANGES = 40000, LISTS = 8 }; /* more than are put in order at a time */

static int by_key(const void *left, const void *right)
{
    const struct actor *a = *(struct actor *const *)left, *b = *(struct actor *const *)right;
    int order = strcmp(a->ns, b->ns);
    return order ? order : strcmp(a->name, b->name);
}

static void check_order(struct kind_actors *k, struct actor *const *actors)
{
    struct actor **expected = mem_alloc(ACTORS * sizeof(struct actor *));
    size_t n = 0;
    for (unsigned i = 0; i < ACTORS; i++)
        if (actors[i]) expected[n++] = actors[i];
    qsort(expected, n, sizeof(struct actor *), by_key);
    struct actor *a = order_first(k, NULL);
    for (size_t i = 0; i < n; i++, a = order_next(a)) assert_ptr_equal(a, expected[i]);
    assert_null(a);
    for (size_t i = 0; i < n; i++)
        if (i == 0 || expected[i]->ns != expected[i - 1]->ns)
            assert_ptr_equal(order_first(k, expected[i]->ns), expected[i]);
    mem_free(expected);
}

static struct actor *new_actor(unsigned i, istr ns)
{
    struct actor *a = mem_zalloc(sizeof *a + 16);
    a->ns = ns;
    a->name_len = (uint16_t)snprintf(a->name, 16, "%x", i * 2654435761u);
    return a;
}

static void actors_come_and_go_in_any_order(void **state)
{
    (void)state;
    struct kind_actors k;
    struct actor **actors = mem_zalloc(ACTORS * sizeof(struct actor *));
    const istr namespaces[] = {istr_get(STR("b")), istr_get(STR("a")), istr_get(STR("ab"))};
    unsigned seed = 5;
    print_message("seed %u\n", seed);
    order_init(&k);
    for (unsigned i = 0; i < ACTORS; i++)
        order_add(&k, actors[i] = new_actor(i, namespaces[i % 3]), i % 2);
    for (unsigned i = 0; i < CHANGES; i++) {
        unsigned at = (unsigned)rand_r(&seed) % ACTORS;
        if (i % (CHANGES / LISTS) == CHANGES / LISTS / 2) check_order(&k, actors);
        if (actors[at]) {
            order_remove(&k, actors[at]);
            mem_free(actors[at]);
            actors[at] = NULL;
        } else {
            order_add(&k, actors[at] = new_actor(at, namespaces[at % 3]), false);
        }
    }
    check_order(&k, actors);
    order_clear(&k);
    assert_null(order_first(&k, NULL));
    for (unsigned i = 0; i < ACTORS; i++) mem_free(actors[i]);
    mem_free(actors);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(actors_come_and_go_in_any_order),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
