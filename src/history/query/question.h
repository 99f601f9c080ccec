/* History queries: what a client requested, and what it may see. Each response is computed from the log, on the history
 * thread (past_thread.h). */
#pragma once

#include "history/index/past_index.h"
#include "history/replay/kept_past.h"
#include "kube/manifest/secret_values.h"

struct coverage;
struct seal_keys;

/* The parameters of a query. A parameter that was not given is NULL. Points in time use the syntax of
 * proto/scalar/moment.h. */
#define PAST_PARAMS(X)                                                                             \
    X(resource, "resource")                                                                        \
    X(ns, "namespace")                                                                             \
    X(name, "name")                                                                                \
    X(user, "user")                                                                                \
    X(search, "search")                                                                            \
    X(except, "except")                                                                            \
    X(step, "step")                                                                                \
    X(request, "request")                                                                          \
    X(since, "since")                                                                              \
    X(until, "until")                                                                              \
    X(at, "at")                                                                                    \
    X(limit, "limit")                                                                              \
    X(next, "continue")                                                                            \
    X(condition, "condition")                                                                      \
    X(not_user, "notUser")                                                                         \
    X(revisions, "revisions")                                                                      \
    X(bodies, "bodies")                                                                            \
    X(order, "order")                                                                              \
    X(consequences, "consequences")                                                                \
    X(people, "people")                                                                            \
    X(verb, "verb")                                                                                \
    X(subresource, "subresource")                                                                  \
    X(device, "device")                                                                            \
    X(path, "path")
struct past_params {
#define X(field, name) char *field;
    PAST_PARAMS(X)
#undef X
};

#define NEEDS_HIDDEN_VALUES                                                                        \
    "it needs old values of Secrets, which are hidden if the request has the "                     \
    "header " HIDE_SECRETS_HEADER " or the access cannot be recorded"

/* The permissions that a query checks through past_reader.may, which is called on the history thread. */
enum past_right {
    PAST_RIGHT_LIST,        /* The client may currently list the object. */
    PAST_RIGHT_OLD_SECRETS, /* The client may see the old values of a Secret. */
    PAST_RIGHT_REVIEW,      /* The client may ask what other users may do in the namespace. */
};
struct past_reader {
    bool (*may)(struct past_reader *r, enum past_right right, const struct kind *kind,
                struct str ns, struct str name);
    const struct seal_keys *seal_key; /* The keys that decrypt Secrets. */
    /* Stores references to up to `max` current objects in `out`, regardless of the client's permissions, and returns
     * their number. An empty `ns` means all namespaces. This callback may be NULL. */
    size_t (*present)(struct past_reader *r, const struct kind *kind, struct str ns,
                      struct object **out, size_t max);
};

/* A client may send the last log lines of failing containers as evidence, in the form POD:BASE64,POD:BASE64. */
#define CONTAINER_LOGS_HEADER "Container-Logs"

/* Asks for excerpts of long values. It is a header because older masters reject unknown parameters. */
#define SHORTEN_VALUES_HEADER "Shorten-Values"
/* Asks for the first page of a diff that would otherwise be rejected for its size. */
#define ACCEPT_PAGES_HEADER "Accept-Pages"
/* Lets a diff leave out the content of objects that were created or deleted. */
#define OMIT_OBJECTS_HEADER "Omit-Objects"

struct past_question {
    struct past_params params;
    /* The search text as it appears in the request header (search/search.h), or NULL. */
    char *sought;
    /* The request header CONTAINER_LOGS_HEADER, or NULL. */
    char *container_logs;
    /* The response must hold no values of Secrets, whatever the client may read. */
    bool hides_secrets;
    bool shortens_values; /* The request has SHORTEN_VALUES_HEADER. */
    bool accepts_pages;   /* The request has ACCEPT_PAGES_HEADER. */
    bool omits_objects;   /* The request has OMIT_OBJECTS_HEADER. */
    struct past_reader *reader;
    /* What a recording lacks (api/server/coverage.h), or NULL for an ordinary cluster. */
    const struct coverage *coverage;
    int64_t now_ms;
    /* The clock_now_ms deadline. A paginated query then ends its page, and any other query fails. */
    uint64_t end_ms;
    struct buf json; /* The response body. */
    /* Whether the response is incomplete because history older than the log was dropped. */
    bool not_kept;
    /* The time up to which the response lacks the expired content of Events or Leases, or 0 if it lacks none. */
    int64_t expired_ms;
    /* Nothing that a recording lacks before this time can affect the response. It is 0 if the query does not tell. */
    int64_t depends_from_ms;
    /* Called for each Secret whose fields appear in the response or are tested by a bisect condition. The revision is 0
     * unless the fields come from one specific change. This callback may be NULL. */
    void (*shows_secret)(struct past_question *q, const struct event *e, uint64_t revision);
    struct error err;
};

