#include "base/inbox.h"

#include "base/budget.h"
#include "base/inbox_budget.h"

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

struct drain {
    const struct budget *budget; /* The limit, or NULL if there is none. */
    bool has_yielded;
};
static thread_local struct drain current_drain;

bool inbox_task_yields(void)
{
    return current_drain.has_yielded =
               current_drain.budget && budget_is_spent(current_drain.budget);
}

bool inbox_task_has_yielded(void)
{
    return current_drain.has_yielded;
}

/* Puts a chain of tasks back, ahead of those that were posted in the meantime. */
static void inbox_put_back(struct inbox *in, struct inbox_task *first, struct inbox_task **tail,
                           size_t count)
{
    pthread_mutex_lock(&in->lock);
    *tail = in->head;
    if (!in->head) in->tail = tail;
    in->head = first;
    in->count += count;
    pthread_mutex_unlock(&in->lock);
    inbox_wake(in);
}

static size_t inbox_run(struct inbox *in, const struct budget *budget)
{
    pthread_mutex_lock(&in->lock);
    struct inbox_task *task = in->head, **tail = in->tail;
    size_t count = in->count, n = 0;
    in->head = NULL;
    in->tail = &in->head;
    in->count = 0;
    in->woken = false;
    pthread_mutex_unlock(&in->lock);
    const struct drain outer = current_drain;
    current_drain = (struct drain){.budget = budget};
    while (task) {
        /* `next` is read first because `run` may free the task. */
        struct inbox_task *next = task->next;
        task->run(task);
        if (current_drain.has_yielded) break;
        task = next;
        n++;
        if (task && budget && budget_is_spent(budget)) break;
    }
    current_drain = outer;
    if (task) inbox_put_back(in, task, tail, count - n);
    return n;
}

size_t inbox_drain(struct inbox *in)
{
    return inbox_run(in, NULL);
}

void inbox_drain_some(struct inbox *in)
{
    const struct budget budget = budget_of_ms(BUDGET_PHASE_MS);
    inbox_run(in, &budget);
}
