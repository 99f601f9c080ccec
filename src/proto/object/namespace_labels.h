/* Every namespace has a label that holds its own name, so that label selectors can select namespaces by name.
 * Kubernetes has set this label since 1.21 and does not let anyone change it. */
#pragma once

#include "proto/codec/mp.h"

#define NAMESPACE_NAME_LABEL "kubernetes.io/metadata.name"

/* Appends the namespace's labels with NAMESPACE_NAME_LABEL set to `name`. Namespaces that were last written by an older
 * version lack that label. */
void namespace_labels_put(struct str name, struct mp labels, struct buf *out);
