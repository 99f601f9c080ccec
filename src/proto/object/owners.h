/* Finds an object's controller: the one entry of metadata.ownerReferences that is marked as such. */
#pragma once

#include "proto/object/object.h"

/* Returns the controller's entry in a list of owner references, or MP_END if there is none. */
static inline struct mp owners_controller(struct mp references)
{
    mp_each(it, references)
        if (mp_bool(mp_get(it.value, "controller"), false)) return it.value;
    return (struct mp){0};
}

/* These return that entry for an object as clients see it, and for a stored body. */
static inline struct mp object_controller(struct mp object)
{
    return owners_controller(mp_path(object, "metadata.ownerReferences"));
}
static inline struct mp body_controller(const struct doc *body)
{
    return owners_controller(doc_path(body, "metadata.ownerReferences"));
}

/* Parses the UID of an owner reference. Returns false if it is not in the format of Logship's UIDs. */
static inline bool owner_reference_uid(struct mp reference, struct uid *out)
{
    return uid_parse(mp_str(mp_get(reference, "uid")), out);
}
/* Stores the UID of the object's controller in `out`. Returns false if the object has no controller. */
static inline bool body_controller_uid(const struct doc *body, struct uid *out)
{
    return owner_reference_uid(body_controller(body), out);
}
