#include "node/pod/pod_listing.h"

#include "proto/record/record.h"

void pod_listing_put(const struct pod_listing *pod, struct buf *out)
{
    const struct pod_info *f = pod->info;
    struct mp metadata = mp_get(pod->body, "metadata");
    struct record_field annotations =
        FIELD_EDIT("annotations", mp_get(metadata, "annotations"),
                   FIELD_TIME("kubernetes.io/config.seen", f->started_s),
                   FIELD_TEXT("kubernetes.io/config.source", pod->is_static ? "file" : "api"));
    /* The revision and generation of a static pod are those of its mirror pod. */
    struct record_field from_masters =
        FIELD_GROUP(FIELD_IF(f->created_s, FIELD_TIME("creationTimestamp", f->created_s)),
                    FIELD_IF(f->deleted_s, FIELD_INT("deletionGracePeriodSeconds", f->grace_s)),
                    FIELD_IF(f->deleted_s, FIELD_TIME("deletionTimestamp", f->deleted_s)),
                    OMIT_EMPTY(FIELD_INT("generation", f->generation)),
                    FIELD_DIGITS("resourceVersion", pod->revision));
    record_write(
        out,
        RECORD(FIELD_MAP("metadata", FIELD_TEXT("name", pod->name),
                         FIELD_TEXT("namespace", pod->ns), FIELD_TEXT("uid", pod->uid),
                         FIELD_IF(!pod->is_static, from_masters), annotations,
                         FIELD_OTHERS(metadata)),
               FIELD_EDIT("spec", mp_get(pod->body, "spec"), FIELD_TEXT("nodeName", pod->node)),
               OMIT_EMPTY(FIELD_VALUE("status", pod->status))));
}
