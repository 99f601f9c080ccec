#include "proto/object/object_fields.h"

#include "proto/object/edit.h"

struct doc *record_doc(struct record_field record)
{
    buf_auto struct buf b = BUF_INIT;
    record_write(&b, record);
    return doc_from_buf(&b);
}

struct doc *edit_field(const struct doc *d, struct record_field field)
{
    buf_auto struct buf value = BUF_INIT;
    record_write(&value, field);
    return edit_doc(d, field.name, buf_str(&value));
}

struct doc *replace_field(struct doc *d, struct record_field field)
{
    struct doc *next = edit_field(d, field);
    doc_unref(d);
    return next;
}
