/* The gate to an earlier state, which several threads read at the same time. */
#include "actors/objects/world/world_internal.h"
#include "history/replay/replay_gate.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void reading_changes_nothing(void **state)
{
    (void)state;
    struct world *w = world_new("5f0e2c0a-0000-4000-8000-000000000001");
    world_actor_make(w, kind_pod, istr_get(STR("default")), STR("web-1"));
    world_actor_make(w, kind_configmap, istr_get(STR("default")), STR("web"));
    struct gate *gate = replay_gate_new(w, NULL);
    for (unsigned i = 0; i < w->kind_count; i++) assert_int_equal(w->kinds[i].unsorted_count, 0);
    replay_gate_free(gate);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reading_changes_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
