/* Tables that describe gnostic's protobuf messages (OpenAPIv2.proto), and map each key of the JSON document to a
 * protobuf field. This header is internal to src/kube/openapi.
 *
 * The messages mirror the JSON document, with three exceptions. A map becomes a list of named values. A value that may
 * have one of several types is wrapped in a message with one field for each type. Extensions (x-...) and values of
 * arbitrary type are encoded as YAML text. */
#pragma once

#include "proto/codec/mp.h"

enum field_form {
    FORM_TEXT,  /* A single string. */
    FORM_TEXTS, /* A list of strings, or a single string. */
    FORM_BOOL,
    FORM_INT, /* An int64. */
    FORM_DOUBLE,
    FORM_ANY,        /* A value of any type, encoded as YAML text. */
    FORM_ANYS,       /* A list of FORM_ANY values. */
    FORM_MESSAGE,    /* A message of the type in the field's `of`. */
    FORM_MESSAGES,   /* A list of FORM_MESSAGE values. */
    FORM_NAMED,      /* A map, encoded as a list of messages {name = 1, value = 2}. */
    FORM_SCHEMA_BOOL /* A schema or a bool, encoded as a message {schema = 1, boolean = 2}. */
};

struct message_type;
struct message_field {
    const char *key;
    uint8_t number, form;
    /* The field number of the value inside a wrapper message, or 0 if the value is not wrapped. */
    uint8_t wrap;
    const struct message_type *of;
    /* For FORM_NAMED, this is the field number of each map value inside its wrapper message, or 0 if it has no
     * wrapper. */
    uint8_t inner;
    uint8_t entry; /* For FORM_NAMED, this is the field number of each {name, value} message. */
};
struct message_type {
    const struct message_field *fields;
    uint8_t count;
    /* The field number for extensions (x-... keys), or 0 if the message has none. */
    uint8_t extensions;
    /* This callback is set if the value may be one of several messages. It returns the message type for `value`, and
     * sets *path to the numbers of the fields that lead to that message, one per byte and outermost first. */
    const struct message_type *(*choose)(struct mp value, const char **path);
};

extern const struct message_type openapi_document_message;
