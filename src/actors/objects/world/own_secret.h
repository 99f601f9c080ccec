/* The Secrets in kube-system with which a cluster steers itself. actors/system/guarded_objects.h says who may write
 * them. */
#pragma once

#include "actors/objects/world/world.h"

#define OWN_SECRET_NAMESPACE "kube-system"

/* The cluster's settings (master/settings/rules/stored_settings.h). */
#define SETTINGS_NAMESPACE   OWN_SECRET_NAMESPACE
#define SETTINGS_SECRET      "logship-settings"
#define SETTINGS_SECRET_TYPE "logship.io/settings"

/* Returns whether the object is a Secret of this cluster. A recorded one steers the recorded cluster instead. */
static inline bool secret_is_own(const struct object *o)
{
    return o && o->id->kind == kind_secret && !o->source_version;
}

/* Returns a borrowed pointer to this cluster's Secret with this name and type, or NULL if there is none. */
static inline struct object *own_secret_find(struct world *w, const char *name, const char *type)
{
    struct object *o = world_get(w, kind_secret, istr_of(OWN_SECRET_NAMESPACE), str_of(name));
    return secret_is_own(o) && mp_is(doc_path(o->body, "type"), type) ? o : NULL;
}

static inline struct object *settings_secret_find(struct world *w)
{
    return own_secret_find(w, SETTINGS_SECRET, SETTINGS_SECRET_TYPE);
}
