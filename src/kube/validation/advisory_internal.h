/* The search that the tables of advisory.c and advisory_pod.c share. This header is private to those files. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"
#include "proto/schema/causes.h"

/* Checks that compare items pairwise read only this many, which bounds their cost. */
enum { ADVISORY_COMPARED_MAX = 256 };

struct advisor {
    struct mp root;   /* The object, or its pod template while that is searched. */
    struct buf path;  /* The path of the value that is being checked. */
    const char *text; /* The text of the current row. */
    struct causes *out;
};

typedef void advisory_fn(struct advisor *a, struct mp value);

struct advisory {
    /* The path of the values to check. "name[]" stands for each item of a list, and a last part "[key]" for an entry of
     * a map. Missing values are not checked. */
    const char *path;
    advisory_fn *check; /* If this is NULL, any value gets `text` as its warning. */
    const char *text;
};

/* Applies the row to the values that its path names below `value`. */
void advisory_apply(struct advisor *a, const struct advisory *row, struct mp value);
/* Adds a warning about the field `sub` of the current value, or one without a field if `sub` is NULL. */
void advisory_add(struct advisor *a, const char *sub, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* These checks take an IP address, a quantity of bytes, the spec of a claim, the key of a node's label, a map of such
 * labels, and a term of a node selector. */
advisory_fn advise_on_address, advise_on_bytes, advise_on_claim, advise_on_node_key,
    advise_on_node_labels, advise_on_node_term;
/* This check takes a pod or a pod template. */
advisory_fn advise_on_pod;
/* This check takes a volume of a pod, or the spec of a PersistentVolume. */
advisory_fn advise_on_volume_type;
