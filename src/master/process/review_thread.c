#include "master/process/review_thread.h"

#include "api/aggregation/api_calls.h"
#include "api/connect/kubelet_call.h"
#include "api/connect/service_dialer.h"
#include "api/multicluster/peer_call.h"
#include "api/webhooks/webhooks.h"
#include "base/mem.h"
#include "base/wipe.h"
#include "master/core.h"
#include "net/tls/derived_ca.h"
#include "proto/codec/json_forget.h"

#include <uv.h>

enum { TIDY_MS = 5000 };

struct review_thread {
    struct reviewer reviewer;
    struct api_caller caller;
    struct review_thread_options options;
    bool started;
    uv_thread_t thread;
    uv_loop_t loop;
    uv_async_t wake;
    uv_timer_t tidy;
    struct inbox inbox;
    struct webhooks *webhooks;
    struct backends *backends;
    struct peer_calls peers;
};

static void thread_wake(void *arg)
{
    uv_async_send(arg);
}

/* This thread is not notified of erasures, so it periodically wipes whatever remains of the objects that it has
 * handled. */
static void thread_tidy(uv_timer_t *timer)
{
    (void)timer;
    json_forget();
    wipe_stack();
}

static void thread_drain(uv_async_t *async)
{
    struct review_thread *t = container_of(async, struct review_thread, wake);
    inbox_drain(&t->inbox);
}

static void thread_main(void *arg)
{
    struct review_thread *t = arg;
    pthread_setname_np(pthread_self(), "logship-review");
    uv_run(&t->loop, UV_RUN_DEFAULT);
}

static void thread_start(struct review_thread *t)
{
    const struct review_thread_options *o = &t->options;
    t->started = true;
    uv_loop_init(&t->loop);
    uv_async_init(&t->loop, &t->wake, thread_drain);
    uv_timer_init(&t->loop, &t->tidy);
    uv_timer_start(&t->tidy, thread_tidy, TIDY_MS, TIDY_MS);
    inbox_init(&t->inbox, thread_wake, &t->wake);
    const struct service_dialer_options way = {&t->loop, &t->inbox, o->gate, o->node_tls};
    struct service_dialer *dialer = service_dialer_new(&way);
    t->backends = backends_new(&way, o->front_proxy);
    t->peers = (struct peer_calls){.loop = &t->loop, .seal_key = o->seal_key};
    list_init(&t->peers.idle);
    t->webhooks = webhooks_new(&(struct webhooks_options){.loop = &t->loop,
                                                          .home = &t->inbox,
                                                          .gate = o->gate,
                                                          .dialer = dialer,
                                                          .failures = o->failures,
                                                          .node_tls = o->node_tls,
                                                          .seal_key = o->seal_key});
    uv_thread_create(&t->thread, thread_main, t);
}

/* --- an admission review and its result --- */

static void review_answer(struct inbox_task *task)
{
    struct review *r = container_of(task, struct review, task);
    struct review_thread *t = r->data;
    system_reviewed(t->options.core->system, r);
}

static void review_done(void *ctx, struct review *r)
{
    struct review_thread *t = ctx;
    r->task.run = review_answer;
    inbox_post(t->options.core_inbox, &r->task);
}

static void review_begin(struct inbox_task *task)
{
    struct review *r = container_of(task, struct review, task);
    struct review_thread *t = r->data;
    webhooks_review(t->webhooks, r, review_done, t);
}

static void thread_review(struct reviewer *v, struct review *r)
{
    struct review_thread *t = container_of(v, struct review_thread, reviewer);
    if (!t->started) thread_start(t);
    r->data = t;
    r->task.run = review_begin;
    inbox_post(&t->inbox, &r->task);
}

static void thread_put_metrics(struct reviewer *v, struct buf *out)
{
    struct review_thread *t = container_of(v, struct review_thread, reviewer);
    if (t->started) webhooks_put_metrics(t->webhooks, out);
}

/* --- a call to an aggregated API, a kubelet or another cluster, and its result --- */

static void call_answer(struct inbox_task *task)
{
    api_call_end(container_of(task, struct api_call, task));
}

static void call_done(struct api_call *c)
{
    struct review_thread *t = c->caller;
    c->task.run = call_answer;
    inbox_post(t->options.core_inbox, &c->task);
}

static void call_begin(struct inbox_task *task)
{
    struct api_call *c = container_of(task, struct api_call, task);
    struct review_thread *t = c->caller;
    const struct service_dialer_options way = {&t->loop, &t->inbox, t->options.gate,
                                               t->options.node_tls};
    if (c->kubelet)
        kubelet_call(&way, c, call_done);
    else if (c->rewrite.objects)
        webhooks_rewrite(t->webhooks, c, call_done);
    else if (c->peer.member)
        peer_call(&t->peers, c, call_done);
    else
        api_calls_make(t->backends, c, call_done);
}

static void thread_call(struct api_caller *caller, struct api_call *c)
{
    struct review_thread *t = container_of(caller, struct review_thread, caller);
    if (!t->started) thread_start(t);
    c->caller = t;
    c->task.run = call_begin;
    inbox_post(&t->inbox, &c->task);
}

struct api_caller *review_thread_caller(struct reviewer *thread)
{
    return &container_of(thread, struct review_thread, reviewer)->caller;
}

struct reviewer *review_thread_new(const struct review_thread_options *options)
{
    struct review_thread *t = mem_new(struct review_thread);
    t->options = *options;
    t->reviewer = (struct reviewer){thread_review, thread_put_metrics};
    t->caller = (struct api_caller){thread_call, buf_str(&options->front_proxy->authority)};
    return &t->reviewer;
}
