/* Tables of gnostic's protobuf messages (OpenAPIv2.proto): which field a key of the JSON document
 * goes to. Internal to src/kube/openapi.
 *
 * The messages mirror the JSON document, with three exceptions. Maps are lists of named values. A
 * value of one of several types is wrapped in a message with a field for each type. Extensions
 * (x-...) and values of any type are YAML text. */
#ifndef LOGSHIP_KUBE_OPENAPI_OPENAPI_GNOSTIC_H
#define LOGSHIP_KUBE_OPENAPI_OPENAPI_GNOSTIC_H

#include "proto/codec/mp.h"

enum field_form {
    FORM_TEXT,       /* one string */
    FORM_TEXTS,      /* a list of strings, or one string */
    FORM_BOOL,       /* bool */
    FORM_INT,        /* int64 */
    FORM_DOUBLE,     /* double */
    FORM_ANY,        /* YAML text */
    FORM_ANYS,       /* a list of such values */
    FORM_MESSAGE,    /* a message of type `of` */
    FORM_MESSAGES,   /* a list of them */
    FORM_NAMED,      /* a map, as a list of messages {name = 1, value = 2} */
    FORM_SCHEMA_BOOL /* a schema or a bool, as a message {schema = 1, boolean = 2} */
};

struct message_type;
struct message_field {
    const char *key;
    uint8_t number, form;
    uint8_t wrap; /* the value's field in a message around it; 0: there is none */
    const struct message_type *of;
    uint8_t inner; /* FORM_NAMED: the same as `wrap`, for each value */
    uint8_t entry; /* FORM_NAMED: the field number of each {name, value} message */
};
struct message_type {
    const struct message_field *fields;
    uint8_t count;
    uint8_t extensions; /* the field for x-... keys; 0: there is none */
    /* Set if the value may be one of several messages: returns its type, and in *path the numbers
     * of the fields that lead to it, outermost first. */
    const struct message_type *(*choose)(struct mp value, const char **path);
};

extern const struct message_type openapi_document_message;

#endif
