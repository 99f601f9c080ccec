/* Writing the cells of one row. */
#ifndef LOGSHIP_KUBE_TABLE_TABLE_ROW_H
#define LOGSHIP_KUBE_TABLE_TABLE_ROW_H

#include "kube/table/table.h"

struct table_row {
    struct table *table;
    const struct object *o;
    struct buf *json;
    bool begun; /* a cell was written: the next one needs a comma */
};

/* Cells. A fallback stands in the place of an empty text. */
void table_cell(struct table_row *r, struct str text);
void table_cell_z(struct table_row *r, const char *text);
void table_cell_int(struct table_row *r, int64_t n);
void table_cell_ratio(struct table_row *r, int64_t n, int64_t all); /* "1/2" */
void table_cell_bool(struct table_row *r, bool yes);
void table_cell_or(struct table_row *r, struct mp text, const char *fallback);
void table_cell_buf(struct table_row *r, const struct buf *text, const char *fallback);
void table_cell_pair(struct table_row *r, struct mp a, struct mp b); /* "a/b" */
void table_cell_age(struct table_row *r);                            /* of the object */

/* Parts of a cell's text. */
void table_put_text(struct buf *out, struct mp text); /* nothing if it is no text */
void table_put_lower(struct buf *out, struct str text);
void table_put_since(struct table_row *r, struct mp time, struct buf *out); /* or "<unknown>" */
/* "a,b": the member `key` of each item, or the items themselves if key is NULL. */
void table_join(struct buf *out, struct mp list, const char *key);
/* Appends the texts in order, each once, with commas between them. Sorts the array. */
void table_put_set(struct buf *out, struct str *texts, size_t count);
void table_put_labels(struct mp map, struct buf *out); /* "a=b,c=d", sorted; nothing if empty */
void table_put_selector(struct mp label_selector, struct buf *out);

/* "a,b,c + 2 more...": a cell with the first items of a list. */
enum { TABLE_LIST_SHOWN = 3 };
struct table_list {
    struct buf text;
    unsigned count;
};
void table_list_add(struct table_list *list, struct str item);
void table_cell_list(struct table_row *r, struct table_list *list,
                     const char *fallback); /* frees it */

static inline struct mp table_body(const struct table_row *r, const char *path)
{
    return doc_path(r->o->body, path);
}
static inline struct mp table_status(const struct table_row *r, const char *path)
{
    return status_path(r->o->status, path);
}

#endif
