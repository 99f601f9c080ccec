#include "node/cri/cri_events.h"

#include "base/backoff.h"
#include "base/clock.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/cri/grpc_message.h"
#include "node/host/dial.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <unistd.h>

enum { RESUBSCRIBE_FIRST_MS = 1000, RESUBSCRIBE_MAX_MS = 60 * 1000 };

struct cri_events {
    const struct cri *cri;
    bool is_native; /* The stream is that of containerd's own API. */
    pthread_t thread;
    int cancel;
    atomic_bool is_open;
    atomic_uint_least64_t news;
};

static bool events_on_message(void *events, struct str message)
{
    (void)message;
    ((struct cri_events *)events)->news++;
    return true;
}

/* containerd deletes the task of a container or sandbox right before its lists show the exit. Unlike /tasks/exit, this
 * topic leaves out the commands of probes. */
static int events_follow(struct cri_events *e, struct error *err)
{
    char *filter = "namespace==\"k8s.io\",topic==\"/tasks/delete\"";
    Cri__SubscribeRequest native = CRI__SUBSCRIBE_REQUEST__INIT;
    native.filters = &filter;
    native.n_filters = 1;
    const struct grpc_request call = {
        .address = cri_socket(e->cri),
        .path = e->is_native ? "/containerd.services.events.v1.Events/Subscribe"
                             : "/runtime.v1.RuntimeService/GetContainerEvents",
        .cancel = e->cancel,
        .on_message = events_on_message,
        .ctx = e};
    int rc = grpc_call_message(&call, e->is_native ? &native : NULL, NULL, NULL, err);
    return rc < 0 ? rc : error_set(err, E_CLOSED, "the runtime has ended the stream");
}

static void *events_run(void *events)
{
    struct cri_events *e = events;
    const struct patience until_canceled = patience_of(0, e->cancel);
    for (uint64_t pause_ms = 0;;) {
        struct error err = {0};
        short ready;
        uint64_t began_ms = clock_now_ms();
        e->news++;
        e->is_open = true;
        int rc = events_follow(e, &err);
        e->is_open = false;
        if (clock_now_ms() - began_ms >= RESUBSCRIBE_MAX_MS) pause_ms = 0;
        if (!pause_ms && rc != E_GONE)
            trace_info("node", "listing containers every second until the runtime sends events: %s",
                       err.text);
        pause_ms = backoff_after(RESUBSCRIBE_FIRST_MS, RESUBSCRIBE_MAX_MS, pause_ms);
        if (dial_wait(&until_canceled, -1, 0, (int)pause_ms, &ready, NULL) == E_GONE) return NULL;
    }
}

struct cri_events *cri_events_start(const struct cri *c, const char *version)
{
    struct cri_events *e = mem_new(struct cri_events);
    e->cri = c;
    /* containerd 1.6 lacks GetContainerEvents, and 1.7 gives each of its events to only one subscriber. */
    e->is_native = str_starts(str_of(version), "containerd://1.") ||
                   str_starts(str_of(version), "containerd://v1.");
    e->cancel = eventfd(0, EFD_CLOEXEC);
    if (e->cancel >= 0 && !pthread_create(&e->thread, NULL, events_run, e)) return e;
    trace_warn("node", "listing containers every second, for lack of a thread or an open file");
    if (e->cancel >= 0) close(e->cancel);
    mem_free(e);
    return NULL;
}

void cri_events_stop(struct cri_events *e)
{
    if (!e) return;
    (void)eventfd_write(e->cancel, 1);
    pthread_join(e->thread, NULL);
    close(e->cancel);
    mem_free(e);
}

/* A connection is counted before it is open, so these are read in the opposite order. */
struct relist_stream cri_events_state(const struct cri_events *e)
{
    bool is_open = e && e->is_open;
    return (struct relist_stream){.is_open = is_open, .news = e ? e->news : 0};
}
