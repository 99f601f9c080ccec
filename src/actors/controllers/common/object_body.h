/* Parts of objects' bodies that several controllers write or read: owner references and
 * generated names. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_COMMON_OBJECT_BODY_H
#define LOGSHIP_ACTORS_CONTROLLERS_COMMON_OBJECT_BODY_H

#include "actors/system/system.h"

/* {"metadata": {}} */
struct doc *body_empty(void);

/* Writes the prefix and five random characters, as Kubernetes does for metadata.generateName. Cuts
 * what does not fit. */
void body_generate_name(struct system *s, struct str prefix, char *out, size_t size);

/* --- metadata.ownerReferences --- */

/* The reference to the owner that controls the object, or MP_END. There is one at most. */
struct mp body_controller(const struct doc *body);
/* False: there is no controller. */
bool body_controller_uid(const struct doc *body, struct uid *out);
/* Is it an owner, whether it controls the object or not? */
bool body_has_owner(const struct doc *body, const struct object *owner);
/* The body with this owner as its controller, or without any reference to it. A new reference. */
struct doc *body_with_controller(const struct doc *body, const struct object *owner);
struct doc *body_without_owner(const struct doc *body, const struct object *owner);
/* The uid that a reference names; false if it is no uid of ours. */
static inline bool owner_reference_uid(struct mp reference, struct uid *out)
{
    return uid_parse(mp_str(mp_get(reference, "uid")), out);
}

#endif
