#include "node/pod/pod_allocation.h"

#include "proto/object/edit.h"
#include "proto/object/pod.h"
#include "proto/object/pod_resources.h"
#include "proto/scalar/quantity.h"

#include <stdio.h>

struct allocation allocation_of_node(struct str cpu, struct str memory)
{
    struct allocation offer = {0};
    (void)quantity_milli(cpu, &offer.milli[RESIZABLE_CPU]);
    (void)quantity_milli(memory, &offer.milli[RESIZABLE_MEMORY]);
    return offer;
}

void allocation_add_pod(struct allocation *sum, struct mp spec)
{
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        const char *name = resizable_names[i];
        int64_t overhead = 0, requested = amount_of_pod(spec, "requests", str_of(name)).milli;
        (void)quantity_milli(mp_str(mp_get(mp_get(spec, "overhead"), name)), &overhead);
        sum->milli[i] = amount_sum(sum->milli[i], amount_sum(requested, overhead));
    }
}

bool resize_is_deferred(const struct resize_pending *pending)
{
    return pending->reason && strcmp(pending->reason, "Deferred") == 0;
}

static bool is_guaranteed(struct mp spec)
{
    return strcmp(pod_qos_class(spec), "Guaranteed") == 0;
}

int resize_compare_deferred(struct mp a, uint64_t a_since_ms, struct mp b, uint64_t b_since_ms)
{
    int64_t of_a = mp_i64(mp_get(a, "priority"), 0), of_b = mp_i64(mp_get(b, "priority"), 0);
    if (of_a != of_b) return of_a > of_b ? -1 : 1;
    int by_class = is_guaranteed(b) - is_guaranteed(a);
    return by_class ? by_class : (a_since_ms > b_since_ms) - (a_since_ms < b_since_ms);
}

/* Like the kubelet's messages, ours state CPU in millicores and memory in bytes. */
static long long in_message_units(enum resizable resource, int64_t milli)
{
    return resource == RESIZABLE_CPU ? milli : milli / 1000;
}

bool allocation_admits(const struct resize_request *request, int64_t now_s,
                       struct resize_pending *pending)
{
    struct allocation has = {0}, wants = {0};
    struct resize_pending found = {.since_s = pending->reason ? pending->since_s : now_s};
    allocation_add_pod(&has, request->allocated);
    allocation_add_pod(&wants, request->desired);
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        int64_t wanted = wants.milli[i], capacity = request->node.milli[i];
        int64_t others = request->used.milli[i] - has.milli[i];
        if (wanted <= has.milli[i]) continue;
        if (wanted > capacity) {
            found.reason = "Infeasible";
            snprintf(found.message, sizeof found.message,
                     "Node didn't have enough capacity: %s, requested: %lld, capacity: %lld",
                     resizable_names[i], in_message_units(i, wanted),
                     in_message_units(i, capacity));
            break;
        }
        if (found.reason || amount_sum(wanted, others) <= capacity) continue;
        found.reason = "Deferred";
        snprintf(found.message, sizeof found.message,
                 "Node didn't have enough resource: %s, requested: %lld, used: %lld, "
                 "capacity: %lld",
                 resizable_names[i], in_message_units(i, wanted), in_message_units(i, others),
                 in_message_units(i, capacity));
    }
    *pending = found;
    return !found.reason;
}

struct doc *allocation_keep(const struct doc *desired, struct mp allocated)
{
    buf_auto struct buf spec = BUF_INIT;
    resize_put_spec(doc_path(desired, "spec"), allocated, &spec);
    return edit_doc(desired, "spec", buf_str(&spec));
}

void allocation_add_condition(const struct resize_pending *pending, uint64_t generation,
                              struct record_list *conditions)
{
    if (!pending->reason) return;
    record_list_add(conditions,
                    RECORD(FIELD_TIME("lastProbeTime", pending->since_s),
                           FIELD_TIME("lastTransitionTime", pending->since_s),
                           FIELD_TEXT("message", pending->message),
                           OMIT_EMPTY(FIELD_INT("observedGeneration", generation)),
                           FIELD_TEXT("reason", pending->reason), FIELD_TEXT("status", "True"),
                           FIELD_TEXT("type", CONDITION_RESIZE_PENDING)));
}
