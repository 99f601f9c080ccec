/* Which config maps and secrets the masters send to a node with a pod. */
#include "kube/references/references.h"

#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void note(void *ctx, const struct kind *kind, struct str name)
{
    buf_printf(ctx, "%s/%.*s ", kind == kind_secret ? "secret" : "config", (int)name.n, name.p);
}

static void every_use_of_a_secret_or_config_map_is_found(void **state)
{
    (void)state;
    static const char pod[] =
        "{\"spec\":{\"imagePullSecrets\":[{\"name\":\"login\"}],"
        "\"volumes\":[{\"secret\":{\"secretName\":\"a\"}},{\"configMap\":{\"name\":\"b\"}},"
        "{\"projected\":{\"sources\":[{\"secret\":{\"name\":\"c\"}},{\"configMap\":{\"name\":\"d\"}"
        "}]}}],"
        "\"containers\":[{\"env\":[{\"valueFrom\":{\"secretKeyRef\":{\"name\":\"e\"}}}]}],"
        "\"initContainers\":[{\"envFrom\":[{\"configMapRef\":{\"name\":\"f\"}}]}],"
        "\"ephemeralContainers\":[{\"envFrom\":[{\"secretRef\":{\"name\":\"g\"}}]}]}}";
    struct buf buf_auto body = BUF_INIT, found = BUF_INIT;
    assert_int_equal(json_parse(pod, strlen(pod), &body, NULL), 0);
    references_each_config(mp_get(mp_read_buf(&body), "spec"), note, &found);
    assert_string_equal(found.data, "secret/login secret/a config/b secret/c config/d secret/e "
                                    "config/f secret/g ");
}

int main(void)
{
    schema_init();
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_use_of_a_secret_or_config_map_is_found),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
