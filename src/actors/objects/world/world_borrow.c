/* A world that begins with the objects of an image, and shares them with the worlds that have them already. */
#include "actors/objects/world/world_internal.h"

#include <assert.h>

struct world *world_borrow(const struct world_image *image)
{
    struct world *w = world_new(image->cluster);
    assert(image->revision && image->taken == image->count);
    w->bulk = true; /* new actors are put in order at the end */
    for (size_t i = 0; i < image->count; i++) {
        struct object *o = image->objects[i];
        struct actor *a = world_actor_make(w, o->id->kind, o->id->ns, object_name(o));
        a->uid = o->id->uid;
        a->created_revision = o->id->created_revision;
        a->created_s = o->id->created_s;
        world_replace(w, a, object_ref(o));
    }
    w->bulk = false;
    w->borrowed = w->revision = image->revision;
    for (unsigned i = 0; i < w->kind_count; i++) w->kinds[i].changed = image->revision;
    w->index = image->index;
    w->time_ms = image->time_ms;
    w->format = image->format;
    w->drop = (struct last_drop){image->drop.revision, doc_ref(image->drop.body)};
    if (image->erasures.len) buf_append(&w->erasures, image->erasures.data, image->erasures.len);
    (void)requests_decode(w->requests, mp_read_buf(&image->requests), NULL); /* never left memory */
    return w;
}
