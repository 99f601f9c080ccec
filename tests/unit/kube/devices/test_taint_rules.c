/* The index of DeviceTaintRules. */
#include "kube/devices/inventory_helper.h"
#include "kube/devices/taint_rules.h"

#include <stdlib.h>

static struct doc *random_rule(unsigned *seed)
{
    static const char *const fields[] = {"driver", "pool", "device"}, *const effects[] = {
                                                                          "None", "NoSchedule",
                                                                          "NoExecute"};
    buf_auto struct buf text = BUF_INIT;
    buf_printf(&text, "'taint':{'effect':'%s'},'deviceSelector':{", effects[rand_r(seed) % 3]);
    for (unsigned i = 0, written = 0; i < COUNT_OF(fields); i++)
        if (rand_r(seed) % 2)
            buf_printf(&text, "%s'%s':'%c'", written++ ? "," : "", fields[i],
                       "ab"[rand_r(seed) % 2]);
    buf_putc(&text, '}');
    return body_with("spec", text.data);
}

static void the_index_finds_exactly_the_rules_that_match(void **state)
{
    (void)state;
    static const char names[] = "0123456789";
    struct doc *bodies[sizeof names - 1] = {0};
    struct taint_rules set = {0};
    unsigned seed = 1;
    for (unsigned step = 0; step < 3000; step++) {
        unsigned k = (unsigned)rand_r(&seed) % COUNT_OF(bodies), found = 0, wanted = 0;
        doc_unref(bodies[k]);
        bodies[k] = rand_r(&seed) % 5 ? random_rule(&seed) : NULL;
        taint_rules_set(&set, (struct str){names + k, 1}, bodies[k]);
        assert_false(taint_rules_set(&set, (struct str){names + k, 1}, bodies[k]));
        struct device_id id;
        for (unsigned i = 0; i < COUNT_OF(id.parts); i++)
            id.parts[i] = (struct str){&"ab"[rand_r(&seed) % 2], 1};
        for (const struct taint_rule *r = NULL; (r = taint_rules_next(&set, &id, r));)
            found += 1U << (r->name.p[0] - '0');
        for (unsigned i = 0; i < COUNT_OF(bodies); i++)
            if (taint_selector_matches(doc_path(bodies[i], "spec.deviceSelector"), &id) &&
                !mp_is(doc_path(bodies[i], "spec.taint.effect"), "None"))
                wanted += 1U << i;
        assert_int_equal(found, wanted);
    }
    for (unsigned i = 0; i < COUNT_OF(bodies); i++) doc_unref(bodies[i]);
    taint_rules_free(&set);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_index_finds_exactly_the_rules_that_match),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
