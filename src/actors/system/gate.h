/* The gate: how edge threads (HTTP, node links) reach the core, and how the core's changes reach
 * them.
 *
 * An edge thread never touches the world. It posts a query: on_core runs on the core thread and
 * takes what it needs from the world (references to immutable versions); then `done` runs on the
 * thread that asked. Commands go the same way. Every edge may listen to the feed: all changes, in
 * order, in batches that all listeners share. */
#ifndef LOGSHIP_ACTORS_SYSTEM_GATE_H
#define LOGSHIP_ACTORS_SYSTEM_GATE_H

#include "actors/system/system.h"
#include "base/clock.h"

enum freshness { FRESH_ANY, FRESH_LINEARIZABLE };

struct gate_query {
    struct inbox_task task;
    struct inbox *home; /* of the thread that asks */
    enum freshness freshness;
    void (*on_core)(struct gate_query *a, struct system *s); /* core thread */
    /* Home thread. E_TIMEOUT, E_NOTLEADER: no leader confirmed that the state is current. */
    void (*done)(struct gate_query *a, int status);
    int status;
};

struct feed_change {
    enum event_type type;
    uint64_t revision;
    struct object *before, *after; /* references of the batch */
};
struct feed_batch {
    atomic_uint refs;
    uint64_t first, last; /* revisions; a batch without changes only moves `last` on */
    int64_t time_ms;
    /* A keyframe replaced the state: changes are missing, so drop what was cached. */
    bool reset;
    /* Old values were erased: drop all earlier versions. No change is missing. */
    bool forget;
    size_t count;
    struct feed_change changes[];
};
struct feed_batch *feed_batch_new(size_t capacity); /* refs = 1 */
void feed_batch_ref(struct feed_batch *b);
void feed_batch_unref(struct feed_batch *b);

struct feed_listener {
    struct list link;
    struct inbox *home;
    /* Home thread; the callee gets its own reference. Every revision after that of `started`
     * arrives exactly once, in order. */
    void (*batch)(struct feed_listener *l, struct feed_batch *b);
    /* Home thread, first call: the revision after which batches begin. */
    void (*started)(struct feed_listener *l, uint64_t revision);
    /* Nobody waits for changes there: under load it may get those of pods and Events some milliseconds late. */
    atomic_bool unwatched;
};

/* Reads earlier changes from the log. */
struct history_query {
    struct inbox_task task;
    struct inbox *home;
    const struct kind *kind; /* NULL: all */
    uint64_t from, to;       /* from < revision <= to */
    atomic_bool left;        /* as in a past_query */
    /* Home thread; nonzero: stop, `done` follows. The first batch may begin before `from`. */
    int (*batch)(struct history_query *h, struct feed_batch *b);
    /* 0; E_GONE: older than the log; E_CORRUPT, E_CLOSED. */
    void (*done)(struct history_query *h, int status);
};

/* Reads the objects of one kind as they were at an earlier revision, in order. */
struct snapshot_query {
    struct inbox_task task;
    struct inbox *home;
    const struct kind *kind;
    uint64_t revision;
    atomic_bool left; /* as in a past_query */
    /* Out: references; the caller frees them with object_unref and mem_free. */
    struct object **objects;
    size_t count;
    void (*done)(struct snapshot_query *p, int status);
};

/* Opens the whole state at an earlier moment, to be read through a gate of its own. */
struct past_query {
    struct inbox_task task;
    struct inbox *home;
    const char *moment; /* as proto/scalar/moment.h has it */
    /* Set by any thread when nobody waits for the answer any more: the work ends, and `done` comes soon,
     * with E_CLOSED or the answer. */
    atomic_bool left;
    /* Out. Give the gate back with gate_release. */
    struct gate *gate;
    uint64_t state; /* a number of its own for each state that was ever opened */
    uint64_t revision;
    int64_t time_ms; /* the moment, by which ages are counted */
    /* Home thread. E_INVALID: it is no moment, or not one of the past; E_GONE: no state of that time is
     * kept; E_BUSY: too many moments are being read. `err` says more. */
    void (*done)(struct past_query *q, int status);
    int status;
    struct error err;
};

