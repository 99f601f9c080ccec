/* Questions about the past: what a client asked for, and what it may see. The answer to each is a function
 * of the log, run on the thread of past_thread.h. */
#ifndef LOGSHIP_HISTORY_QUERY_QUESTION_H
#define LOGSHIP_HISTORY_QUERY_QUESTION_H

#include "history/index/past_index.h"
#include "history/replay/kept_past.h"

struct seal_keys;

/* The parameters of a question; NULL: not given. Moments are as in proto/scalar/moment.h. */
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
    X(order, "order")                                                                              \
    X(consequences, "consequences")                                                                \
    X(people, "people")
struct past_params {
#define X(field, name) char *field;
    PAST_PARAMS(X)
#undef X
};

/* What the client may see. Called on the thread of the questions. */
enum past_right {
    PAST_RIGHT_LIST,        /* the object, now */
    PAST_RIGHT_OLD_SECRETS, /* the values that a Secret had */
};
struct past_reader {
    bool (*may)(struct past_reader *r, enum past_right right, const struct kind *kind,
                struct str ns, struct str name);
    const struct seal_keys *seal_key; /* for Secrets */
    /* References to up to `max` objects as they are now, whatever the client may see; ns.n == 0: of all namespaces.
     * Returns their number. May be NULL. */
    size_t (*present)(struct past_reader *r, const struct kind *kind, struct str ns,
                      struct object **out, size_t max);
};

struct past_question {
    struct past_params params;
    char *sought; /* of a search, as its header has it (search/search.h); or NULL */
    struct past_reader *reader;
    int64_t now_ms;
    uint64_t
        end_ms; /* clock_now_ms: then an answer ends if it can be continued, else it is refused */
    struct buf json;    /* the answer */
    bool not_kept;      /* it lacks what is older than the log */
    int64_t expired_ms; /* it lacks the content of Events or Leases up to this time; 0: of none */
    /* Is told of each Secret whose fields the answer has. Revision 0: of a difference. May be NULL. */
    void (*shows_secret)(struct past_question *q, const struct event *e, uint64_t revision);
    struct error err;
};

/* The answers: 0, or the error in q->err. E_INVALID: a parameter is wrong. */
int past_activity(struct past_question *q, struct past_log *log);
int past_bisect(struct past_question *q, struct past_log *log);
int past_blame(struct past_question *q, struct past_log *log);
int past_changes(struct past_question *q, struct past_log *log);
int past_diff(struct past_question *q, struct past_log *log);
int past_outages(struct past_question *q, struct past_log *log);
int past_undo(struct past_question *q, struct past_log *log);
int past_why(struct past_question *q, struct past_log *log);

/* --- for the answers --- */

/* For an answer that depends on this body, which --keep-past may have let expire. */
void past_note_content(struct past_question *q, const struct doc *body, int64_t time_ms);

/* What to look for. */
enum { PAST_TERMS = 5 };
struct past_filter {
    struct past_log *log;
    const struct kind *kind; /* NULL: all */
    struct str ns, name, user;
    bool origins;      /* only changes that no other change has caused, and no Events or Leases */
    bool people;       /* only origins by people */
    struct str search; /* words, each a part of the name, the namespace or the user */
    struct str except; /* "RESOURCE/NAMESPACE/USER,...": changes that are left out */
    bool by_request;
    struct request_id request;
    uint64_t since, until;       /* revisions, inclusive; since > until: nothing */
    uint64_t asked_since;        /* may be before the log */
    past_term terms[PAST_TERMS]; /* all of them, for the index */
    unsigned term_count;
    bool hides_bookkeeping; /* leaves out the IPAddresses that the masters keep for Services */
};
/* Reads the filter and the range of the question. */
int past_filter_read(struct past_question *q, struct past_log *log, struct past_filter *out);
/* E_GONE: the whole range is older than the log. */
int past_filter_check_kept(struct past_question *q, const struct past_filter *f);
/* Whatever its revision is. */
bool past_filter_wants(const struct past_filter *f, const struct txn *txn, const struct event *e);
/* Reads `limit` and `continue`, a revision; what is not given stays as it is. */
enum { PAST_LIMIT_MAX = 1000 };
int past_page_read(struct past_question *q, uint64_t *limit, uint64_t *next);
/* Adds the matching events of a block to the list. */
int past_filter_block(const struct past_filter *f, uint64_t block, struct past_events *out,
                      struct error *err);
/* The same for a run of blocks that begins here, in either direction; *block is then its last one. A long run
 * is read much faster than its blocks one by one. */
int past_filter_run(const struct past_filter *f, uint64_t *block, unsigned max, bool forwards,
                    struct past_events *out, struct error *err);
/* Adds the last event in the filter's range; if `decisive`, the last one that is no mere status. */
int past_filter_last(const struct past_filter *f, bool decisive, struct past_events *out,
                     struct error *err);
/* Adds the last Event of type Warning about an object in a range of revisions. */
struct past_warning {
    const struct event *about;
    uint64_t since, until;
    const char *reason;     /* "Unhealthy"; NULL: any */
    int64_t from_ms, to_ms; /* 0: at any time */
};
int past_last_warning(struct past_log *log, const struct past_warning *w, struct past_events *out,
                      struct error *err);
/* The next block to look at in either direction, beginning with this one; NO_BLOCK: there is none. */
uint64_t past_filter_before(const struct past_filter *f, uint64_t block);
uint64_t past_filter_after(const struct past_filter *f, uint64_t block);

#endif
