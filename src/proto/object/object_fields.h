/* Builds documents from records (proto/record/record.h), and provides record fields that refer to objects. */
#pragma once

#include "proto/object/object.h"
#include "proto/record/record.h"

static inline struct str uid_str(const struct uid *uid, char space[UID_TEXT])
{
    uid_text(uid, space);
    return (struct str){space, UID_TEXT - 1};
}

/* A field that holds a UID as a string. The string is valid until the end of the enclosing block. */
#define FIELD_UID(name, pointer) FIELD_TEXT(name, uid_str((pointer), (char[UID_TEXT]){0}))

/* The metadata.ownerReferences of a new object. It names `owner` as the controller and sets blockOwnerDeletion. */
#define FIELD_OWNERS(owner) FIELD_ARRAY("ownerReferences", FIELD_OWNER(owner))
#define FIELD_OWNER(owner)                                                                         \
    RECORD(FIELD_TEXT("apiVersion", (owner)->id->kind->versions[0].api_version),                   \
           FIELD_TEXT("kind", (owner)->id->kind->kind), FIELD_TEXT("name", object_name(owner)),    \
           FIELD_UID("uid", &(owner)->id->uid), FIELD_BOOL("controller", true),                    \
           FIELD_BOOL("blockOwnerDeletion", true))
/* The kind, namespace, name and uid fields with which an ObjectReference starts. */
#define FIELD_IDENTITY(o)                                                                          \
    FIELD_GROUP(FIELD_TEXT("kind", (o)->id->kind->kind),                                           \
                OMIT_EMPTY(FIELD_TEXT("namespace", (o)->id->ns)),                                  \
                FIELD_TEXT("name", object_name(o)), FIELD_UID("uid", &(o)->id->uid))

/* Encodes the record as a document, and returns a new reference to it. */
struct doc *record_doc(struct record_field record);
#define RECORD_DOC(...) record_doc(RECORD(__VA_ARGS__))
/* Returns a new reference to a copy of `d` with one field set, like edit_doc. The field's name is the dotted path. If
 * the field is omitted, as with OMIT_EMPTY, it is removed from the document. */
struct doc *edit_field(const struct doc *d, struct record_field field);
/* Works like edit_field, but takes over the reference to `d`. */
struct doc *replace_field(struct doc *d, struct record_field field);
