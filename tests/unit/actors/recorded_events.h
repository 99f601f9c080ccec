/* Lets a test ask which Events the controllers have recorded. */
#pragma once

#include "actors/fixture.h"

/* Returns the number of Events with this reason about objects of this name. */
static inline unsigned events_about(struct fixture *s, const char *name, const char *reason)
{
    unsigned n = 0;
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL))
        n += mp_is(doc_path(a->object->body, "reason"), reason) &&
             mp_is(doc_path(a->object->body, "involvedObject.name"), name);
    return n;
}
