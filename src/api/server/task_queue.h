/* Runs long work in short steps, so that it does not block the event loop. Each iteration of the loop runs steps of the
 * queued tasks in round-robin order for a few milliseconds at most, and then polls its sockets again. */
#pragma once

#include "base/activity.h"
#include "base/list.h"

#include <uv.h>

struct task {
    struct list link;
    /* Runs one step, which should take well under a millisecond. To get another step, it calls task_queue_add again. */
    void (*run)(struct task *t);
    struct activity activity; /* The activity that queued the step. */
};
struct task_queue {
    uv_idle_t idle; /* This handle is active while tasks are queued. */
    struct list tasks;
};
void task_queue_init(struct task_queue *q, uv_loop_t *loop);
/* Queues the task, unless it is already queued. */
void task_queue_add(struct task_queue *q, struct task *t);
/* Removes the task if it is queued. The link of a task that was never added must have been initialized with
 * list_init. */
void task_queue_remove(struct task *t);
/* Closes the queue, after which no more steps run. */
void task_queue_close(struct task_queue *q, uv_close_cb closed);
