/* The queue between threads: any thread posts a task, the thread that owns the inbox runs it.
 *
 * A task is embedded in the structure that it is about, which belongs to the owner of the inbox
 * from inbox_post on. The inbox has no limit of its own: the posting code bounds what it has under
 * way. `wake` is called on the posting thread, and once only until the next inbox_drain;
 * with libuv it is uv_async_send. */
#ifndef LOGSHIP_BASE_INBOX_H
#define LOGSHIP_BASE_INBOX_H

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>

struct inbox_task {
    struct inbox_task *next;
    void (*run)(struct inbox_task *); /* on the owner's thread; may free the task */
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
/* For what nobody waits for: it runs, in its order, after the next inbox_post or inbox_wake. */
void inbox_post_quietly(struct inbox *in, struct inbox_task *task);
void inbox_wake(struct inbox *in); /* if it has tasks */
/* Runs the tasks that are there at the call, in order; returns their number. Tasks that are posted
 * meanwhile wait for the next call. */
size_t inbox_drain(struct inbox *in);

#endif