/* Asks the leader, which gets the reports of the nodes, what some of them said last about their use
 * of CPU and memory. */
struct usage_query {
    struct inbox_task task;
    struct inbox *home;
    size_t count;
    istr *nodes;
    struct usage_report **reports; /* out: a reference for each node; NULL: it has not reported */
    /* Home thread. E_NOTLEADER, E_TIMEOUT: no leader has answered. */
    void (*done)(struct usage_query *q, int status);
    int status;
};

struct gate_status; /* actors/system/gate_status.h */

/* A master's functions are in master/core/core_gate.c; `replay --serve` and tests have their
 * own. */
struct gate {
    void (*query)(struct gate *g, struct gate_query *a);
    /* The leader decides on the command; a follower forwards it. c->done runs on the home thread.
     * On success this master has folded the events, and result->object is the new version, valid
     * for the call. The command is freed after `done`. */
    void (*command)(struct gate *g, struct command *c, struct inbox *home);
    void (*listen)(struct gate *g, struct feed_listener *l);
    void (*history)(struct gate *g, struct history_query *h);
    void (*snapshot)(struct gate *g, struct snapshot_query *p);
    void (*past)(struct gate *g, struct past_query *p); /* NULL: this is a gate to the past */
    void (*release)(struct gate *g, struct gate *past); /* any thread */
    /* Core thread only: from on_core of a query. */
    void (*status)(struct gate *g, struct gate_status *out);
    /* Appends what the core counts, for /metrics (base/metric_text.h). Likewise; may be NULL. */
    void (*metrics)(struct gate *g, struct buf *out);
    /* Why this gate takes no commands (it serves an earlier state), for the error text; else
     * NULL. */
    const char *read_only;
    void (*usage)(struct gate *g, struct usage_query *q); /* NULL: there are no figures here */
    atomic_llong correction_ms; /* of this machine's clock: see gate_wall_s */
    /* Objects are neither read nor written here for now; the status says why. */
    atomic_bool not_serving;
    /* The set of features that not all masters have yet, during an upgrade. Read it with gate_has_feature. */
    atomic_uint missing_features;
    /* Which requests the rules of webhooks and policies may match (admission/rule_index.h); NULL: none. */
    const struct rule_filter *rules;
    /* A gate to the past: who a client is, and what it may do, follows from this later state, so that
     * nobody gets rights back. NULL: from the gate's own. Core thread only. */
    struct world *live;
};

/* Returns whether all masters have the feature (proto/log/features.h). Any thread may call it. */
static inline bool gate_has_feature(const struct gate *g, enum feature f)
{
    return !(atomic_load(&g->missing_features) & feature_bit(f));
}

static inline struct world *gate_live(const struct gate *g, struct system *s)
{
    return g->live ? g->live : system_world(s);
}
/* The time by which the state goes: that of the majority of the masters, should this machine's clock be
 * wrong. Any thread. */
static inline int64_t gate_wall_us(struct gate *g)
{
    return clock_wall_us() + atomic_load(&g->correction_ms) * 1000;
}
static inline int64_t gate_wall_ms(struct gate *g)
{
    return gate_wall_us(g) / 1000;
}
static inline int64_t gate_wall_s(struct gate *g)
{
    return gate_wall_us(g) / 1000000;
}
static inline void gate_query(struct gate *g, struct gate_query *a)
{
    g->query(g, a);
}
static inline void gate_command(struct gate *g, struct command *c, struct inbox *home)
{
    g->command(g, c, home);
}
static inline void gate_listen(struct gate *g, struct feed_listener *l)
{
    g->listen(g, l);
}
static inline void gate_history(struct gate *g, struct history_query *h)
{
    g->history(g, h);
}
static inline void gate_usage(struct gate *g, struct usage_query *q)
{
    g->usage(g, q);
}
static inline void gate_release(struct gate *g, struct gate *past)
{
    g->release(g, past);
}
static inline void gate_snapshot(struct gate *g, struct snapshot_query *p)
{
    g->snapshot(g, p);
}

#endif
