/* Watches, which stream changes to clients.
 *
 * The hub keeps the newest batches of the feed in a ring buffer. A watch goes through phases: it sends the existing
 * objects (if the client named no revision), then the changes from the log that are older than the ring, and then the
 * ring. After that it is live, and is registered under a topic (kind, namespace and name), so that a change costs time
 * only for the watches of matching topics. Until it is live, a watch pulls its events and pauses whenever its client
 * reads slowly. A live watch whose client falls behind goes back to pulling. The HTTP server disconnects a client that
 * reads nothing at all (stall_ms). */
#pragma once

#include "api/encoding/status.h"
#include "api/read/filter.h"
#include "api/server/core_access.h"
#include "base/burst.h"

enum {
    RING_BATCHES = 4096,
    RING_CHANGES = 65536,
    /* The limits for the replaced versions in the ring. A recording has few watches, and may run on a laptop. */
    RING_BYTES = 64 << 20,
    RING_RECORDING_BYTES = 2 << 20,
    /* Kubernetes compacts changes after this time. Older ones stay only in a ring of at most RING_OLD_BYTES. */
    RING_RECENT_MS = 5 * 60 * 1000,
    RING_OLD_BYTES = 2 << 20,
    /* A pulling watch pauses when more than this many bytes are buffered for its client. */
    WATCH_AHEAD = 1024 * 1024,
    /* A live watch goes back to pulling when more than this many bytes are buffered for its client. */
    WATCH_LAG_MAX = 2 * 1024 * 1024
};

enum watch_phase { WATCH_OBJECTS, WATCH_HISTORY, WATCH_RING, WATCH_LIVE, WATCH_OVER };

struct watch {
    struct list link;        /* Links the watch into the hub's list of all watches. */
    struct list by_topic;    /* Links a live watch into its topic. */
    struct topic *topic;     /* The watch's topic, or NULL if the watch is not live. */
    struct request *request; /* The request that owns this watch as its state. */
    struct watch_hub *hub;
    struct encoder encoder;
    struct filter filter;
    char *ns, *name; /* The watched namespace and name. NULL matches any. */
    enum watch_phase phase;
    uint64_t at; /* Every change up to this revision has been handled. */
    /* The existing objects, which are sent in the WATCH_OBJECTS phase. */
    struct object **objects;
    size_t count, next;
    /* The events that wait for a conversion webhook, or NULL if the kind has no such webhook. */
    struct watch_backlog *backlog;
    struct history_query history;
    bool history_running;
    bool history_cut; /* The history query was stopped early because the client reads slowly. */
    /* An event has been sent. In Table format, only the first event has the column definitions. */
    bool columns_sent;
    bool bookmarks;      /* The value of ?allowWatchBookmarks. */
    bool initial_events; /* The value of ?sendInitialEvents. */
    bool failed;         /* An ERROR event was sent, and the watch ends at the next tick. */
    bool is_of_leases;   /* The watch counts in the hub's lease_watches. */
    bool lags;           /* The watch is live, but its client reads too slowly. */
    uint64_t bookmark_ms, end_ms;
};

/* Another consumer of the feed on the hub's thread, to which the hub forwards the batches. */
struct hub_listener {
    struct list link;
    /* Called after the hub has processed the batch. */
    void (*batch)(struct hub_listener *f, const struct feed_batch *b);
};

struct watch_hub {
    struct api *api;
    struct feed_listener listener;
    bool started, closing, some_lag;
    /* The ring holds every change with first_after < revision <= last. */
    uint64_t first_after, last;
    struct feed_batch *ring[RING_BATCHES];
    size_t replaced_bytes;
    size_t head, batches, changes;
    /* The batch that follows the ring while it is being sent to the live watches, or NULL. That can take several
     * iterations of the event loop, and `dispatched` counts its changes that have been sent. */
    const struct feed_batch *dispatching;
    size_t dispatched;
    struct burst burst;
    struct map topics;
    struct list watches, listeners;
    unsigned lease_watches; /* This also counts the watches of Leases that have not begun. */
};

/* Creates a hub and subscribes it to the feed. */
struct watch_hub *watch_hub_new(struct api *a);
void watch_hub_close(struct watch_hub *h); /* Ends every watch and stops processing the feed. */
/* Ends every watch, but keeps processing the feed. */
void watch_hub_end_all(struct watch_hub *h);
void watch_hub_free(struct watch_hub *h);
/* Sends periodic bookmarks, and ends the watches that have timed out, have failed, or need a conversion that was
 * enabled after they started. While this master is not serving, it ends all watches. */
