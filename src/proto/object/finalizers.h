/* Reads and edits metadata.finalizers, which names the controllers that must act before a deleted object is removed.
 * These functions do no I/O. */
#pragma once

#include "proto/object/doc.h"

bool body_has_finalizers(const struct doc *body);
bool body_has_finalizer(const struct doc *body, const char *finalizer);
/* These two functions return a new reference to the body with the finalizer added or removed. If nothing changes, it
 * refers to the same document. */
struct doc *body_with_finalizer(struct doc *body, const char *finalizer);
struct doc *body_without_finalizer(struct doc *body, const char *finalizer);
