/* What the two writers of records share. */
#ifndef LOGSHIP_PROTO_RECORD_RECORD_INTERNAL_H
#define LOGSHIP_PROTO_RECORD_RECORD_INTERNAL_H

#include "proto/record/layout.h"
#include "proto/scalar/timefmt.h"

/* Has it nothing to show? It looks into nested tables. */
bool record_is_empty(const struct record_field *f);
static inline bool record_is_left_out(const struct record_field *f)
{
    return f->type == RECORD_ABSENT || (f->empty == RECORD_EMPTY_OMITTED && record_is_empty(f));
}
static inline bool record_is_null(const struct record_field *f)
{
    return f->type == RECORD_NULL || (f->empty == RECORD_EMPTY_NULL && record_is_empty(f));
}
/* The field of this name in the table, or NULL. */
const struct record_field *record_find(const struct record_field *table, struct str name);
/* The text of a time or of digits. */
const char *record_text(const struct record_field *f, char out[TIME_TEXT]);

/* A member of the struct at `base`, as a field. */
struct record_field record_member_field(const struct record_member *m, const void *base);
/* Where the members end that are written: an array lacks the empty ones at its end. */
const struct record_member *record_members_end(const struct record_layout *layout,
                                               const void *base);
/* One of the structs of a FIELD_STRUCTS. */
static inline struct record_field record_struct_at(const struct record_field *f, uint32_t index)
{
    return FIELD_STRUCT(NULL, f->layout, (const char *)f->at + (size_t)index * f->layout->size);
}

#endif
