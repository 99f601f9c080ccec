/* Objects and lists as JSON, in the form that the client asked for. */
#ifndef LOGSHIP_API_ENCODING_ENCODE_H
#define LOGSHIP_API_ENCODING_ENCODE_H

#include "api/encoding/accept.h"
#include "proto/object/object.h"

struct gate;
struct seal_keys;

struct encoder {
    const struct kind_version *version;
    struct form form;
    const struct seal_keys *seal_key; /* NULL: sealed objects stay sealed */
    int64_t now_s;                    /* by which ages are counted; 0: the gate's clock */
    struct gate *gate;                /* NULL: no ages are shown */
};

/* One object. `columns`: with the column definitions, if it is a table. E_CORRUPT: it cannot be
 * decrypted, and nothing was written. */
int encode_object(const struct encoder *e, struct object *o, bool columns, struct buf *json,
                  struct error *err);
/* The Scale of an object as a table with one row. */
void encode_scale_table(const struct encoder *e, const struct object *o, struct mp scale,
                        struct buf *json);
/* An object with nothing but a revision, for BOOKMARK events. `initial_end`: it marks the end of
 * the objects that a watch begins with. */
void encode_bookmark(const struct encoder *e, uint64_t revision, bool initial_end,
                     struct buf *json);

/* A list: head, items, tail. */
struct list_head {
    uint64_t revision;
    const char *next;  /* continue token, or NULL */
    int64_t remaining; /* -1: unknown */
};
void encode_list_head(const struct encoder *e, const struct list_head *head, struct buf *json);
/* Writes items from `at` on, with their commas, until all are written or `json` has `enough` bytes.
 * *at is then the index of the next item. E_CORRUPT: that one cannot be decrypted. */
int encode_items(const struct encoder *e, struct object *const *objects, size_t *at, size_t count,
                 size_t enough, struct buf *json, struct error *err);
void encode_list_tail(struct buf *json);

#endif
