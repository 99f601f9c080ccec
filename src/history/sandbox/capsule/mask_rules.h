/* The allow-list that says how each field of a document is masked. A string stays only if a rule here says so. These
 * functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

enum mask_rule {
    /* These are replaced. */
    MASK_UNKNOWN, /* No schema describes the field. Times and the enum values of CRDs stay. */
    MASK_VALUE,   /* A setting, which may name Services. */
    MASK_BINARY,
    MASK_URL_PATH,
    MASK_REFERENCE, /* Like MASK_UNKNOWN, but the name of an object in the capsule stays. */
    MASK_NUMBER,    /* A number stays, but a string does not. */
    /* These stay in part. */
    MASK_MESSAGE,
    MASK_EXPRESSION,
    MASK_LITERAL, /* A string that expressions compare with their own, so it is masked like those. */
    MASK_MANIFEST, /* A copy of the object as JSON. */
    /* These stay, except for the people and addresses in them. */
    MASK_NAME, /* A name or enum value. If it has white space, it is masked as a message. */
    MASK_TEXT,
    MASK_OWN_ADDRESS,
    /* A kind, an API group or a part of a CRD. It stays as it is, because the log's events have it too. */
    MASK_NOTHING,
    /* These are replaced even with --keep. */
    MASK_USER,
    MASK_PERSON, /* A person, judging by the name of a label. */
    MASK_GROUP,
    MASK_PROGRAM,
    MASK_CLIENT_ADDRESS,
    MASK_CREDENTIAL,
};

/* What the keys of a map are. */
enum mask_keys {
    KEYS_FIELDS,
    KEYS_LABELS,
    KEYS_ANNOTATIONS,
    KEYS_CHOSEN,
    KEYS_CALLER,
    KEYS_SCHEMA
};

/* A position in a document. The elements of a list have the place of the list. */
struct mask_place {
    enum mask_rule rule;
    enum mask_keys keys;
    const struct type *type;   /* The type of an object here, or NULL if it is unknown. */
    const struct type *object; /* The type of the nearest object that has metadata, or NULL. */
    struct str key;            /* The name of the field, or of the variable whose value this is. */
    bool in_status;
    /* The place is in a managedFields entry, which has the keys of the object but no values. */
    bool in_field_set;
    bool kept;       /* --keep lets the values here through. */
    unsigned levels; /* The nesting depth of JSON inside strings. */
};

/* Returns the place of the member `key` of `map`, which is at `at`. */
struct mask_place mask_place_below(struct mask_place at, struct mp map, struct str key,
                                   struct mp value);
/* Returns whether a label or annotation key is one that Kubernetes or Logship defines. */
bool mask_key_is_standard(struct str key);
