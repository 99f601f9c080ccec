#include "node/pod/pod_event.h"

#include "base/mem.h"
#include "proto/object/containers.h"
#include "proto/record/record.h"

void pod_event_put(const struct pod_event *e, struct buf *out)
{
    buf_auto struct buf path = BUF_INIT;
    if (e->container.n)
        buf_printf(&path, "spec.%s{%.*s}", e->list ? e->list : "containers",
                   STR_ARGS(e->container));
    struct record_field pod = FIELD_MAP("involvedObject", FIELD_TEXT("apiVersion", "v1"),
                                        OMIT_EMPTY(FIELD_TEXT("fieldPath", &path)),
                                        FIELD_TEXT("kind", "Pod"), FIELD_TEXT("name", e->pod),
                                        FIELD_TEXT("namespace", e->ns), FIELD_TEXT("uid", e->uid));
    record_write(
        out,
        RECORD(FIELD_INT("count", e->count ? e->count : 1),
               FIELD_TIME("firstTimestamp", e->first_s ? e->first_s : e->at_s), pod,
               FIELD_TIME("lastTimestamp", e->at_s), FIELD_TEXT("message", e->message),
               FIELD_MAP("metadata", FIELD_NONE), FIELD_TEXT("reason", e->reason),
               FIELD_TEXT("reportingComponent", "kubelet"),
               FIELD_TEXT("reportingInstance", e->host),
               FIELD_MAP("source", FIELD_TEXT("component", "kubelet"), FIELD_TEXT("host", e->host)),
               FIELD_TEXT("type", e->warning ? "Warning" : "Normal")));
}

const char *pod_event_list_of(struct mp spec, const char *container)
{
    pod_each_container_in(it, spec, CONTAINERS_INIT | CONTAINERS_EPHEMERAL)
        if (mp_is(mp_get(it.value, "name"), container)) return it.field;
    return NULL;
}

char *pod_event_name(const struct pod_event *e, uint64_t number)
{
    int keep = e->pod.n < 200 ? (int)e->pod.n : 200;
    return mem_printf("%.*s.%llx%04llx", keep, e->pod.p, (unsigned long long)e->at_s,
                      (unsigned long long)(number & 0xffff));
}
