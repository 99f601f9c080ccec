/* The names of objects that a controller has to reconcile, each at most once in the queue.
 *
 * Whatever changes about an object, the controller adds its name (work_queue_add). In its turn it
 * takes an item, compares the wanted state with the actual one, and sends commands about the
 * difference (work_item_send). While commands of an item are in flight the item is not taken again.
 * After the last answer it is taken once more: at once, or later if a command failed: after a second,
 * and up to a minute if commands are refused again and again. So the controller keeps no record of
 * what it tried.
 *
 * Core thread only. Free the queue after the system, whose last answers still reach it. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_WORK_QUEUE_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_WORK_QUEUE_H

#include "actors/controllers/common/delay_queue.h"
#include "actors/system/system.h"
#include "base/histogram.h"

struct work_item;
typedef void work_answered_fn(struct work_item *item, const struct command *c,
                              const struct result *r);

struct work_queue {
    struct system *system;
    istr user; /* in whose name commands are sent */
    /* May be NULL: called for each command that was done or refused, before its item is due again.
     * Not for refusals that say nothing about the command, such as a change of the leader. */
    work_answered_fn *answered;
    uint32_t pause_ms; /* an item is not due for so long after its last command, whatever changes */
    uint32_t in_flight; /* commands without an answer, of all items */
    struct delay_queue delays;
    struct map items; /* by kind, namespace and name */
    struct buf key;   /* reused for looking them up */
    uint64_t now_ms;  /* of the last work_queue_take */
    /* For metrics: items that became due, or were tried again after a failure; for how long they were due. */
    uint64_t added, retried;
    struct histogram waits;
};

struct work_item {
    struct delay_queue_item delay;
    struct work_queue *queue;
    const struct kind *kind;
    istr ns;           /* NULL: cluster-scoped */
    uint64_t added_ms; /* since when it is due; 0: it is not, or was to wait */
    uint64_t paused_until_ms;
    uint64_t cause;     /* the revision of the last change for which it was added */
    uint32_t in_flight; /* commands without an answer, and one while the item is being reconciled */
    bool failed;        /* one of these commands failed ... */
    bool refused;       /* ... by a decision about it, which may well be the same next time */
    bool is_retry;      /* a command of the attempt before failed */
    uint8_t refusals;   /* attempts in a row that ended so */
    uint32_t key_len, name_at;
    char key[]; /* ends with the name */
};

void work_queue_init(struct work_queue *q, struct system *s, const char *user);
void work_queue_free(struct work_queue *q);
/* Removes every item without a command in flight. For a change of the leader. */
void work_queue_clear(struct work_queue *q);

/* Adds an object, which need not exist. Does nothing on a follower: a new leader adds all objects
 * anyway. `cause`: the revision of the change for which it is added, 0 if there is none. */
void work_queue_add(struct work_queue *q, const struct kind *kind, istr ns, struct str name,
                    uint64_t cause);
/* Adds every existing object of the kind. */
void work_queue_add_all(struct work_queue *q, const struct kind *kind);

/* The number of items that are due. Walks over them all. */
size_t work_queue_depth(const struct work_queue *q);

/* Items that wait for a later time are due now: something changed that many of them may wait for. */
void work_queue_wake(struct work_queue *q);

/* The next item that is due, or NULL. The caller ends with work_item_done. */
struct work_item *work_queue_take(struct work_queue *q, uint64_t now_ms);
void work_item_done(struct work_item *item);

/* Sends a command that belongs to the item; only between take and done. A command without a cause gets
 * the item's. */
void work_item_send(struct work_item *item, struct command *c);
/* Whether there was a command since the item was taken. */
static inline bool work_item_has_sent(const struct work_item *item)
{
    return item->in_flight > 1 || item->failed;
}
/* The item is due again at this time, even if nothing changes until then. */
void work_item_requeue_at(struct work_item *item, uint64_t due_ms);
/* The same, to look again at something that the controller is not told about. Call it after the item's commands: if
 * there are any, their answers make the item due, and a short interval would undo the pause after a refusal. */
void work_item_poll_at(struct work_item *item, uint64_t due_ms);
/* A command that creates the item's object, or another one that belongs to it. Takes the body. */
struct command *work_item_create(const struct work_item *item, const struct kind *kind, istr ns,
                                 struct str name, struct doc *body);

static inline struct str work_item_name(const struct work_item *item)
{
    return (struct str){item->key + item->name_at, item->key_len - item->name_at};
}

#endif
