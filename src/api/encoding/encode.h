/* Encodes objects and lists as JSON, in the form that the client requested. */
#pragma once

#include "api/encoding/accept.h"
#include "proto/object/object.h"

struct gate;
struct seal_keys;

struct encoder {
    const struct kind_version *version;
    struct form form;
    /* The keys that decrypt Secrets. If this is NULL, Secrets stay encrypted. */
    const struct seal_keys *seal_key;
    int64_t now_s; /* The time from which ages are computed, or 0 to use the gate's clock. */
    /* Provides the clock if now_s is 0. If neither is set, no ages are shown. */
    struct gate *gate;
    bool is_recording;
    struct str outlined; /* The owners whose pods a list has as outlines (pod_outline.h). */
};

/* On a recording, objects have the source's resourceVersions, whereas lists and watches count revisions. A revision is
 * shown with this prefix, which no version of the source has, so that a watch cannot start from the wrong number. */
#define RECORDING_REVISION_PREFIX "0"

/* Appends one object. If the form is a Table, `columns` says whether to include the column definitions. Returns
 * E_CORRUPT, and writes nothing, if the object cannot be decrypted. */
int encode_object(const struct encoder *e, struct object *o, bool columns, struct buf *json,
                  struct error *err);
/* Appends an object's Scale as a Table with one row. */
void encode_scale_table(const struct encoder *e, const struct object *o, struct mp scale,
                        struct buf *json);
/* Appends an object that has only a resourceVersion, for a BOOKMARK event. `initial_end` marks the bookmark as the end
 * of a watch's initial events. */
void encode_bookmark(const struct encoder *e, uint64_t revision, bool initial_end,
                     struct buf *json);

/* The metadata of a list. A list is written by encode_list_head, encode_items and encode_list_tail, in that order. */
struct list_head {
    uint64_t revision;
    const char *next;  /* The continue token, or NULL. */
    int64_t remaining; /* The number of items after this page, or -1 if unknown. */
};
void encode_list_head(const struct encoder *e, const struct list_head *head, struct buf *json);
/* Appends the items from index *at onward, with separating commas, until all are written or `json` holds at least
 * `enough` bytes. *at is then the index of the next item. Returns E_CORRUPT if that item cannot be decrypted. */
int encode_items(const struct encoder *e, struct object *const *objects, size_t *at, size_t count,
                 size_t enough, struct buf *json, struct error *err);
void encode_list_tail(struct buf *json);
