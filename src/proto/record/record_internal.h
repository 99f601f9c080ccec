/* Helpers that the msgpack writer and the JSON writer of records share. */
#pragma once

#include "proto/record/layout.h"
#include "proto/scalar/timefmt.h"

/* Returns whether the field's value is empty. Nested tables are checked recursively. */
bool record_is_empty(const struct record_field *f);
static inline bool record_is_left_out(const struct record_field *f)
{
    return f->type == RECORD_ABSENT || (f->empty == RECORD_EMPTY_OMITTED && record_is_empty(f));
}
static inline bool record_is_null(const struct record_field *f)
{
    return f->type == RECORD_NULL || (f->empty == RECORD_EMPTY_NULL && record_is_empty(f));
}
/* Returns the field with this name in the table, or NULL if there is none. */
const struct record_field *record_find(const struct record_field *table, struct str name);
/* Formats a time field or a FIELD_DIGITS field into `out`, and returns `out`. */
const char *record_text(const struct record_field *f, char out[TIME_TEXT]);

/* Returns a field that represents one member of the struct at `base`. */
struct record_field record_member_field(const struct record_member *m, const void *base);
/* Returns a pointer just past the last member to write. An array layout leaves out trailing members that are empty and
 * may be omitted. */
const struct record_member *record_members_end(const struct record_layout *layout,
                                               const void *base);
/* Returns the struct at this index of a FIELD_STRUCTS, as a field. */
static inline struct record_field record_struct_at(const struct record_field *f, uint32_t index)
{
    return FIELD_STRUCT(NULL, f->layout, (const char *)f->at + (size_t)index * f->layout->size);
}
