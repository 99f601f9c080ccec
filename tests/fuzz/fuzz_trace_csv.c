/* Reads the input as a trace's node list and as its pod list. A file is either refused with a message, or results in
 * events that are in order and in objects that are well-formed. */
#include "bench/arrivals/arrival_objects.h"
#include "bench/arrivals/csv_arrivals.h"
#include "bench/arrivals/placement_quality.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_events(const struct arrivals *a)
{
    for (size_t i = 0; i < a->event_count; i++) {
        const struct arrival_event *e = &a->events[i];
        buf_auto struct buf object = BUF_INIT;
        assert(e->at_s >= (i ? e[-1].at_s : 0) && e->at_s <= a->end_s && isfinite(e->at_s));
        if (e->type == ARRIVAL_NODE)
            arrival_put_node(&a->nodes[e->index], e->state, &object);
        else
            arrival_put_pod(a, e->index, 0, NULL, &object);
        assert(mp_valid(object.data, object.len));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str text = {(const char *)data, size};
    /* The column "count" is ignored, because a million nodes or pods would only slow the fuzzer down. */
    const char *no_count[] = {"count=", NULL};
    struct arrivals *a = arrivals_new();
    struct error err = {0};
    int rc = csv_arrivals_read_nodes(a, "nodes", text,
                                     &(struct csv_options){.columns = {no_count, 1}}, &err);
    assert(!rc || err.text[0]);
    err = (struct error){0};
    rc = csv_arrivals_read_pods(a, "pods", text, &(struct csv_options){.columns = {no_count, 1}},
                                &err);
    assert(!rc || err.text[0]);
    if (!rc) {
        struct placement_quality quality;
        check_events(a);
        if (size % 2) arrivals_run_from_placement(a);
        timeline_auto struct timeline t = timeline_of(a, NULL);
        placement_quality_of(&t, &quality);
        assert(quality.pods == a->pod_count && quality.waits.percentiles_s[0] >= -1e-6);
    }
    arrivals_free(a);
    return 0;
}
