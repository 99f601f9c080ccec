/* Which config maps and secrets the masters send to a node with a pod, and whether the pod can start. */
#include "kube/references/references.h"

#include "kube/references/pod_start.h"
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

/* Parses JSON that is written with single quotes. */
static struct mp parse(const char *text, struct buf *out)
{
    struct buf buf_auto json = BUF_INIT;
    for (; *text; text++) buf_putc(&json, *text == '\'' ? '"' : *text);
    assert_int_equal(json_parse(json.data, json.len, out, NULL), 0);
    return mp_read_buf(out);
}

static struct mp look_up(void *objects, const struct kind *kind, struct str name)
{
    return mp_get_str(mp_get(mp_read_buf(objects), kind->resource), name);
}

#define CONTAINER(fields) "'containers':[{'name':'c'," fields "}]"
#define ENV(source)       "'env':[{'name':'V','valueFrom':{" source "}}]"
#define MOUNTED(source)                                                                            \
    "'volumes':[{'name':'v'," source "}]," CONTAINER("'volumeMounts':[{'name':'v'}]")
#define SUB_PATH(text) "'volumeMounts':[{'name':'v','subPathExpr':'" text "'}]"
#define CONFIG         "CreateContainerConfigError: "
#define MOUNT          "ContainerCreating: MountVolume.SetUp failed for volume \"v\" : "

static const struct {
    const char *spec, *obstacle;
} starts[] = {
    {CONTAINER(ENV("'configMapKeyRef':{'name':'m','key':'text'}")), ""},
    {CONTAINER(ENV("'configMapKeyRef':{'name':'m','key':'bin'}")),
     CONFIG "couldn't find key bin in ConfigMap m"},
    {CONTAINER(ENV("'secretKeyRef':{'name':'m','key':'text'}")), CONFIG "secret \"m\" not found"},
    {CONTAINER(ENV("'secretKeyRef':{'name':'s','key':'x','optional':true}")), ""},
    {CONTAINER(ENV("'secretKeyRef':{'name':'unknown','key':'x'}")), ""},
    {CONTAINER(
         ENV("'secretKeyRef':{'name':'s','key':'x'}") ",'envFrom':[{'configMapRef':{'name':'x'}}]"),
     CONFIG "configmap \"x\" not found"},
    {"'initContainers':[{" ENV("'secretKeyRef':{'name':'s','key':'x'}") "}]",
     CONFIG "couldn't find key x in Secret s"},
    {CONTAINER(ENV("'resourceFieldRef':{'containerName':'c'}")), ""},
    {CONTAINER(ENV("'resourceFieldRef':{'containerName':'x'}")), CONFIG "container x not found"},
    {"'imagePullSecrets':[{'name':'x'}],'volumes':[{'name':'v','secret':{'secretName':'x'}}]"
     "," CONTAINER("'image':'i'"),
     ""},
    {MOUNTED("'secret':{'secretName':'x'}"), MOUNT "secret \"x\" not found"},
    {MOUNTED("'configMap':{'name':'kube-root-ca.crt','items':[{'key':'ca.crt'}]}"), ""},
    {MOUNTED("'configMap':{'name':'m','items':[{'key':'bin'},{'key':'x'}]}"),
     MOUNT "configmap references non-existent config key: x"},
    {MOUNTED("'projected':{'sources':[{'secret':{'name':'s','items':[{'key':'x'}]}}]}"),
     MOUNT "references non-existent secret key: x"},
    {MOUNTED("'downwardAPI':{'items':[{'resourceFieldRef':{'containerName':'x'}}]}"),
     MOUNT "container x not found"},
    {CONTAINER(ENV("'fieldRef':{}") "," SUB_PATH("$$(A)/$(V)/$(DB_PORT)/$(B")), ""},
    {CONTAINER("'env':[{'name':'V'}]," SUB_PATH("$(V)")), CONFIG "missing value for V"},
    {CONTAINER("'envFrom':[{'prefix':'p','secretRef':{'name':'s'}}]," SUB_PATH("$(pk)$(k)")),
     CONFIG "missing value for k"},
    {"'securityContext':{'runAsNonRoot':true}," CONTAINER("'securityContext':{'runAsUser':0}"),
     CONFIG "container's runAsUser breaks non-root policy"},
    {"'securityContext':{'runAsNonRoot':true,'runAsUser':0}," CONTAINER(
         "'securityContext':{'runAsNonRoot':false}"),
     ""},
    {CONTAINER("'securityContext':{'runAsNonRoot':true}"), ""},
};

static void a_pod_starts_only_if_a_kubelet_would_start_it(void **state)
{
    (void)state;
    struct buf buf_auto objects = BUF_INIT;
    parse("{'configmaps':{'m':{'data':{'text':'1'},'binaryData':{'bin':'MQ=='}}},"
          "'secrets':{'s':{'data':{'k':''}},'unknown':null}}",
          &objects);
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++) {
        struct buf buf_auto text = BUF_INIT, spec = BUF_INIT, found = BUF_INIT;
        struct start_obstacle obstacle;
        buf_printf(&text, "{%s}", starts[i].spec);
        if (pod_start_obstacle(parse(text.data, &spec), look_up, &objects, &obstacle))
            buf_printf(&found, "%s: %s", obstacle.reason, obstacle.message.data);
        assert_string_equal(found.len ? found.data : "", starts[i].obstacle);
        buf_free(&obstacle.message);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_use_of_a_secret_or_config_map_is_found),
        cmocka_unit_test(a_pod_starts_only_if_a_kubelet_would_start_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
