/* Parses and formats Kubernetes resource quantities, such as "100m", "1.5Gi" and "2e3". */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* Parses a quantity into thousandths of a unit, rounded away from zero and capped at INT64_MAX. Returns false if the
 * text is not a quantity. */
bool quantity_milli(struct str text, int64_t *out);
/* Like quantity_milli, but the result is in whole units. */
bool quantity_value(struct str text, int64_t *out);
/* Appends the canonical form of a quantity, like CanonicalizeBytes in Kubernetes. That form has no fraction, and uses
 * the largest possible suffix of the input's family (decimal, binary or exponent): "0.5" becomes "500m", and "1024Mi"
 * becomes "1Gi". Returns false if the text is not a quantity. */
bool quantity_canonical(struct str text, struct buf *out);
/* Appends the canonical form of `milli` thousandths, using the same suffix family (decimal, binary or exponent) as the
 * quantity `like`. */
void quantity_format_like(int64_t milli, struct str like, struct buf *out);
