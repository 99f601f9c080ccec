/* Applies matchLabelKeys and mismatchLabelKeys, with which a pod narrows the selector of an affinity term or of a
 * topology spread constraint by its own labels. */
#pragma once

#include "proto/object/doc.h"

/* Appends the rule's labelSelector with a requirement for each of its keys that `labels` has. A key that the selector
 * already requires to be `In` a single value has been applied before, and keeps the value of that time. Returns false
 * and appends nothing if there is nothing to add. */
bool label_keys_narrow(struct mp rule, struct mp labels, struct buf *out);
/* Returns the body of a new pod with all its selectors narrowed, because kube-scheduler reads only those. Takes over
 * the reference to `body`. */
struct doc *label_keys_apply(struct doc *body);
