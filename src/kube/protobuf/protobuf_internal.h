/* Private declarations shared by the files that decode and encode protobuf. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "proto/schema/schema.h"

/* Appends the key and value of every field in the message, and adds the number of fields to *count. On failure, `out`
 * may hold some of them. Strings are not checked for valid UTF-8. */
int protobuf_put_fields(const struct type *type, struct str message, struct buf *out,
                        uint32_t *count, struct error *err);

/* Returns the type of a body with this apiVersion and kind, or NULL if there is none. */
const struct type *protobuf_type(struct str api_version, struct str kind);

struct protobuf_decoder {
    struct buf *out;
    struct error *err;
    unsigned depth;
};
int protobuf_put_message(struct protobuf_decoder *d, const struct type *type, struct str message);
/* Decodes and appends the value of a SCALAR_ANY field, whose message is one of those in enum any_form. */
int protobuf_put_any(struct protobuf_decoder *d, const struct field *f, struct str message);

/* The protobuf messages that encode fields with an arbitrary JSON value. */
enum any_form {
    ANY_JSON,      /* The message {raw = 1}, which holds JSON text as bytes. */
    ANY_EMPTY,     /* A message without fields. */
    ANY_TEXTS,     /* The message {items = 1}, which holds a list of strings. */
    ANY_OR_BOOL,   /* The message {allows = 1, schema = 2}. */
    ANY_OR_LIST,   /* The message {schema = 1, schemas = 2}. */
    ANY_OR_STRINGS /* The message {schema = 1, property = 2}. */
};
enum any_form protobuf_any_form(const struct field *f);
/* Returns the JSONSchemaProps type (v1 or v1beta1) for the schemas that are nested in the SCALAR_ANY field `f`. */
const struct type *protobuf_any_schema(const struct field *f);
