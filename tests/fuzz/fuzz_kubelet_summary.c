/* Input: a kubelet's summary as JSON. Each figure of the report is about the node or about a container of its one pod. */
#include "proto/codec/json.h"
#include "proto/node/kubelet.h"
#include "proto/object/object_fields.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const struct object *find_pod(void *pod, struct str ns, struct str name)
{
    return str_is(ns, "default") && str_is(name, "web") ? pod : NULL;
}

static struct object *pod_new(void)
{
    struct ident *id = ident_new(kind_pod, istr_of("default"), STR("web"));
    uid_parse(STR("5f0e2c0a-0000-4000-8000-000000000001"), &id->uid);
    struct doc *body =
        RECORD_DOC(FIELD_MAP("spec", FIELD_ARRAY("containers", RECORD(FIELD_TEXT("name", "main"))),
                             FIELD_ARRAY("initContainers", RECORD(FIELD_TEXT("name", "side")))));
    return object_new(id, body, NULL);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf summary = BUF_INIT;
    if (json_parse((const char *)data, size, &summary, NULL)) return 0;
    struct object *pod = pod_new();
    struct usage_report *report = kubelet_usage_read(mp_read_buf(&summary), find_pod, pod);
    const struct usage_sample *first;
    size_t of_node = usage_find(report, &(struct uid){0}, &first);
    size_t of_pod = usage_find(report, &pod->id->uid, &first);
    assert(of_node <= 1 && of_node + of_pod == report->count);
    for (size_t i = 0; i < of_pod; i++)
        assert(usage_container_name(&first[i], pod->body).n && first[i].memory <= INT64_MAX / 1000);
    usage_report_unref(report);
    object_unref(pod);
    return 0;
}
