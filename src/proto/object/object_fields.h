/* Records (proto/record/record.h) as documents, and fields that tell of objects. */
#ifndef LOGSHIP_PROTO_OBJECT_OBJECT_FIELDS_H
#define LOGSHIP_PROTO_OBJECT_OBJECT_FIELDS_H

#include "proto/object/object.h"
#include "proto/record/record.h"

static inline struct str uid_str(const struct uid *uid, char space[UID_TEXT])
{
    uid_text(uid, space);
    return (struct str){space, UID_TEXT - 1};
}

/* Its text lives until the end of the enclosing block. */
#define FIELD_UID(name, pointer) FIELD_TEXT(name, uid_str((pointer), (char[UID_TEXT]){0}))

/* metadata.ownerReferences of a new object: `owner` controls it, and waits until it is gone. */
#define FIELD_OWNERS(owner) FIELD_ARRAY("ownerReferences", FIELD_OWNER(owner))
#define FIELD_OWNER(owner)                                                                         \
    RECORD(FIELD_TEXT("apiVersion", (owner)->id->kind->versions[0].api_version),                   \
           FIELD_TEXT("kind", (owner)->id->kind->kind), FIELD_TEXT("name", object_name(owner)),    \
           FIELD_UID("uid", &(owner)->id->uid), FIELD_BOOL("controller", true),                    \
           FIELD_BOOL("blockOwnerDeletion", true))
/* The fields with which an ObjectReference begins. */
#define FIELD_IDENTITY(o)                                                                          \
    FIELD_GROUP(FIELD_TEXT("kind", (o)->id->kind->kind),                                           \
                OMIT_EMPTY(FIELD_TEXT("namespace", (o)->id->ns)),                                  \
                FIELD_TEXT("name", object_name(o)), FIELD_UID("uid", &(o)->id->uid))

/* These return a new reference. */
struct doc *record_doc(struct record_field record);
#define RECORD_DOC(...) record_doc(RECORD(__VA_ARGS__))
/* As edit_doc: the field's name is the dotted path, and a field that is omitted is removed. */
struct doc *edit_field(const struct doc *d, struct record_field field);
/* The same, but takes over the reference to `d`. */
struct doc *replace_field(struct doc *d, struct record_field field);

#endif
