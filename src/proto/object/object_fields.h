/* Fields of records (proto/record/record.h) that tell of objects. */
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

#endif
