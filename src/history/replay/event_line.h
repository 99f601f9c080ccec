/* An event as one line of text or JSON, for `logship log` and GET /logship/log. */
#ifndef LOGSHIP_HISTORY_REPLAY_EVENT_LINE_H
#define LOGSHIP_HISTORY_REPLAY_EVENT_LINE_H

#include "history/replay/kept_past.h"

struct logged_event {
    int64_t time_ms;
    uint64_t revision;
    const struct txn *txn;
    const struct event *event;
    struct mp caller; /* the client behind it (caller_finder.h), or MP_END */
};

/* "1042 2026-11-23T16:31:02.123Z system:scheduler Bound pods default/web-x2x4v node=n1 <- 1039". What
 * is known of a client follows as key=value. */
void event_line_text(const struct logged_event *e, struct buf *out);
/* A JSON object with all fields of the event, except the content of Secrets ("sealed": true). With
 * `content_apart`, two objects: who did what to which object, and there the object's new content. */
void event_line_json(const struct logged_event *e, struct buf *out, struct buf *content_apart);

/* The kind of this name: "pods", "pod", "Pod", "po", "replicasets.apps", "replicaset.v1.apps". NULL: there
 * is none. Of custom kinds only the key is known here. */
const struct kind *kind_called(const char *word, struct error *err);
/* What follows a kind's name: "apps" or "v1.apps"; in the core group "v1". */
bool api_group_is_called(const char *word, const char *group, const char *version);
void request_audit_id(const struct request_id *id, char out[UID_TEXT]); /* as its client got it */
/* Do both changes belong to one request of a client? */
bool request_id_same(const struct request_id *a, const struct request_id *b);

/* Which events to show. Empty strings and NULL match all. */
struct event_filter {
    uint64_t since, until; /* revisions, inclusive; until 0: no end */
    const char *kind;      /* "pods", "pod", "Pod", "po", "replicasets.apps" */
    const char *name;      /* an object's name, or namespace/name */
    const char *ns;
    const char *user; /* in whose name it was done */
    bool by_request;  /* only what this request changed */
    struct request_id request;
};
/* Reads the id of a request, as clients get it in Audit-Id. Empty and NULL match all. */
int event_filter_set_request(struct event_filter *f, const char *id, struct error *err);
/* E_INVALID: no event could match, because there is no such kind. */
int event_filter_check(const struct event_filter *f, struct error *err);
bool event_filter_wants_all(const struct event_filter *f); /* nothing but revisions is given */
bool event_filter_wants(const struct event_filter *f, uint64_t revision, const struct txn *txn,
                        const struct event *e);

/* Entries about the masters hold no event: one that replaced a member (raft/members/membership.h),
 * which has no revision, and one with which a restored cluster goes on (proto/log/event.h).
 * False: this is neither, or it is not wanted. */
bool event_line_masters(const struct event_filter *f, const struct record *r, bool json,
                        struct buf *out);

/* Of a damaged entry whose events are missing. */
void event_line_left_out(struct str why, bool json, struct buf *out);
/* Of the events before a log that lacks its beginning. */
void event_line_not_kept(const struct kept_past *p, bool json, struct buf *out);

#endif
