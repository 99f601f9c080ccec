/* A task queue between threads. Any thread may post a task, and the thread that owns the inbox runs it.
 *
 * A task is embedded in the structure that it works on. From inbox_post onward, that structure belongs to the owner of
 * the inbox. The inbox has no size limit, so the posting code must bound how many tasks it has outstanding. `wake` is
 * called on the posting thread, at most once until the next inbox_drain. With libuv, it calls uv_async_send. */
#pragma once

#include <pthread.h>
#include <stddef.h>

struct inbox_task {
    struct inbox_task *next;
    /* Called on the thread that owns the inbox. It may free the task. */
    void (*run)(struct inbox_task *);
};

struct inbox {
    pthread_mutex_t lock;
    struct inbox_task *head, **tail;
    size_t count;
    bool woken;
    void (*wake)(void *arg);
    void *wake_arg;
};

void inbox_init(struct inbox *in, void (*wake)(void *arg), void *arg);
void inbox_close(struct inbox *in);
void inbox_post(struct inbox *in, struct inbox_task *task);
/* Posts a task without waking the owner, for work that nobody is waiting for. The task keeps its place in the queue and
 * runs after the next inbox_post or inbox_wake. */
void inbox_post_quietly(struct inbox *in, struct inbox_task *task);
void inbox_wake(struct inbox *in); /* Wakes the owner if the inbox holds any tasks. */
/* Runs the tasks that are queued at the time of the call, in order, and returns their number. Tasks that are posted in
 * the meantime wait for the next call. */
size_t inbox_drain(struct inbox *in);