/* Each of these functions runs one query and writes the response to q->json. It returns 0, or an error code with
 * details in q->err. E_INVALID means that a parameter is invalid. */
int past_activity(struct past_question *q, struct past_log *log);
int past_bisect(struct past_question *q, struct past_log *log);
int past_blame(struct past_question *q, struct past_log *log);
int past_changes(struct past_question *q, struct past_log *log);
int past_diff(struct past_question *q, struct past_log *log);
int past_outages(struct past_question *q, struct past_log *log);
int past_why(struct past_question *q, struct past_log *log);

/* --- helpers for the query implementations --- */

/* Records that the response depends on this body. If --keep-past has let its content expire, this updates
 * q->expired_ms. */
void past_note_content(struct past_question *q, const struct doc *body, int64_t time_ms);

/* A past_filter selects the events that a query looks for. It has at most PAST_TERMS index terms. */
enum { PAST_TERMS = 5 };
struct past_filter {
    struct past_log *log;
    const struct kind *kind; /* The kind to match, or NULL for all kinds. */
    struct str ns, name, user;
    /* Matches only changes that no other change caused, excluding Events, Leases and the IPAddresses of Services. */
    bool origins;
    bool people; /* Matches only changes that people made and that no other change caused. */
    /* Space-separated words, each of which must occur in the name, the namespace, the user or the impersonator. Case is
     * ignored. */
    struct str search;
    struct str except; /* The changes to exclude, as "RESOURCE/NAMESPACE/USER,...". */
    bool by_request;
    struct request_id request;
    /* The range of revisions, inclusive. It is empty if since > until. */
    uint64_t since, until;
    /* The first revision that the client requested, which may be older than the log. */
    uint64_t asked_since;
    past_term terms[PAST_TERMS]; /* The index terms, all of which a block must contain. */
    unsigned term_count;
    /* Excludes the IPAddresses that the masters maintain for Services. */
    bool hides_bookkeeping;
    /* Excludes the versions that a recorder found in its first lists, which are not changes. */
    bool hides_existing;
    /* Large events are returned without their documents (past_event_defer). */
    bool defers;
    bool hides_routine; /* Excludes the routine writes of add-ons. */
};
/* Builds the filter, including its range of revisions, from the query's parameters. */
MUST_CHECK int past_filter_read(struct past_question *q, struct past_log *log,
                                struct past_filter *out);
/* Returns E_GONE if the whole range is older than the log. */
int past_filter_check_kept(struct past_question *q, const struct past_filter *f);
/* The state before the revision `since`, and all later states up to `until`. */
struct past_span {
    uint64_t since, until;
};
/* Reads either the parameter `at`, whose default is now, or `since` and `until`. */
MUST_CHECK int past_span_read(struct past_question *q, struct past_log *log, struct past_span *out);
/* Returns whether the event matches the filter, ignoring the range of revisions. */
bool past_filter_wants(const struct past_filter *f, const struct txn *txn, const struct event *e);
/* past_page_read parses the parameters `limit` and `continue` (a revision). It leaves an output unchanged if its
 * parameter was not given. */
enum { PAST_LIMIT_MAX = 1000 };
MUST_CHECK int past_page_read(struct past_question *q, uint64_t *limit, uint64_t *next);
/* Appends the block's matching events to `out`. */
int past_filter_block(const struct past_filter *f, uint64_t block, struct past_events *out,
                      struct error *err);
/* Appends the matching events of a run of up to `max` consecutive blocks. The run starts at *block and extends in
 * either direction, and *block is set to its last block. Reading a long run is much faster than reading its blocks one
 * by one. */
int past_filter_run(const struct past_filter *f, uint64_t *block, unsigned max, bool forwards,
                    struct past_events *out, struct error *err);
/* Appends the last matching change in the filter's range. If `decisive` is set, changes to the status alone are
 * skipped. */
int past_filter_last(const struct past_filter *f, bool decisive, struct past_events *out,
                     struct error *err);
/* The criteria for past_last_warning, which appends the last Event of type Warning about an object within a range of
 * revisions. */
struct past_warning {
    const struct event *about;
    uint64_t since, until;
    const char *reason;     /* The Event's reason, such as "Unhealthy", or NULL for any reason. */
    int64_t from_ms, to_ms; /* The Event's time range. A bound of 0 means no limit. */
};
int past_last_warning(struct past_log *log, const struct past_warning *w, struct past_events *out,
                      struct error *err);
/* These return the nearest block that may have matching events, searching backward or forward from `block`, inclusive.
 * They return NO_BLOCK if there is none. */
uint64_t past_filter_before(const struct past_filter *f, uint64_t block);
uint64_t past_filter_after(const struct past_filter *f, uint64_t block);
