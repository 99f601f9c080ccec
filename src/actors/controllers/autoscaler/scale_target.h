/* The object that an autoscaler scales: of any kind with a scale subresource, built in or custom. */
#ifndef LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_SCALE_TARGET_H
#define LOGSHIP_ACTORS_CONTROLLERS_AUTOSCALER_SCALE_TARGET_H

#include "actors/objects/world/world.h"
#include "kube/selector/selector.h"

struct scale_target {
    const struct object *object; /* the world's version */
    int32_t replicas;            /* that it should have */
    char replicas_path[128];     /* where its body has that number */
    char api_version[320];       /* in which it has that path */
    struct selector *selector;   /* of its pods; NULL: it has none */
};

/* `reference`: spec.scaleTargetRef. E_NOTFOUND: the text says what is missing. */
int scale_target_find(struct world *w, istr ns, struct mp reference, struct scale_target *out,
                      struct error *err);
/* The kind that such a reference names. NULL: E_NOTFOUND. */
const struct kind *scale_reference_kind(struct world *w, struct mp reference, struct error *err);
/* Reads the wanted replicas of a custom object. Returns false if its kind has no scale subresource. */
bool scale_custom_replicas(struct world *w, const struct object *o, int64_t *out);
void scale_target_free(struct scale_target *t);
/* The target's body with another number of replicas, and with the owners that a write of the scale
 * subresource leaves; a new reference. */
struct doc *scale_target_body(const struct scale_target *t, int32_t replicas);

#endif
