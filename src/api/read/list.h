/* Lists: the parameters that a list and a watch share, and the state of a list while it is
 * written. */
#ifndef LOGSHIP_API_READ_LIST_H
#define LOGSHIP_API_READ_LIST_H

#include "api/encoding/encode.h"
#include "api/read/continue_token.h"
#include "api/read/filter.h"
#include "api/read/snapshot.h"
#include "api/server/core_access.h"
#include "proto/codec/json_indent.h"

/* Which state is listed, by ?resourceVersion and ?resourceVersionMatch. */
enum list_moment {
    LIST_NEWEST,    /* linearizable */
    LIST_ANY,       /* whatever this master has */
    LIST_NOT_OLDER, /* any that has reached `revision` */
    LIST_EXACT,     /* the one at `revision` */
};

struct listing {
    struct filter filter;
    struct buf token_memory;
    struct continue_token token; /* revision 0: the first page */
    enum list_moment moment;
    uint64_t revision; /* ?resourceVersion */
    uint64_t listed;   /* the revision of the answer */
    uint64_t limit;    /* 0: all */
    struct snapshot_query query;
    struct request *request;
    struct snapshot *snapshot;
    struct object **page;       /* borrowed from the snapshot */
    const struct doc *labelled; /* the body whose labels were looked at last */
    bool labels_match;
    size_t next;      /* index in the snapshot: the next to be filtered */
    size_t count, at; /* of the page; how many of them are written */
    struct encoder encoder;
    struct buf out;
    struct json_indent indent;
    struct gzip *gzip; /* of an answer in pieces, or NULL */
    bool chosen;       /* the page is complete */
    bool streaming;    /* the answer has begun, and is sent in pieces */
    bool converted;    /* the snapshot is its own, with objects in the client's version */
};

/* Answers with these objects as a list. Takes over the array and its references, and replaces the
 * state of the verb. */
void list_reply(struct request *r, uint64_t revision, struct object **objects, size_t count);

/* list_expiry.c */
int64_t list_token_expiry(struct request *r,
                          const struct listing *l); /* for the next page's token */
bool list_token_is_old(struct request *r, const struct listing *l);
/* Both answer with 410: for a token that is too old, and for one whose revision cannot be read. */
void list_expire_token(struct request *r);
void list_expired(struct request *r, const struct listing *l);

/* list_options.c. A function that returns false has answered the request. */
bool list_parse(struct request *r, struct listing *l); /* filter, limit, token, moment, revision */
/* Parts of it, for watches too. */
bool list_check(struct request *r); /* do the parameters fit together? */
bool list_number(struct request *r, const char *param, int64_t *out); /* 0 when it is absent */
bool list_version(struct request *r, uint64_t *out); /* ?resourceVersion; unchanged when absent */
/* ?resourceVersion=0 accepts whatever this master has. */
enum freshness list_freshness(struct request *r);

#endif
