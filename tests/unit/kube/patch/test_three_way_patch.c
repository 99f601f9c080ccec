/* The patch of a client-side apply. SEED=N repeats the random manifests. */
#include "kube/patch/patch.h"
#include "kube/patch/three_way_patch.h"
#include "proto/document_helper.h"

#include <stdlib.h>

static struct buf after_apply(const char *type_name, const char *applied, const char *wanted,
                              const char *live)
{
    buf_auto struct buf a = doc_of(applied), w = doc_of(wanted), l = doc_of(live), patch = BUF_INIT;
    const struct type *type = type_by_name(type_name);
    struct buf result = BUF_INIT;
    three_way_patch(type, (struct patch_versions){doc_mp(&a), doc_mp(&w), doc_mp(&l)}, &patch);
    assert_int_equal(patch_strategic(type, doc_mp(&l), doc_mp(&patch), &result, NULL), 0);
    return result;
}

static void lists_and_unions_change_as_under_kubectl(void **state)
{
    (void)state;
#define DNS       "{'ports':[{'port':53,'protocol':'TCP'},{'port':53,'protocol':'UDP'}]}"
#define ENV(a, b) "{'env':[{'name':'" a "'},{'name':'" b "'}]}"
    static const char *const rows[][5] = {
        {"core.v1.ServiceSpec", DNS, DNS, DNS, DNS},
        {"core.v1.Container", ENV("A", "B"), ENV("B", "A"), ENV("A", "B"), ENV("B", "A")},
        {"apps.v1.DeploymentSpec", "{'replicas':3}", "{'strategy':{'type':'Recreate'}}",
         "{'replicas':5,'strategy':{'type':'RollingUpdate','rollingUpdate':{}}}",
         "{'strategy':{'type':'Recreate'}}"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        buf_auto struct buf result = after_apply(rows[i][0], rows[i][1], rows[i][2], rows[i][3]);
        assert_doc(doc_mp(&result), rows[i][4]);
    }
}

/* A variable has its wanted value. If it has none, it is gone if it was applied, and otherwise stays as it is. */
static void only_what_was_applied_is_removed(void **state)
{
    (void)state;
    enum { APPLIED, WANTED, LIVE, NAMES = 6 };
    unsigned seed = getenv("SEED") ? (unsigned)strtoul(getenv("SEED"), NULL, 10) : 1;
    for (int round = 0; round < 500; round++) {
        int values[3][NAMES], found[NAMES] = {0};
        struct buf texts[3] = {BUF_INIT, BUF_INIT, BUF_INIT};
        for (int side = APPLIED; side <= LIVE; side++) {
            buf_puts(&texts[side], "{'env':[");
            for (int i = 0, first = rand_r(&seed) % NAMES, count = 0; i < NAMES; i++) {
                int name = (first + i) % NAMES, value = values[side][name] = rand_r(&seed) % 3;
                if (value)
                    buf_printf(&texts[side], "%s{'name':'%d','value':'%d'}", count++ ? "," : "",
                               name, value);
            }
            buf_puts(&texts[side], "]}");
        }
        buf_auto struct buf result = after_apply("core.v1.Container", texts[APPLIED].data,
                                                 texts[WANTED].data, texts[LIVE].data);
        for (struct mp_iter it = mp_items(mp_get(doc_mp(&result), "env")); mp_iter_next(&it);)
            found[*mp_get(it.value, "name").s.p - '0'] += *mp_get(it.value, "value").s.p - '0';
        for (int i = 0; i < NAMES; i++)
            assert_int_equal(found[i], values[WANTED][i] || values[APPLIED][i] ? values[WANTED][i]
                                                                               : values[LIVE][i]);
        for (int side = APPLIED; side <= LIVE; side++) buf_free(&texts[side]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lists_and_unions_change_as_under_kubectl),
        cmocka_unit_test(only_what_was_applied_is_removed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
