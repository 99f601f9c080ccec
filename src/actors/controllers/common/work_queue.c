#include "actors/controllers/common/work_queue.h"

#include "actors/controllers/common/controller.h"
#include "actors/system/pace.h"
#include "base/backoff.h"
#include "base/mem.h"
#include "proto/schema/kind_holds.h"

enum { RETRY_MS = 1000, RETRY_MAX_MS = 64 * 1000 };

void work_queue_init(struct work_queue *q, struct system *s, const char *user)
{
    *q = (struct work_queue){.system = s, .user = istr_of(user), .waits.scale = &histogram_waits};
    delay_queue_init(&q->delays);
    list_init(&q->scans);
}

static void item_free(struct work_item *item)
{
    delay_queue_remove(&item->delay);
    map_del(&item->queue->items, item->key, item->key_len);
    kind_release(item->kind);
    mem_free(item);
}

void work_queue_clear(struct work_queue *q)
{
    struct work_item *item;
    for (size_t i = 0; (item = map_next(&q->items, &i));)
        if (!item->in_flight) item_free(item);
    work_queue_drop_scans(q);
}

void work_queue_free(struct work_queue *q)
{
    work_queue_clear(q);
    map_free(&q->items);
    buf_free(&q->key);
}

/* The prefix of an item's key. The item holds its kind and namespaces are never freed, so addresses suffice. */
struct item_scope {
    const struct kind *kind;
    istr ns;
};

static struct work_item *item_find_or_make(struct work_queue *q, const struct kind *kind, istr ns,
                                           struct str name)
{
    struct item_scope scope = {kind, ns};
    buf_clear(&q->key);
    buf_append(&q->key, &scope, sizeof scope);
    buf_append(&q->key, name.p, name.n);
    struct work_item *item = map_get(&q->items, q->key.data, q->key.len);
    if (item) return item;
    item = mem_zalloc(sizeof *item + q->key.len);
    memcpy(item->key, q->key.data, q->key.len);
    item->key_len = (uint32_t)q->key.len;
    item->queue = q;
    item->kind = kind_retain(kind);
    item->ns = ns;
    item->name_at = sizeof scope;
    delay_queue_item_init(&item->delay);
    map_put(&q->items, item->key, item->key_len, item);
    return item;
}

static void item_is_due(struct work_item *item)
{
    struct work_queue *q = item->queue;
    if (item->paused_until_ms > q->now_ms) {
        q->added += list_empty(&item->delay.link);
        delay_queue_add_at(&q->delays, &item->delay, item->paused_until_ms);
        return;
    }
    delay_queue_add(&q->delays, &item->delay);
    if (item->added_ms) return;
    item->added_ms = controller_now_ms(q->system);
    q->added++;
}

void work_queue_add(struct work_queue *q, const struct kind *kind, istr ns, struct str name,
                    uint64_t cause)
{
    if (q->is_closed || !system_leads(q->system)) return;
    struct work_item *item = item_find_or_make(q, kind, ns, name);
    item->cause = cause;
    if (!item->in_flight) item_is_due(item);
}

size_t work_queue_depth(const struct work_queue *q)
{
    size_t count = 0;
    list_each(it, &q->delays.ready) count++;
    return count;
}

struct work_item *work_queue_take(struct work_queue *q, uint64_t now_ms)
{
    q->now_ms = now_ms;
    struct delay_queue_item *next;
    struct work_item *item;
    do {
        /* Skip items with commands in flight. They are queued again when their last command completes. */
        next = delay_queue_take(&q->delays, now_ms);
        if (!next) return NULL;
        item = container_of(next, struct work_item, delay);
    } while (item->in_flight);
    if (item->added_ms && now_ms >= item->added_ms)
        histogram_add(&q->waits, now_ms - item->added_ms);
    item->added_ms = 0;
    /* This count is held until work_item_done, because a rejection may arrive synchronously and must not free the
     * item. */
    item->in_flight++;
    return item;
}

static void item_answered(struct work_item *item)
{
    if (--item->in_flight) return;
    struct work_queue *q = item->queue;
    q->retried += item->failed;
    if (item->failed)
        delay_queue_add_at(&q->delays, &item->delay,
                           q->now_ms + backoff_delay(RETRY_MS, RETRY_MAX_MS, item->refusals));
    else
        item_is_due(item);
    if (!item->refused)
        item->refusals = 0;
    else if (item->refusals < UINT8_MAX)
        item->refusals++;
    item->is_retry = item->failed;
    item->failed = item->refused = false;
}

static bool is_decision(const struct result *r)
{
    return r->http != 429 && r->http < 503;
}

static void on_answer(struct command *c, const struct result *r)
{
    struct work_item *item = c->data;
    item->queue->in_flight--;
    if (item->queue->answered && is_decision(r)) item->queue->answered(item, c, r);
    /* A conflict (409) or an object that is already gone is not a failure, so the item is reconciled again without a
     * retry delay. */
    bool fine = r->http == 409 || (r->http == 404 && c->op != COMMAND_CREATE);
    if ((r->http >= 400 && !fine) || r->is_futile) {
        item->failed = true;
        item->refused |= is_decision(r);
    }
    item_answered(item);
}

void work_item_send(struct work_item *item, struct command *c)
{
    if (!c->cause) c->cause = item->cause;
    c->done = on_answer;
    c->data = item;
    struct work_queue *q = item->queue;
    /* The commands of one reconciliation count as one write. */
    if (item->in_flight <= 1)
        item->paused_until_ms =
            pace_next_write(q->system, &item->rested_ms, q->pause_ms, q->now_ms);
    item->in_flight++;
    q->in_flight++;
    system_send(q->system, c);
}

void work_item_done(struct work_item *item)
{
    /* An item whose commands completed synchronously must also be kept until its pause is over. */
    if (work_item_has_sent(item) || item->paused_until_ms > item->queue->now_ms) {
        item_answered(item);
        return;
    }
    if (item->rested_ms > item->queue->now_ms) work_item_requeue_at(item, item->rested_ms);
    if (list_empty(&item->delay.link))
        item_free(item);
    else
        item->in_flight = 0, item->is_retry = false;
}

bool work_item_yields(struct work_item *item)
{
    if (!system_turn_is_over(item->queue->system)) return false;
    if (!work_item_has_sent(item)) delay_queue_add(&item->queue->delays, &item->delay);
    return true;
}

void work_item_requeue_at(struct work_item *item, uint64_t due_ms)
{
    delay_queue_add_at(&item->queue->delays, &item->delay, due_ms);
}

void work_item_poll_at(struct work_item *item, uint64_t due_ms)
{
    if (!work_item_has_sent(item)) work_item_requeue_at(item, due_ms);
}

struct command *work_item_create(const struct work_item *item, const struct kind *kind, istr ns,
                                 struct str name, struct doc *body)
{
    struct command *c = command_new(COMMAND_CREATE, kind, ns, name, item->queue->user);
    c->body = body;
    return c;
}
