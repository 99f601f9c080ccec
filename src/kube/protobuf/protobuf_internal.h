/* Shared by the files that decode and encode protobuf. */
#ifndef LOGSHIP_KUBE_PROTOBUF_PROTOBUF_INTERNAL_H
#define LOGSHIP_KUBE_PROTOBUF_PROTOBUF_INTERNAL_H

#include "base/buf.h"
#include "base/error.h"
#include "proto/schema/schema.h"

/* Appends key and value of every field in the message, and adds their number to *count. On failure,
 * out holds some of them. Strings are not checked for UTF-8. */
int protobuf_put_fields(const struct type *type, struct str message, struct buf *out,
                        uint32_t *count, struct error *err);

/* The type of a body with this apiVersion and kind, or NULL. */
const struct type *protobuf_type(struct str api_version, struct str kind);

/* The state of a decoder. */
struct protobuf_decoder {
    struct buf *out;
    struct error *err;
    unsigned depth;
};
int protobuf_put_message(struct protobuf_decoder *d, const struct type *type, struct str message);
/* Appends the value of a SCALAR_ANY field; enum any_form lists its messages. */
int protobuf_put_any(struct protobuf_decoder *d, const struct field *f, struct str message);

/* The protobuf messages of fields that hold any JSON value. */
enum any_form {
    ANY_JSON,      /* {raw = 1}: JSON in bytes */
    ANY_EMPTY,     /* a message without fields */
    ANY_TEXTS,     /* {items = 1}: a list of strings */
    ANY_OR_BOOL,   /* {allows = 1, schema = 2} */
    ANY_OR_LIST,   /* {schema = 1, schemas = 2} */
    ANY_OR_STRINGS /* {schema = 1, property = 2} */
};
enum any_form protobuf_any_form(const struct field *f);
/* The type of a schema in such a field. */
const struct type *protobuf_any_schema(const struct field *f);

#endif
