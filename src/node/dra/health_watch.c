/* Follows the health reports of one plugin on a thread of its own. They count only while the stream is open. */
#include "node/dra/dra_internal.h"

#include "base/clock.h"
#include "base/trace.h"
#include "node/cri/grpc.h"
#include "node/host/dial.h"

#include <sys/eventfd.h>
#include <unistd.h>

enum { REOPEN_MS = 5000 };

struct health_watch {
    const struct dra_options *options;
    struct dra_endpoint endpoint;
    pthread_t thread;
    int cancel;
    pthread_mutex_t lock; /* Protects the table. */
    struct health_table table;
};

static bool health_watch_on_message(void *watch, struct str message)
{
    struct health_watch *w = watch;
    bool changed = false;
    pthread_mutex_lock(&w->lock);
    bool is_valid = health_table_update(&w->table, message, clock_now_ms(), &changed);
    pthread_mutex_unlock(&w->lock);
    if (changed) w->options->changed(w->options->ctx);
    return is_valid;
}

bool health_watch_expire(struct health_watch *w, uint64_t now_ms)
{
    if (!w) return false;
    pthread_mutex_lock(&w->lock);
    bool dropped = health_table_expire(&w->table, now_ms);
    pthread_mutex_unlock(&w->lock);
    return dropped;
}

static void *health_watch_run(void *watch)
{
    struct health_watch *w = watch;
    const struct patience until_canceled = patience_of(0, w->cancel);
    const struct grpc_request call = {.address = w->endpoint.path,
                                      .path = "/" HEALTH_SERVICE "/NodeWatchResources",
                                      .cancel = w->cancel,
                                      .on_message = health_watch_on_message,
                                      .ctx = w};
    bool has_warned = false;
    short ready;
    do {
        struct error err = {0};
        int rc = grpc_call(&call, NULL, &err);
        if (health_watch_expire(w, UINT64_MAX)) w->options->changed(w->options->ctx);
        /* A plugin that stops or restarts is no fault of its health service. */
        if (rc == 0 || rc == E_GONE || rc == E_CLOSED || has_warned) continue;
        trace_warn("dra", "cannot read the health of devices at %s: %s", call.address, err.text);
        has_warned = true;
    } while (dial_wait(&until_canceled, -1, 0, REOPEN_MS, &ready, NULL) != E_GONE);
    return NULL;
}

static void health_watch_free(struct health_watch *w)
{
    if (w->cancel >= 0) close(w->cancel);
    pthread_mutex_destroy(&w->lock);
    mem_free(w);
}

int health_watch_start(struct health_watch **out, const struct dra_options *options,
                       const struct dra_endpoint *endpoint, struct error *err)
{
    struct health_watch *w = mem_new(struct health_watch);
    w->options = options;
    w->endpoint = *endpoint;
    w->cancel = eventfd(0, EFD_CLOEXEC);
    pthread_mutex_init(&w->lock, NULL);
    if (w->cancel < 0 || pthread_create(&w->thread, NULL, health_watch_run, w) != 0) {
        health_watch_free(w);
        return error_set(err, E_TOOBIG, "the node agent has run out of threads or open files");
    }
    *out = w;
    return 0;
}

void health_watch_stop(struct health_watch *w)
{
    if (!w) return;
    (void)eventfd_write(w->cancel, 1);
    pthread_join(w->thread, NULL);
    health_watch_free(w);
}

bool health_watch_find(struct health_watch *w, const struct held_device *device,
                       struct device_health *out)
{
    if (!w) return false;
    pthread_mutex_lock(&w->lock);
    bool found = health_table_find(&w->table, device->pool, device->id, out);
    pthread_mutex_unlock(&w->lock);
    return found;
}
