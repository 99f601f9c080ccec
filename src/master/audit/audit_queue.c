#include "master/audit/audit_queue.h"

#include "base/clock.h"

void audit_queue_init(struct audit_queue *q, size_t bytes_max, size_t events_max)
{
    pthread_condattr_t monotonic;
    *q = (struct audit_queue){.bytes_max = bytes_max, .events_max = events_max};
    pthread_mutex_init(&q->lock, NULL);
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&q->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
}

void audit_queue_change(struct audit_queue *q, size_t events_max)
{
    pthread_mutex_lock(&q->lock);
    q->events_max = events_max;
    q->hurries = true;
    pthread_mutex_unlock(&q->lock);
    pthread_cond_signal(&q->changed);
}

/* A few large events must not fill the queue while the backend waits for more. A pause wants SIZE_MAX events. */
static bool has_enough(const struct audit_queue *q)
{
    return q->waiting >= q->wanted || (q->wanted != SIZE_MAX && q->lines.len >= AUDIT_BATCH_BYTES);
}

bool audit_queue_put(struct audit_queue *q, struct str line)
{
    pthread_mutex_lock(&q->lock);
    bool fits = q->events < q->events_max && q->bytes + line.n <= q->bytes_max;
    if (fits) {
        buf_append(&q->lines, line.p, line.n);
        q->bytes += line.n;
        q->events++;
        q->waiting++;
    }
    bool wakes = q->sleeps && has_enough(q);
    if (wakes) q->sleeps = false;
    pthread_mutex_unlock(&q->lock);
    if (wakes) pthread_cond_signal(&q->changed);
    return fits;
}

/* Sleeps until `wanted` events are waiting, the queue is closed, or the deadline `end` passes. If `end` is NULL, there
 * is no deadline. The caller must hold the lock. */
static void sleep_until(struct audit_queue *q, size_t wanted, const struct timespec *end)
{
    int rc = 0;
    q->wanted = wanted;
    while (!has_enough(q) && !q->closing && !(end && q->hurries) && !rc) {
        q->sleeps = true;
        rc = end ? pthread_cond_timedwait(&q->changed, &q->lock, end)
                 : pthread_cond_wait(&q->changed, &q->lock);
    }
    q->sleeps = false;
    if (end) q->hurries = false;
}

size_t audit_queue_take(struct audit_queue *q, size_t wanted, unsigned gather_ms, struct buf *lines)
{
    pthread_mutex_lock(&q->lock);
    sleep_until(q, 1, NULL);
    struct timespec end = clock_deadline(gather_ms);
    sleep_until(q, wanted, &end);
    struct buf empty = *lines;
    size_t count = q->waiting;
    *lines = q->lines;
    q->lines = empty;
    q->waiting = 0;
    pthread_mutex_unlock(&q->lock);
    return count;
}

void audit_queue_done(struct audit_queue *q, size_t events, size_t bytes)
{
    pthread_mutex_lock(&q->lock);
    q->events -= events;
    q->bytes -= bytes;
    pthread_mutex_unlock(&q->lock);
}

bool audit_queue_pause(struct audit_queue *q, unsigned ms)
{
    struct timespec end = clock_deadline(ms);
    pthread_mutex_lock(&q->lock);
    sleep_until(q, SIZE_MAX, &end);
    bool open = !q->closing;
    pthread_mutex_unlock(&q->lock);
    return open;
}

void audit_queue_close(struct audit_queue *q)
{
    pthread_mutex_lock(&q->lock);
    q->closing = true;
    pthread_mutex_unlock(&q->lock);
    pthread_cond_signal(&q->changed);
}
