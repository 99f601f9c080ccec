/* The credentials that are tied to one user, each with its evidence: made of the log, oldest first.
 *
 * A change is put on the user by the credential of its caller (proto/log/callers.h), never by the name under which it
 * was made. So `--as` hides nobody and accuses nobody, and what others did with the same service account stays theirs.
 * Whoever uses a credential of the trail to obtain another adds a step. One thread. */
#ifndef LOGSHIP_HISTORY_QUERY_TRAIL_TRAIL_STEPS_H
#define LOGSHIP_HISTORY_QUERY_TRAIL_TRAIL_STEPS_H

#include "history/index/past_event.h"

enum step_type {
    STEP_OWN_NAME, /* authenticated as the user, by a credential that the log does not know as another's */
    STEP_TOKEN,
    STEP_SECRET_MADE, /* a token Secret */
    STEP_SECRET_READ,
    STEP_ACCOUNT_MADE, /* whose token Secret the cluster has made */
    STEP_CERTIFICATE,
    STEP_APPROVAL,          /* of a certificate that another has requested */
    STEP_FIRST_CERTIFICATE, /* of a name that nobody has used before: that is how users get theirs */
    STEP_NAME_LENT,         /* a credential in the user's name, which another has obtained */
};

/* How a change belongs to the trail. */
struct tie {
    struct trail_step *step; /* NULL: not at all */
    bool certain;            /* else somebody else may have had the credential */
};

struct trail_step {
    unsigned number; /* from 1 on */
    enum step_type type;
    struct tie from; /* how it was obtained */
    bool certain;
    char *credential; /* as callers name it; a Secret with its namespace */
    char *user;       /* that it authenticates as */
    char *evidence;   /* a sentence */
    uint64_t revision;
    int64_t time_ms;
    const struct kind *kind; /* the object that the evidence names */
    char *ns, *name;
    /* Of token Secrets: */
    uint64_t until;             /* another of this name was made then; 0: none */
    uint64_t shared;            /* somebody else read it then; 0: nobody */
    struct trail_step *earlier; /* with the same credential */
};

enum { TRAIL_STEPS_MAX = 5000 };

struct trail_steps {
    struct trail_step **items;
    size_t count, cap;
    uint64_t left_out; /* because there were too many */
    uint64_t
        named_since; /* the first revision at which somebody had the user's name; 0: none so far */
    struct map by_credential; /* the latest */
    struct map requests;      /* for certificates that are not issued yet */
    struct map accounts;      /* made by the trail */
    /* Finds the Secret at a revision: a reference, or NULL. */
    struct object *(*secret_at)(void *ctx, struct str ns, struct str name, uint64_t revision);
    void *ctx;
};

void trail_steps_init(struct trail_steps *t, struct str user);
void trail_steps_free(struct trail_steps *t);
/* Whether an event with this head can add a step. */
bool trail_steps_want(const struct txn *txn, const struct event *e);
void trail_steps_take(struct trail_steps *t, const struct past_event *e, struct mp caller);
struct str trail_authenticated(const struct txn *txn, struct mp caller); /* the user behind --as */
struct tie trail_tie(const struct trail_steps *t, const struct txn *txn, struct mp caller,
                     uint64_t revision);

#endif
