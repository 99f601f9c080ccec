#include "base/inbox.h"

void inbox_init(struct inbox *in, void (*wake)(void *arg), void *arg)
{
    *in = (struct inbox){.wake = wake, .wake_arg = arg};
    pthread_mutex_init(&in->lock, NULL);
    in->tail = &in->head;
}

void inbox_close(struct inbox *in)
{
    pthread_mutex_destroy(&in->lock);
}

/* Queues the task, unless it is NULL, and wakes the owner if `wake` is set. */
static void inbox_add(struct inbox *in, struct inbox_task *task, bool wake)
{
    pthread_mutex_lock(&in->lock);
    if (task) {
        task->next = NULL;
        *in->tail = task;
        in->tail = &task->next;
        in->count++;
    }
    wake = wake && in->head && !in->woken;
    in->woken |= wake;
    pthread_mutex_unlock(&in->lock);
    if (wake && in->wake) in->wake(in->wake_arg);
}

void inbox_post(struct inbox *in, struct inbox_task *task)
{
    inbox_add(in, task, true);
}

void inbox_post_quietly(struct inbox *in, struct inbox_task *task)
{
    inbox_add(in, task, false);
}

void inbox_wake(struct inbox *in)
{
    inbox_add(in, NULL, true);
}

size_t inbox_drain(struct inbox *in)
{
    pthread_mutex_lock(&in->lock);
    struct inbox_task *task = in->head;
    in->head = NULL;
    in->tail = &in->head;
    in->count = 0;
    in->woken = false;
    pthread_mutex_unlock(&in->lock);
    size_t n = 0;
    while (task) {
        /* `next` is read first because `run` may free the task. */
        struct inbox_task *next = task->next;
        task->run(task);
        task = next;
        n++;
    }
    return n;
}
