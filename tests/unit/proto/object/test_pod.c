/* The claims of a pod's volumes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "proto/codec/json.h"
#include "proto/object/pod.h"

static void a_volume_has_a_claim(void **state)
{
    (void)state;
    static const struct {
        const char *volume, *claim;
    } cases[] = {
        {"{\"name\":\"v\",\"persistentVolumeClaim\":{\"claimName\":\"data\"}}", "data"},
        {"{\"name\":\"v\",\"ephemeral\":{\"volumeClaimTemplate\":{\"spec\":{}}}}", "web-0-v"},
        {"{\"name\":\"v\",\"emptyDir\":{}}", NULL},
        {"{\"name\":\"v\",\"persistentVolumeClaim\":{}}", NULL},
        {"{\"ephemeral\":{}}", NULL},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        buf_auto struct buf b = BUF_INIT;
        struct error err = {0};
        char name[CLAIM_NAME];
        assert_int_equal(json_parse(cases[i].volume, strlen(cases[i].volume), &b, &err), 0);
        bool has = pod_claim_name(STR("web-0"), mp_read(b.data, b.len), name);
        assert_int_equal(has, cases[i].claim != NULL);
        if (has) assert_string_equal(name, cases[i].claim);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(a_volume_has_a_claim)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
