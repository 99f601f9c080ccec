#include "bench/builtin/rollout_pods.h"

#include "base/clock.h"
#include "base/mem.h"
#include "bench/report/bench_report.h"
#include "proto/object/condition.h"

struct counted_pod {
    bool ending, available, updated, bound;
    uint64_t created_us;
    char name[];
};

/* Adds the pod to the counts if `n` is 1, or removes it from them if `n` is -1. */
static void count(struct rollout_pods *c, const struct counted_pod *pod, int n)
{
    uint64_t by = (uint64_t)(int64_t)n;
    *(pod->ending ? &c->ending : &c->active) += by;
    if (pod->available) c->available += by;
    if (pod->available && pod->updated) c->updated += by;
}

static struct counted_pod *find_or_add(struct rollout_pods *c, struct str name)
{
    struct counted_pod *pod = map_get(&c->pods, name.p, name.n);
    if (pod) {
        count(c, pod, -1);
        return pod;
    }
    pod = mem_zalloc(sizeof *pod + name.n);
    memcpy(pod->name, name.p, name.n);
    map_put(&c->pods, pod->name, name.n, pod);
    return pod;
}

static void record_new_pod(struct bench_recorder *recorder, struct counted_pod *pod, bool bound)
{
    if (!pod->created_us) {
        pod->created_us = clock_now_us();
        bench_recorder_created(recorder);
    }
    if (bound && !pod->bound)
        bench_recorder_bound(recorder, (double)(clock_now_us() - pod->created_us) / 1e6);
    pod->bound = bound;
}

int rollout_pods_observe(struct rollout_pods *c, struct mp object, bool deleted, struct error *err)
{
    struct mp metadata = mp_get(object, "metadata");
    struct str name = mp_str(mp_get(metadata, "name"));
    if (!name.n) return error_set(err, E_CORRUPT, "the watch delivered a pod without a name");
    struct counted_pod *pod = find_or_add(c, name);
    if (deleted) {
        map_del(&c->pods, name.p, name.n);
        mem_free(pod);
        return 0;
    }
    pod->ending = mp_get(metadata, "deletionTimestamp").type != MP_END;
    pod->available = !pod->ending && object_condition_is_true(object, "Ready");
    pod->updated = mp_is(mp_path(metadata, "labels.template"), "1");
    count(c, pod, 1);
    if (c->recorder && pod->updated)
        record_new_pod(c->recorder, pod, mp_str(mp_path(object, "spec.nodeName")).n > 0);
    return 0;
}

void rollout_pods_free(struct rollout_pods *c)
{
    struct counted_pod *pod;
    for (size_t i = 0; (pod = map_next(&c->pods, &i));) mem_free(pod);
    map_free(&c->pods);
}
