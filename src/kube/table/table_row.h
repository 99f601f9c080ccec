/* Helpers that write the cells of one table row as JSON. */
#pragma once

#include "kube/table/table.h"

struct table_row {
    struct table *table;
    const struct object *o;
    struct buf *json;
    bool begun; /* A cell has been written, so the next one needs a comma. */
};

/* Each table_cell function writes one cell. If it takes a `fallback`, that is written instead of an empty text. */
void table_cell(struct table_row *r, struct str text);
void table_cell_z(struct table_row *r, const char *text);
void table_cell_int(struct table_row *r, int64_t n);
/* Writes a ratio such as "1/2". */
void table_cell_ratio(struct table_row *r, int64_t n, int64_t all);
void table_cell_bool(struct table_row *r, bool yes);
void table_cell_or(struct table_row *r, struct mp text, const char *fallback);
void table_cell_buf(struct table_row *r, const struct buf *text, const char *fallback);
void table_cell_pair(struct table_row *r, struct mp a, struct mp b); /* Writes "a/b". */
void table_cell_age(struct table_row *r); /* Writes the age of the row's object. */

/* The functions in this group append a part of a cell's text to a buffer. table_put_text appends nothing if `text` is
 * not a string. */
void table_put_text(struct buf *out, struct mp text);
void table_put_lower(struct buf *out, struct str text);
/* Appends the time that has passed since the timestamp `time`, or "<unknown>" if it is missing or invalid. */
void table_put_since(struct table_row *r, struct mp time, struct buf *out);
/* Appends the member `key` of each list item, separated by commas. If `key` is NULL, it appends the items
 * themselves. */
void table_join(struct buf *out, struct mp list, const char *key);
/* Sorts `texts` in place, and appends each distinct string once, separated by commas. */
void table_put_set(struct buf *out, struct str *texts, size_t count);
/* Appends labels as "a=b,c=d", sorted by key. It appends nothing for an empty map. */
void table_put_labels(struct mp map, struct buf *out);
void table_put_selector(struct mp label_selector, struct buf *out);

/* The number of items that a list cell shows before it abbreviates the rest, as in "a,b,c + 2 more...". */
enum { TABLE_LIST_SHOWN = 3 };
struct table_list {
    struct buf text;
    unsigned count;
};
void table_list_add(struct table_list *list, struct str item);
/* Writes the list as a cell and frees its text. */
void table_cell_list(struct table_row *r, struct table_list *list, const char *fallback);

static inline struct mp table_body(const struct table_row *r, const char *path)
{
    return doc_path(r->o->body, path);
}
static inline struct mp table_status(const struct table_row *r, const char *path)
{
    return status_path(r->o->status, path);
}
