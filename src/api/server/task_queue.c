#include "api/server/task_queue.h"

enum { TASK_QUEUE_TURN_NS = 2 * 1000 * 1000 };

static void task_queue_run(uv_idle_t *idle)
{
    struct task_queue *q = container_of(idle, struct task_queue, idle);
    uint64_t start = uv_hrtime();
    do {
        struct list *next = list_shift(&q->tasks);
        if (!next) {
            uv_idle_stop(idle);
            return;
        }
        struct task *t = container_of(next, struct task, link);
        ACTIVITY_OF(t->activity);
        t->run(t);
    } while (uv_hrtime() - start < TASK_QUEUE_TURN_NS);
}

void task_queue_init(struct task_queue *q, uv_loop_t *loop)
{
    uv_idle_init(loop, &q->idle);
    list_init(&q->tasks);
}

void task_queue_add(struct task_queue *q, struct task *t)
{
    if (!list_empty(&t->link)) return;
    t->activity = activity_current;
    list_push(&q->tasks, &t->link);
    if (!uv_is_closing((uv_handle_t *)&q->idle)) uv_idle_start(&q->idle, task_queue_run);
}

void task_queue_remove(struct task *t)
{
    list_remove(&t->link);
}

void task_queue_close(struct task_queue *q, uv_close_cb closed)
{
    uv_close((uv_handle_t *)&q->idle, closed);
}
