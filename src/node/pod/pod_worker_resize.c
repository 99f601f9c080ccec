/* The part of the pod worker that applies newly allocated resources to running containers. A container is resized in
 * place, or restarted if its resizePolicy requires that. */
#include "node/pod/pod_worker.h"

#include "base/backoff.h"
#include "proto/object/containers.h"
#include "proto/object/pod_resources.h"

#include <stdio.h>

enum { RESIZE_RETRY_FIRST_MS = 1000, RESIZE_RETRY_MAX_MS = 30 * 1000 };

/* Returns the CPU and memory that `owner` specifies. `owner` is a container's spec, or the pod's spec for pod-level
 * resources. `spec` is the pod's spec, which supplies the limits that `owner` lacks. */
static struct worker_resources resources_read(struct mp owner, struct mp spec)
{
    struct worker_resources out = {0};
    for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
        struct str name = str_of(resizable_names[i]);
        out.request[i] = amount_of_container(owner, "requests", name).milli;
        out.limit[i] = amount_of_container(owner, "limits", name).milli;
        if (!out.limit[i]) out.pod_limit[i] = amount_of_container(spec, "limits", name).milli;
    }
    return out;
}

static bool resource_differs(const struct worker_resources *a, const struct worker_resources *b,
                             enum resizable i)
{
    return a->request[i] != b->request[i] || a->limit[i] != b->limit[i] ||
           a->pod_limit[i] != b->pod_limit[i];
}

/* Stores `now` as the allocated resources, and returns true if they have changed. */
static bool allocation_take(struct worker_sizes *sizes, struct worker_resources now)
{
    bool changed = resource_differs(&sizes->allocated, &now, RESIZABLE_CPU) ||
                   resource_differs(&sizes->allocated, &now, RESIZABLE_MEMORY);
    sizes->allocated = now;
    return changed;
}

static void container_take_policy(struct worker_container *c, struct mp policies)
{
    memset(c->restarts_to_resize, 0, sizeof c->restarts_to_resize);
    mp_each(it, policies)
        for (unsigned i = 0; i < RESIZABLE_COUNT; i++)
            if (mp_is(mp_get(it.value, "resourceName"), resizable_names[i]))
                c->restarts_to_resize[i] =
                    mp_is(mp_get(it.value, "restartPolicy"), "RestartContainer");
}

bool pod_worker_allocate(struct pod_worker *w, struct mp spec)
{
    bool changed = allocation_take(&w->sizes, resources_read(spec, spec));
    unsigned index = 0, count = w->init_count + w->main_count;
    pod_each_container(it, spec) {
        if (index == count) break;
        struct worker_container *c = &w->containers[index++];
        container_take_policy(c, mp_get(it.value, "resizePolicy"));
        changed |= allocation_take(&c->sizes, resources_read(it.value, spec));
    }
    return changed;
}

void pod_worker_resize(struct pod_worker *w, struct mp spec)
{
    if (pod_worker_allocate(w, spec))
        w->resize = (struct worker_resize){.due = true, .outdated = true};
}

void pod_worker_mark_resize_restarts(struct pod_worker *w)
{
    for (unsigned k = 0; k < w->count; k++) {
        struct worker_container *c = &w->containers[k];
        if (c->state != CONTAINER_RUNNING || c->must_end) continue;
        for (unsigned i = 0; i < RESIZABLE_COUNT; i++) {
            if (!c->restarts_to_resize[i] ||
                !resource_differs(&c->sizes.allocated, &c->sizes.actual, i))
                continue;
            c->must_end = c->again = true;
            c->end_grace_s = -1;
            c->backoff_ms = 0;
            snprintf(c->end_why, sizeof c->end_why, "Container %s resize requires restart",
                     c->name);
        }
    }
}

bool pod_worker_is_resizing(const struct pod_worker *w)
{
    return w->resize.due && !w->stopping && !pod_worker_is_over(w);
}

void pod_worker_resized(struct pod_worker *w, const struct worker_resources *pod, const char *error,
                        uint64_t now_ms)
{
    struct worker_resize *r = &w->resize;
    w->busy = false;
    if (!error) w->sizes.actual = *pod;
    if (r->outdated) return;
    if (!error) {
        *r = (struct worker_resize){0};
        return;
    }
    snprintf(r->error, sizeof r->error, "%s", error);
    r->backoff_ms = backoff_after(RESIZE_RETRY_FIRST_MS, RESIZE_RETRY_MAX_MS, r->backoff_ms);
    r->retry_ms = now_ms + r->backoff_ms;
}
