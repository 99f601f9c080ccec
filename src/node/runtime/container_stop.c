/* Stops containers by running their preStop hooks, sending the stop signal, and finally killing them. */
#include "node/runtime/runtime_internal.h"

#include "base/clock.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/probes/probe_run.h"

#include <pthread.h>

enum { STOP_AT_LEAST_MS = 2000, STOP_CALL_MS = 120000 };

struct stop {
    const struct runtime_pod *p;
    const struct container_to_stop *container;
    unsigned grace_ms;
    pthread_t thread;
    bool threaded;
};

static void run_pre_stop(const struct stop *s)
{
    struct buf buf_auto text = BUF_INIT;
    const struct runtime_pod *p = s->p;
    struct mp spec = container_spec(p->brief, str_of(s->container->name));
    struct mp hook = mp_path(spec, "lifecycle.preStop");
    if (hook.type != MP_MAP) return;
    const struct probe_call call = {
        .cri = p->runtime->cri,
        .container_id = s->container->id,
        .pod_ip = p->brief->ip[0] ? p->brief->ip : p->runtime->address,
        .container = spec,
        .handler = hook,
        .hook = true,
        .timeout_ms = s->grace_ms,
        .cancel = p->cancel,
    };
    if (probe_run(&call, &text) != PROBE_GOOD)
        p->event(p->ctx, s->container->name, true, "FailedPreStopHook", "PreStopHook failed");
}

/* The preStop hook counts against the grace period, but the container still gets STOP_AT_LEAST_MS afterwards. */
static void *stop_one(void *arg)
{
    const struct stop *s = arg;
    uint64_t began_ms = clock_now_ms(), used_ms;
    struct error err = {0};
    if (s->grace_ms) run_pre_stop(s);
    used_ms = clock_now_ms() - began_ms;
    unsigned left_ms = used_ms < s->grace_ms ? s->grace_ms - (unsigned)used_ms : 0;
    if (s->grace_ms && left_ms < STOP_AT_LEAST_MS) left_ms = STOP_AT_LEAST_MS;
    Cri__StopContainerRequest request = CRI__STOP_CONTAINER_REQUEST__INIT;
    request.container_id = (char *)s->container->id;
    request.timeout = (left_ms + 999) / 1000;
    const struct cri_options options = {.timeout_ms = left_ms + STOP_CALL_MS,
                                        .cancel = s->p->cancel};
    int rc = cri_call(s->p->runtime->cri, CRI_STOP_CONTAINER, &request, &options, NULL, &err);
    if (rc < 0 && rc != E_NOTFOUND && rc != E_GONE) {
        trace_warn("node", "%s/%s: container %s cannot be stopped: %s", s->p->brief->ns,
                   s->p->brief->name, s->container->name, err.text);
    }
    return NULL;
}

void runtime_stop(const struct runtime_pod *p, const struct container_to_stop *list, size_t count,
                  unsigned grace_ms)
{
    struct stop *stops = mem_zalloc((count + 1) * sizeof *stops);
    for (size_t i = 0; i < count; i++) {
        mem_auto char *text = mem_printf("Stopping container %s", list[i].name);
        p->event(p->ctx, list[i].name, false, "Killing", list[i].why ? list[i].why : text);
        stops[i] = (struct stop){.p = p, .container = &list[i], .grace_ms = grace_ms};
        if (i + 1 < count) /* The calling thread stops the last container itself. */
            stops[i].threaded = pthread_create(&stops[i].thread, NULL, stop_one, &stops[i]) == 0;
        if (!stops[i].threaded) stop_one(&stops[i]);
    }
    for (size_t i = 0; i < count; i++) {
        if (stops[i].threaded) pthread_join(stops[i].thread, NULL);
    }
    mem_free(stops);
}
