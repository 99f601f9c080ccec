/* The values that an object had before an update, found along its schema: a field by its name, an
 * item of a list of type map by its keys. An item of any other list has no value before. Pure. */
#ifndef LOGSHIP_KUBE_STRUCTURAL_PREVIOUS_H
#define LOGSHIP_KUBE_STRUCTURAL_PREVIOUS_H

#include "base/map.h"
#include "kube/structural/structural.h"

/* The parts of one map or list. */
struct previous {
    const struct structural *schema;
    struct map parts;
    struct arena *memory;
};

/* `old`: the map or list before the update, MP_END if there was none. */
void previous_begin(struct previous *p, const struct structural *schema, struct mp old);
/* The value before of the part at which the iterator over the new map or list stands; or MP_END. */
struct mp previous_of(const struct previous *p, const struct mp_iter *part);
void previous_end(struct previous *p);

#endif
