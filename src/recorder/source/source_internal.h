/* The state of the thread that reads the source. All times are Unix milliseconds, except where a name has "due". */
#pragma once

#include "actors/objects/world/world.h"
#include "base/clock.h"
#include "base/mem.h"
#include "client/catalog.h"
#include "client/watch_stream.h"
#include "proto/record/record.h"
#include "recorder/source/heartbeats.h"
#include "recorder/source/reorder.h"
#include "recorder/source/responses.h"
#include "recorder/source/source.h"
#include "recorder/source/transport.h"
#include "terminal/print.h"

enum {
    SOURCE_REJECTION_GAP_MS = 60 * 60 * 1000,
    SOURCE_HOLD_MS = 1000, /* How long an observation waits for those with lower versions. */
    SOURCE_LAG_MS = 3000,  /* How long a working watch may take to deliver a change. */
    /* The server accepts a watch before it checks the version, so only a pause shows that it has caught up. */
    SOURCE_SETTLE_MS = 400,
    SOURCE_REQUEST_MS = 70 * 1000,
    /* A starting API server refuses requests for a moment, so fewer failures than this are not reported. */
    SOURCE_FAILURES_QUIET = 4,
    SOURCE_BRIDGES_MAX = 3, /* Each API server behind a load balancer has its own cache. */
    SOURCE_WATCHED_VERSIONS = 1 << 16,
};

#define LOSS_DISK     "the disk of the recorder was full"
#define LOSS_UNREAD   "the recorder could not read these resources"
#define LOSS_NEW      "the recorder had not yet found these resources"
#define LOSS_STARTING "the recorder was reading its first lists"
#define LOSS_EXPIRED  "a watch could not be resumed"
#define LOSS_RESTORED "the cluster was restored from a backup"

enum collection_state {
    COLLECTION_WAITING,
    COLLECTION_LISTING,
    COLLECTION_FILLING, /* It reads the earlier versions of the objects that changed during a gap. */
    COLLECTION_CHECKING, /* It asks for the source's current version before it resumes a watch. */
    COLLECTION_WATCHING,
    COLLECTION_GONE, /* The source no longer serves the kind. */
};

/* The objects of one kind, in one namespace or in all. */
struct collection {
    struct collection *next;
    const struct kind *kind;
    istr ns;
    char *id;
    struct api_type type;               /* Only the members that type_path needs are set. */
    const struct kind_version *version; /* The version in which a built-in kind is read, or NULL. */
    bool is_apart;
    enum collection_state state;
    struct transport_call call;
    struct source_listing *listing;
    unsigned page_size, watch_ms;
    unsigned expiries; /* How many lists in a row have outlasted their continue tokens. */
    /* How long the last quiet watch had run when it was cut off, and the limit that this suggests. Either may be 0. */
    unsigned cut_ms, idle_limit_ms;
    unsigned short_watches; /* How many more watches stay below that limit. */
    bool has_bookmarks;

    /* The version after which a watch continues. If it is empty, a list is needed. */
    struct buf received;
    uint64_t written;    /* The same for a restarted recorder, or 0. */
    uint64_t late_until; /* The source's version when the watch was resumed. */
    uint64_t order;      /* The highest order of the queued items. */
    size_t queued;
    struct heartbeats heartbeats;
    /* A list at the current position must add what the previous process had held back or excluded. */
    bool is_incomplete;
    bool needs_bridge;   /* The next check finds the version at which a bridge ends. */
    uint64_t bridge_end; /* Lists lead up to this version before the next watch, unless it is 0. */
    unsigned bridge_lists; /* The limit on their number. */
    unsigned bridges;      /* The attempts to avoid a gap since the collection was last current. */
    /* When the objects must be read again because their schema has changed, or 0. */
    uint64_t reread_due_ms;

    int64_t complete_ms; /* Each earlier change is in the log or in a closed gap. */
    int64_t listed_ms;   /* The time of the latest complete list, or 0 if there was none. */
    int64_t late_ms;     /* When the watch was accepted, or last delivered a missed change. */
    int64_t backlog_ms; /* Until then, the watch delivers what happened while its request waited. */
    int64_t expired_ms; /* When a watch last reached its time limit. */
    bool has_progressed; /* This watch has delivered a change. */
    bool is_current;     /* The watch runs and has caught up. */
    bool is_resuming;    /* The last watch had caught up, and nothing has failed since its end. */
    bool has_ended;      /* The server has ended the last watch in good order. */
    const char *loss; /* Why changes since complete_ms may be missing, until that gap is closed. */
    bool has_own_gap; /* Its gap is not the one of an outage. */
    int64_t rejected_ms; /* The start of the gap for objects that cannot be recorded. */

