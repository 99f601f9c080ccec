/* Logship is built from three kinds of actors. Each one owns its state and reacts to one message at a time.
 *
 *                commands                  events
 *     clients -------------> OBJECTS ----------------> Raft log
 *        ^                    |  ^ ^                      |
 *        |      changes       |  | '---- fold, once ------'
 *        '---- (watches) -----+  |       committed
 *                             |  |
 *                     changes |  | commands
 *                             v  |              pods, over TCP
 *                          SUBSCRIBERS  ------------------------>  REMOTE NODES
 *              (scheduler, controllers, <------------------------
 *                     node connections)         status reports
 *
 * 1. Objects (struct actor, actors/objects). Every Pod, Deployment and other API object is an actor with a mailbox.
 *    It decides each command against its current state, and either rejects the command or emits events. Its state
 *    changes only after Raft has committed those events, by folding them. Every master folds the same events in the
 *    same way, which is why any earlier state can be rebuilt from the log.
 *
 * 2. Subscribers (struct subscriber, actors/controllers and actors/scheduler). A subscriber receives every committed
 *    change in log order and keeps its own indexes. It never modifies an object: on the leader, it sends commands
 *    like any client.
 *
 * 3. Remote nodes (actors/remote_nodes/remotes.h). A node agent is an actor in another process, whose mailbox is a
 *    TCP connection that carries msgpack messages (proto/node/node_message.h). On the leader, one subscriber
 *    represents all nodes: it sends each node the changes to its pods, and turns the node's reports into commands.
 *
 * Objects and subscribers run on the master's core thread, without locks and without I/O. The actor system
 * (actors/system/system.h) delivers their commands and batches the resulting events into log entries. */
#pragma once

#include "base/list.h"
#include "base/tree.h"
#include "proto/log/event.h"

struct command;

enum { ACTOR_NAME_MAX = 512 }; /* This is longer than any valid object name. */

/* The actor of one API object. The world (actors/objects/world/world.h) owns it, and frees it when the object has been
 * removed and no command is waiting for it. */
struct actor {
    /* Links the actor into the by_name tree of its kind, unless `unsorted` is set. */
    struct tree_node node;
    /* The current version of the object. It is NULL until the creation has been committed. */
    struct object *object;
    /* On the leader, this is the command whose events are not committed yet. */
    struct command *persisting;
    /* On the leader, later commands wait here until `persisting` has been committed. */
    struct list mailbox;
    /* The length of the mailbox, plus one while a command is being decided. Unless it is 0, the actor is kept. */
    uint32_t waiting;
    /* Set while a new actor waits to be inserted into its kind's tree of names (struct kind_actors in world.h). Until
     * then it is in that kind's `unsorted` array, at the index that node.priority holds. */
    bool unsorted;
    /* The kind, namespace and name, taken from the first object that had this name. */
    union {
        struct ident id;
        struct {
            IDENT_MEMBERS
        };
    };
};

static inline struct str actor_name(const struct actor *a)
{
    return (struct str){a->name, a->name_len};
}

/* The effect of one folded event, as subscribers and watches see it. It is valid only during the call. */
struct change {
    enum event_type type;
    uint64_t revision;
    int64_t time_ms;
    /* The user, request and cause that the log records for the event. */
    const struct txn *txn;
    /* The versions of the object. `before` is NULL for a creation, and `after` is NULL for a removal. */
    struct object *before;
    struct object *after;
};

/* Returns whether the object had this body before the change and no longer has it. Code that caches a body must
 * release it at that point, because the old value may be erased. */
static inline bool change_gives_up(const struct change *c, const struct doc *body)
{
    return c->before && c->before->body == body && (!c->after || c->after->body != body);
}

/* A place in the name order of one kind, from which a walk continues in a later turn (world_resume). It stays valid
 * whatever happens to the objects. {0} is the start. */
struct world_cursor {
    istr ns;
    uint32_t name_len; /* The length of the last visited name, or 0 at the start. */
    char name[ACTOR_NAME_MAX];
};

/* How far the delivery of existing objects to one subscriber has come (world_catch_up.c). */
struct catch_up {
    const struct kind *kinds[12];
    unsigned count; /* The length of `kinds`, or 0 if the subscriber takes every kind. */
    unsigned done;  /* The number of kinds that have been delivered completely. */
    struct world_cursor cursor;
};

/* A subscriber sees every change in order. Some subscribers keep an index on every master; controllers and the
 * scheduler exist only on the leader. All callbacks except `changed` may be NULL. */
struct subscriber {
    struct list link;
    const char *name;
    /* Called for each folded event. */
    void (*changed)(struct subscriber *s, const struct change *c);
    /* Called after the last change of a log entry. */
    void (*entry_done)(struct subscriber *s);
    /* Called after a keyframe has replaced the whole state. The subscriber must rebuild its indexes. */
    void (*restored)(struct subscriber *s);
    /* Called when this master gains or loses the leadership. */
    void (*lead)(struct subscriber *s, bool leads);
    /* Called in each round of the leader's event loop. This is where the subscriber sends its commands, until
     * system_turn_is_over. */
    void (*turn)(struct subscriber *s, uint64_t now_ms);
    /* The keys of the kinds that the subscriber indexes, separated by spaces, or "*" for all kinds. Reading their
     * objects in `restored` could take seconds. The subscriber instead receives them afterwards through `changed`, over
     * many turns and one kind after the other, as if they had just been created (world_catch_up). It may be NULL. */
    const char *takes;
    /* The other subscribers receive no existing pods or nodes while this one is behind. */
    bool is_urgent;
    /* The subscriber does not lead while any other is behind. */
    bool starts_last;
    /* Not all objects have been delivered yet. Until they are, the subscriber does not lead and gets no turns. */
    bool behind;
    /* The value that was last passed to `lead`. */
    bool leads;
    struct catch_up catch_up;
};
