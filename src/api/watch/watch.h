/* Watches: streams of changes to clients.
 *
 * The hub keeps the newest batches of the feed in a ring. A watch goes through phases: the existing
 * objects (if it named no revision), then changes from the log that are older than the ring, then
 * the ring. After that it is live: it is filed under a topic (kind, namespace, name), so that a
 * change only costs time for watches of such objects. Before it is live, a watch pulls its events,
 * and pauses while its client reads slowly. A live watch whose client lags behind goes back to
 * pulling. The HTTP server disconnects a client that reads nothing at all (stall_ms). */
#ifndef LOGSHIP_API_WATCH_WATCH_H
#define LOGSHIP_API_WATCH_WATCH_H

#include "api/encoding/status.h"
#include "api/read/filter.h"
#include "api/server/core_access.h"

enum {
    RING_BATCHES = 4096,
    RING_CHANGES = 65536,
    WATCH_AHEAD = 1024 * 1024, /* a pulling watch pauses when so much is buffered for its client */
    WATCH_LAG_MAX = 2 * 1024 * 1024 /* a live watch goes back to pulling */
};

enum watch_phase { WATCH_OBJECTS, WATCH_HISTORY, WATCH_RING, WATCH_LIVE, WATCH_OVER };

struct watch {
    struct list link;        /* all watches */
    struct list by_topic;    /* linked when live */
    struct topic *topic;     /* NULL: not live */
    struct request *request; /* a reference, until the watch is over */
    struct watch_hub *hub;
    struct encoder encoder;
    struct filter filter;
    char *ns, *name; /* NULL: any */
    enum watch_phase phase;
    uint64_t at;             /* every change up to this revision has been handled */
    struct object **objects; /* of the first phase */
    size_t count, next;
    struct watch_backlog *backlog; /* of a kind that a webhook converts; else NULL */
    struct history_query history;
    bool history_running;
    bool history_cut;    /* it was stopped early, as the client reads slowly */
    bool columns_sent;   /* of a table: the first event has the column definitions */
    bool bookmarks;      /* ?allowWatchBookmarks */
    bool initial_events; /* ?sendInitialEvents */
    bool failed;         /* it got an ERROR event, and ends at the next tick */
    bool lags;           /* live, but its client reads too slowly */
    uint64_t bookmark_ms, end_ms;
};

/* Others of this thread that follow the feed. */
struct hub_follower {
    struct list link;
    void (*batch)(struct hub_follower *f, const struct feed_batch *b); /* after the hub */
};

struct watch_hub {
    struct api *api;
    struct feed_listener listener;
    bool started, closing, some_lag;
    uint64_t first_after, last; /* the ring has every change with first_after < revision <= last */
    struct feed_batch *ring[RING_BATCHES];
    size_t head, batches, changes;
    struct map topics;
    struct list watches, followers;
};

struct watch_hub *watch_hub_new(struct api *a); /* listens to the feed */
void watch_hub_close(struct watch_hub *h);      /* ends every watch */
void watch_hub_end_all(struct watch_hub *h); /* likewise, but the hub goes on following the feed */
void watch_hub_free(struct watch_hub *h);
void watch_hub_tick(struct watch_hub *h, uint64_t now_ms); /* deadlines, bookmarks */
/* Ends all watches of the kind. */
void watch_hub_end_kind(struct watch_hub *h, const struct kind *kind);
void watch_hub_note_watches(struct watch_hub *h); /* one has come or gone */
void watch_hub_follow(struct watch_hub *h, struct hub_follower *f);
/* The index in the ring of the first batch with a change after this revision, which is not before
 * h->first_after; and the batch at an index, NULL behind the last. */
size_t watch_hub_find(const struct watch_hub *h, uint64_t revision);
struct feed_batch *watch_hub_batch(const struct watch_hub *h, size_t index);

/* watch_phases.c: sends events until the watch is live, over, or has to wait. */
void watch_pump(struct watch *w);
void watch_pump_later(struct watch *w); /* as a task of its own */
/* Does it ask for changes of Secrets that Kubernetes would have forgotten? Perhaps there were none. */
bool watch_goes_back(const struct watch *w);
void watch_end(struct watch *w); /* ends the stream properly; `w` may be freed afterwards */
void watch_fail(struct watch *w, const struct status *s); /* an ERROR event, then the end */
void watch_too_old(struct watch *w);

/* watch_events.c. The encoded events of one change, each made when the first watch needs it. */
enum { ENCODED_EVENTS_MAX = 8 };
struct encoded_events {
    struct {
        unsigned form;
        bool protobuf;
        const char *type; /* of the event */
        const struct kind_version *version;
        struct buf line;
        bool failed; /* the line says why the object cannot be shown */
    } items[ENCODED_EVENTS_MAX];
    unsigned count;
};
void encoded_events_free(struct encoded_events *r);
bool watch_is_about(const struct watch *w,
                    const struct object *o); /* by kind, namespace and name */
size_t watch_queued(const struct watch *w);  /* bytes that wait for the client, or for a webhook */
/* Is it an object that the watch is about, and that its selectors match? */
bool watch_matches(const struct watch *w, const struct object *o);
/* Sends the event that the change means for this watch, if any. Returns how much is buffered for
 * its client. */
size_t watch_send_change(struct watch *w, const struct feed_change *c, struct encoded_events *r);
void watch_send_added(struct watch *w, struct object *o); /* if it matches */
void watch_send_bookmark(struct watch *w, uint64_t revision, bool initial_end);
void watch_send_error(struct watch *w, const struct status *s);

/* The same past the backlog. */
size_t watch_write_change(struct watch *w, const struct feed_change *c, struct encoded_events *r);
void watch_write_bookmark(struct watch *w, uint64_t revision, bool initial_end);

/* watch_backlog.c */
struct watch_backlog *watch_backlog_new(void);
void watch_backlog_free(struct watch_backlog *b);
/* A change without objects stands for the bookmark after the initial ones. */
void watch_backlog_add(struct watch *w, const struct feed_change *c);
size_t watch_backlog_bytes(const struct watch *w);
void watch_backlog_pump_after(struct watch *w); /* when some have been sent */

/* watch_topics.c */
void topic_join(struct watch *w);
void topic_leave(struct watch *w);
/* Calls `visit` for every live watch with a topic that the change belongs to. It must not end
 * watches. */
void topic_each(struct watch_hub *h, const struct feed_change *c,
                void (*visit)(struct watch *w, const struct feed_change *c, void *ctx), void *ctx);

#endif