    unsigned failures;
    uint64_t due_ms;
    struct error problem; /* The latest failure. */
};

struct recorder {
    struct source_options options;
    struct journal *journal;
    struct store *store;
    struct session *session;
    struct transport *transport; /* This is NULL without a connection. */
    int64_t now_ms;

    /* These members are stored in the object that describes the source. */
    istr server, context, cluster_uid, version;
    int64_t started_ms, listed_ms;
    struct option_list namespaces;
    struct buf audit_log; /* What the first start has reconstructed from it. */
    /* The present and the former ones. It is empty if there were never any. */
    struct buf exclusions;

    struct collection *collections; /* They are in the order in which they are listed. */
    struct map by_id;
    struct catalog catalog;
    struct discovery *discovery; /* The discovery that is running, or NULL. */
    uint64_t discovery_due_ms;
    int64_t discovered_ms;          /* This is 0 until discovery has ended on this connection. */
    struct buf failed_groups;       /* A map of API versions to when their discovery last worked. */
    struct record_list unsupported; /* The kinds without a collection, as items of `unrecorded`. */
    struct map new_crds;
    int64_t kinds_changed_ms;
    int64_t unknown_ms; /* Since when a newly discovered kind may have existed. */

    struct reorder_queue queue;
    /* The recent versions that watches have delivered, each at its remainder. */
    struct watched_version {
        uint64_t version : 63;
        bool is_event : 1;
    } watched[SOURCE_WATCHED_VERSIONS];
    bool has_event_storage; /* An Event has had the same version as another object. */
    uint64_t first_event_version;
    uint64_t first_version; /* The version at which the first lists are read. */
    /* Why the whole recording is behind, or NULL. The queue is held while the collections catch up. */
    const char *outage;
    int64_t connected_ms;
    int64_t log_ms; /* The time of a recent entry. No later entry can have an earlier one. */
    bool is_first_start, has_new_namespaces, is_ready, has_reported_outage;
    bool is_blocked; /* A write has waited for disk space since the last connection was made. */
    bool must_save;  /* The positions on disk must be replaced before anything else is recorded. */
    uint64_t save_due_ms;
    uint64_t judged_bytes,
        judged_ms; /* The size of the log, and the monotonic time, when busy objects were last sought. */
    struct map reported; /* The interned warnings that have been printed. */
};

#define each_collection(c, r)                                                                      \
    for (struct collection *c = (r)->collections; c; (c) = (c)->next) // NOLINT

extern struct source_metrics {
    atomic_ullong versions, heartbeats, rejected, lists, gaps, connects;
    atomic_ullong connected, open_gaps, unrecorded, queue_bytes, complete_ms, busiest_percent;
} source_metrics;

/* --- recorded.c reads the recording's state --- */

/* Returns a new reference to the object, or NULL. */
struct object *recorded_get(struct recorder *r, const struct kind *kind, istr ns, struct str name);
struct recorded_list {
    struct object **items;
    size_t count;
};
struct recorded_list recorded_list(struct recorder *r, const struct kind *kind, istr ns);
void recorded_list_free(struct recorded_list *list);
#define recorded_list_auto __attribute__((cleanup(recorded_list_free)))
struct recorded_bounds {
    uint64_t index;
    int64_t dropped_ms, last_ms;
};
struct recorded_bounds recorded_bounds(struct recorder *r);

/* --- positions.c --- */

void positions_load(struct recorder *r);
MUST_CHECK int positions_save(struct recorder *r, struct error *err);

/* --- output.c writes to the journal, and blocks while the disk is full --- */

bool output_excludes(const struct recorder *r, const struct kind *kind, struct mp object);
/* Returns the object in the form that is recorded, or NULL after reporting that it cannot be recorded. */
struct doc *output_prepare(struct recorder *r, struct collection *c, struct mp object);
/* Takes over the object. `position` is the version of a watch event, and otherwise 0. */
void output_queue(struct recorder *r, struct collection *c, struct observation seen, uint64_t order,
                  uint64_t position);
/* Records an array of struct observation at once, and frees it with its objects. */
void output_write(struct recorder *r, struct buf *observations);
/* Records what had arrived by this time. */
void output_flush(struct recorder *r, int64_t until_ms);
/* Stores one of the recorder's own objects unless it is unchanged. FIELD_NONE removes it. */
void output_put(struct recorder *r, const char *kind_key, const char *name,
                struct record_field members);
