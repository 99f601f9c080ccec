#include "actors/controllers/statefulset/statefulset_internal.h"
#include "proto/object/object_fields.h"

struct stateful_counts {
    int64_t replicas, ready, available, current, updated;
};

static struct stateful_counts count_pods(const struct stateful_set *s)
{
    const struct stateful_index *x = s->index;
    return (struct stateful_counts){.replicas = x->pods.all.count,
                                    .ready = pod_table_count(&x->pods, STATEFUL_READY),
                                    .available = pod_table_count(&x->pods, STATEFUL_AVAILABLE),
                                    .current = tally_get(&x->staying, object_name(s->current)),
                                    .updated = pod_table_count(&x->pods, STATEFUL_UPDATED)};
}

struct doc *stateful_status(const struct stateful_set *s)
{
    struct stateful_counts n = count_pods(s);
    const struct object *current = s->current, *latest = s->index->revisions.latest;
    int64_t wanted = s->view.end - s->view.first;
    if (n.updated == wanted && n.ready == wanted && n.replicas == wanted) {
        /* The rollout is complete. */
        current = latest;
        n.current = n.updated;
    }
    struct mp old = doc_root(status_doc(s->object->status));
    return RECORD_DOC(FIELD_INT("observedGeneration", s->object->generation),
                      FIELD_INT("replicas", n.replicas),
                      OMIT_EMPTY(FIELD_INT("readyReplicas", n.ready)),
                      OMIT_EMPTY(FIELD_INT("currentReplicas", n.current)),
                      OMIT_EMPTY(FIELD_INT("updatedReplicas", n.updated)),
                      FIELD_TEXT("currentRevision", object_name(current)),
                      FIELD_TEXT("updateRevision", object_name(latest)),
                      FIELD_INT("collisionCount", mp_i64(mp_get(old, "collisionCount"), 0)),
                      FIELD_INT("availableReplicas", n.available), FIELD_COPY("conditions", old));
}
