/* A queue of the names of objects that a controller has to reconcile. Each name is queued at most once.
 *
 * Whenever anything about an object changes, the controller adds its name with work_queue_add. In its turn, the
 * controller takes an item, compares the desired state with the actual state, and sends commands with work_item_send.
 * An item is not taken again while its commands are in flight.
 *
 * When the last command has completed, the item is queued once more. Normally it is due immediately. If a command
 * failed, it is due after one second, and repeated rejections increase that delay to about a minute. The controller
 * therefore needs no record of what it has tried.
 *
 * Only the core thread may use the queue. Free it after the actor system, which still delivers its last results to the
 * queue. */
#pragma once

#include "actors/controllers/common/delay_queue.h"
#include "actors/system/system.h"
#include "base/histogram.h"

struct work_item;
typedef void work_answered_fn(struct work_item *item, const struct command *c,
                              const struct result *r);

struct work_queue {
    struct system *system;
    istr user; /* The user in whose name commands are sent. */
    /* Called for each command that was applied or rejected, before its item is due again. It is not called for failures
     * that say nothing about the command itself, such as a leader change. It may be NULL. */
    work_answered_fn *answered;
    /* The minimum time between an item's last command and its next reconciliation under load (pace_next_write). */
    uint32_t pause_ms;
    uint32_t in_flight; /* The number of commands, across all items, that have not completed. */
    /* Nothing is queued until the controller leads, because it then queues all objects anyway. */
    bool is_closed;
    struct list scans;      /* The unfinished scans, which advance in rotation. */
    struct map scan_by_key; /* The same scans, by what they walk and call. */
    struct delay_queue delays;
    struct map items; /* The items, keyed by kind, namespace and name. */
    struct buf key;   /* A scratch buffer for building keys of `items`. */
    uint64_t now_ms;  /* The time that was passed to the last work_queue_take. */
    /* These metrics count the items that became due and those that were retried after a failure. `waits` records how
     * long due items waited to be taken. */
    uint64_t added, retried;
    struct histogram waits;
};

struct work_item {
    struct delay_queue_item delay;
    struct work_queue *queue;
    const struct kind *kind;
    istr ns; /* The object's namespace, or NULL if it is cluster-scoped. */
    /* The time at which the item became due. It is 0 if the item is not due, or if it was queued with a delay. */
    uint64_t added_ms;
    uint64_t paused_until_ms;
    uint64_t rested_ms; /* The state of pace_next_write, for which the item is kept until then. */
    uint64_t cause;     /* The revision of the last change for which the item was queued. */
    /* The number of the item's commands that have not completed, plus one while the item is being reconciled. */
    uint32_t in_flight;
    bool failed; /* A command of the current attempt has failed. */
    /* A command of the current attempt was rejected on its merits, so a retry may well fail in the same way. */
    bool refused;
    bool is_retry; /* A command of the previous attempt failed. */
    /* The number of consecutive attempts that ended with `refused` set. Each one doubles the retry delay. */
    uint8_t refusals;
    uint32_t key_len, name_at;
    char key[]; /* The item's key in the queue's map. It ends with the object's name. */
};

void work_queue_init(struct work_queue *q, struct system *s, const char *user);
void work_queue_free(struct work_queue *q);
/* Removes every item that has no command in flight. It is called when the leadership changes. */
void work_queue_clear(struct work_queue *q);

/* Queues an object, which need not exist. `cause` is the revision of the triggering change, or 0 if there is none. Does
 * nothing on a follower, because a new leader queues all objects anyway. */
void work_queue_add(struct work_queue *q, const struct kind *kind, istr ns, struct str name,
                    uint64_t cause);
/* `cause` is the one given to work_queue_scan, or the object's revision if that was 0. */
typedef void work_visit_fn(struct work_queue *q, const struct object *o, uint64_t cause);
/* Calls `visit` for every object of the kind in namespace `ns`, or in all namespaces if `ns` is NULL. If `visit` is
 * NULL, each object is queued. The calls are spread over the controller's next turns, so this function takes constant
 * time. However often the same scan is requested while it is under way, it runs only once more. */
void work_queue_scan(struct work_queue *q, const struct kind *kind, istr ns, work_visit_fn *visit,
                     uint64_t cause);
/* Queues every existing object of the kind, through a scan. */
void work_queue_add_all(struct work_queue *q, const struct kind *kind);
/* Visits the next object of a scan. Returns false if there was no scan. */
bool work_queue_scan_next(struct work_queue *q);
void work_queue_drop_scans(struct work_queue *q);

/* Returns the number of items that are due. It takes linear time. */
size_t work_queue_depth(const struct work_queue *q);

/* Returns the next item that is due, or NULL if there is none. The caller must finish the item with work_item_done. */
struct work_item *work_queue_take(struct work_queue *q, uint64_t now_ms);
void work_item_done(struct work_item *item);

/* Sends a command on behalf of the item. It may only be called between work_queue_take and work_item_done. A command
 * without a cause inherits the item's cause. */
void work_item_send(struct work_item *item, struct command *c);
/* Returns whether a command that was sent since the item was taken is still in flight or has failed. */
static inline bool work_item_has_sent(const struct work_item *item)
{
    return item->in_flight > 1 || item->failed;
}
/* Returns whether the reconciliation of a large object must stop for now (system_turn_is_over). If so, the item is
 * reconciled again after the other due items, once its commands have completed. */
bool work_item_yields(struct work_item *item);
/* Schedules the item to be reconciled again at `due_ms`, even if nothing changes before then. */
void work_item_requeue_at(struct work_item *item, uint64_t due_ms);
/* Works like work_item_requeue_at, for polling something whose changes the controller is not notified of. Call it after
 * sending the item's commands. If there were any, it does nothing, because their completion requeues the item and a
 * short polling interval would defeat the backoff after a rejection. */
void work_item_poll_at(struct work_item *item, uint64_t due_ms);
/* Returns a command that creates the item's object, or another object that belongs to it. The command takes ownership
 * of `body`. */
struct command *work_item_create(const struct work_item *item, const struct kind *kind, istr ns,
                                 struct str name, struct doc *body);

static inline struct str work_item_name(const struct work_item *item)
{
    return (struct str){item->key + item->name_at, item->key_len - item->name_at};
}