/* Works like output_put, but does not wait for disk space. */
int output_try_put(struct recorder *r, const char *kind_key, const char *name,
                   struct record_field members, struct error *err);
/* Prints a warning, unless it has been printed before. */
void output_warn(struct recorder *r, const char *text);

/* --- collection.c --- */

/* Returns the collection, which is created in the state COLLECTION_GONE if necessary. */
struct collection *collection_get(struct recorder *r, const struct kind *kind, istr ns);
/* Frees the collections of custom resources that are gone and have nothing left to record. */
void collections_sweep(struct recorder *r);
bool collection_is_failing(const struct collection *c);
/* Returns whether nobody needs to wait for the collection. */
bool collection_is_settled(const struct collection *c);
void collection_stop(struct collection *c);
void collection_fail(struct recorder *r, struct collection *c, const struct error *err);
/* Gives up the position, which leads to a list and a gap. */
void collection_lose(struct recorder *r, struct collection *c, const char *reason);
void collection_set_position(struct collection *c, uint64_t version);
/* Appends the parameters for a list at an earlier version, of only one object unless `name` is NULL. */
void collection_put_exact(struct buf *path, uint64_t version, const char *name);
void collections_step(struct recorder *r);

/* --- listing.c and watching.c --- */

void listing_start(struct recorder *r, struct collection *c);
/* Interrupts the watch, and records the content that has changed without a new version. */
void listing_reread(struct recorder *r, struct collection *c);
void listing_step(struct recorder *r, struct collection *c);
void listing_discard(struct source_listing *l);
/* Records the deletion of all objects of the collection. */
void listing_remove_all(struct recorder *r, struct collection *c);
void watching_start(struct recorder *r, struct collection *c);
void watching_step(struct recorder *r, struct collection *c);

/* --- bridge.c leads a collection to a version at which it can be watched, without a gap --- */

void bridge_note_version(struct recorder *r, const struct collection *c, uint64_t version);
/* Handles a watch whose version is too old. Returns false if no bridge can help. */
bool bridge_request(const struct recorder *r, struct collection *c);
void bridge_begin(struct recorder *r, struct collection *c, uint64_t end);
bool bridge_is_affordable(const struct recorder *r, const struct collection *c);
/* Returns the next version at which the collection may have changed. */
uint64_t bridge_next_version(const struct recorder *r, const struct collection *c, uint64_t after);

/* --- kinds.c follows the kinds that the source serves --- */

MUST_CHECK int kinds_step(struct recorder *r, struct error *err);
/* Only fills the catalog, before the recording has started. */
MUST_CHECK int kinds_discover(struct recorder *r, struct error *err);
void kinds_stop(struct recorder *r);
void kinds_forget_crds(struct recorder *r);
void kinds_refresh_soon(struct recorder *r);
void kinds_note_crd(struct recorder *r, const struct watch_line *event);
/* Makes the objects of a CRD be read again if this version has another spec than the recorded one. */
void kinds_note_schema(struct recorder *r, struct mp crd);
/* Returns the type in which the kind is read, or NULL if the source does not serve it or if it is excluded. */
const struct api_type *kinds_recorded_type(const struct recorder *r, const struct kind *kind);
/* Chooses the API version for the next request. Returns E_NOTFOUND if the kind has ceased to exist. */
MUST_CHECK int kinds_choose(struct recorder *r, struct collection *c, struct error *err);

/* --- first_start.c --- */

/* Fails only before it has written anything. */
MUST_CHECK int first_start_reconstruct(struct recorder *r, struct error *err);

/* --- busy_objects.c --- */

void busy_objects_check(struct recorder *r);

/* --- gaps.c --- */

/* Makes the gap objects agree with the state of the collections. */
void gaps_update(struct recorder *r);
void gaps_report_full_disk(struct recorder *r);
void gaps_add(struct recorder *r, int64_t from_ms, int64_t to_ms,
              const struct record_list *resources, const char *reason);

/* --- identity.c --- */

MUST_CHECK int identity_load(struct recorder *r, struct error *err);
/* Returns E_CONFLICT if the session leads to another cluster than the recorded one. */
MUST_CHECK int identity_check(struct recorder *r, struct error *err);
/* Gives up all positions if the source lacks the latest recorded version. */
void identity_check_history(struct recorder *r);
void identity_save(struct recorder *r);
/* Stores new exclusions before they take effect, so that no crash can hide them. */
MUST_CHECK int identity_change_exclusions(struct recorder *r, struct error *err);
