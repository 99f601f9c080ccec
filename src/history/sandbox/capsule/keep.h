/* Decides which values the creator of a capsule lets through with --keep. A rule has one of these forms:
 *
 *   all             every value
 *   KEY             the values of this key, variable, annotation or field, in any object
 *   TYPE/NAME       the values of this object and of the objects that it owns, such as the pods of a Deployment
 *   TYPE/NAME:KEY   the values of this key in those objects
 *
 * The key of an annotation may look like TYPE/NAME, so every rule is tried in every form. These functions do no I/O. */
#pragma once

#include "proto/codec/mp.h"
#include "proto/schema/schema.h"

/* `rules` is a NULL-terminated list that must outlive the result, or NULL. */
struct keep *keep_new(const char *const *rules);
void keep_free(struct keep *k);
/* Takes note of the kind and the owner of an object. */
void keep_note_object(struct keep *k, const struct kind *kind, struct str name, struct mp body);

/* Selects the object that keep_has_key is about, and returns whether all its values stay. */
bool keep_select(struct keep *k, const struct kind *kind, struct str name);
bool keep_has_key(struct keep *k, struct str key);
/* Returns a rule that has not matched anything, or NULL. */
const char *keep_unused(const struct keep *k);