void watch_hub_tick(struct watch_hub *h, uint64_t now_ms);
/* Ends all watches of the kind. */
void watch_hub_end_kind(struct watch_hub *h, const struct kind *kind);
/* Lets the core know whether the hub has any watches. Call it after adding or removing one. */
void watch_hub_note_watches(struct watch_hub *h);
void watch_hub_listen(struct watch_hub *h, struct hub_listener *f);
/* watch_hub_find returns the ring index of the first batch with a change after `revision`, which must not be less than
 * h->first_after. watch_hub_batch returns the batch at an index, or NULL past the last one. */
size_t watch_hub_find(const struct watch_hub *h, uint64_t revision);
struct feed_batch *watch_hub_batch(const struct watch_hub *h, size_t index);

/* Sends events until the watch is live, has ended, or has to wait (watch_phases.c). */
void watch_pump(struct watch *w);
void watch_pump_later(struct watch *w); /* Schedules watch_pump as a separate task. */
/* Returns whether the watch may need changes to Secrets that are so old that Kubernetes would have compacted them. It
 * can return true even if there were no such changes. */
bool watch_needs_old_secrets(const struct watch *w);
void watch_end(struct watch *w); /* Ends the stream cleanly. The call may free `w`. */
/* Sends an ERROR event and then ends the watch. */
void watch_fail(struct watch *w, const struct status *s);
/* Fails the watch with 410 "too old resource version". */
void watch_too_old(struct watch *w);

/* A cache of the encodings of one change, each created when the first watch needs it (watch_events.c). */
enum { ENCODED_EVENTS_MAX = 8 };
struct encoded_events {
    struct {
        unsigned form;
        bool protobuf;
        const char *type; /* The event type, such as "ADDED". */
        const struct kind_version *version;
        struct buf line;
        bool failed; /* Encoding failed, and `line` holds an ERROR event that says why. */
    } items[ENCODED_EVENTS_MAX];
    unsigned count;
};
void encoded_events_free(struct encoded_events *r);
/* Returns whether the object has the watch's kind, namespace and name. Selectors are not checked. */
bool watch_is_about(const struct watch *w, const struct object *o);
/* Returns the number of bytes that wait for the client or for a conversion webhook. */
size_t watch_queued(const struct watch *w);
/* Returns whether the object passes watch_is_about and matches the watch's selectors. */
bool watch_matches(const struct watch *w, const struct object *o);
/* Sends the event that the change causes for this watch, if any. Returns the number of bytes buffered for the client,
 * or possibly 0 if nothing was sent. */
size_t watch_send_change(struct watch *w, const struct feed_change *c, struct encoded_events *r);
/* Sends an ADDED event if the object matches the watch. */
void watch_send_added(struct watch *w, struct object *o);
void watch_send_bookmark(struct watch *w, uint64_t revision, bool initial_end);
void watch_send_error(struct watch *w, const struct status *s);

/* These two functions are like their watch_send_ counterparts, but bypass the conversion backlog. */
size_t watch_write_change(struct watch *w, const struct feed_change *c, struct encoded_events *r);
void watch_write_bookmark(struct watch *w, uint64_t revision, bool initial_end);

/* --- watch_backlog.c --- */
struct watch_backlog *watch_backlog_new(void);
void watch_backlog_free(struct watch_backlog *b);
/* Queues a change until its objects are converted. A change without objects stands for the bookmark that ends the
 * initial events. */
void watch_backlog_add(struct watch *w, const struct feed_change *c);
size_t watch_backlog_bytes(const struct watch *w);
/* Resumes the paused watch once the conversion in progress has finished. */
void watch_backlog_pump_after(struct watch *w);

/* --- watch_topics.c --- */
void topic_join(struct watch *w);
void topic_leave(struct watch *w);
/* Calls `visit` for every live watch whose topic matches the change. `visit` must not end any watch. */
void topic_each(struct watch_hub *h, const struct feed_change *c,
                void (*visit)(struct watch *w, const struct feed_change *c, void *ctx), void *ctx);

/* Reads a change of the batch as clients see it. One write can take several events, such as the removal of the last
 * finalizer and of the object, but Kubernetes has no versions between them. The last event thus stands for all, and the
 * result is false for the others. */
bool watch_change_at(const struct feed_batch *b, size_t i, struct feed_change *out);
