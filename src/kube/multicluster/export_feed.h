/* The feed through which one cluster reads the exports of another: GET /logship/exports?cluster=READER&since=REVISION.
 *
 * The response is a msgpack map:
 *
 *   cluster    the ID of the exporting cluster
 *   caBundle   its CA certificates, so that readers follow a CA rotation
 *   revision   the revision of its last change that may concern exports, which is the next `since`
 *   omitted    the number of exports that were left out because of the limits in clusterset.h
 *   exports    [{namespace, name, spec: PART, slices: [PART with a name]}], sorted by namespace and name at both levels
 *
 * A PART is {revision, body}. The body (export.h) is left out if the part has not changed after `since`, and `omitted`
 * and `exports` are left out if `since` equals `revision`. Every other response names all parts that exist. The
 * exporter therefore keeps no state for its readers and no record of deletions, and a reader notices any change that it
 * has missed, for example because the exporter was restored from a backup.
 *
 * A reader keeps a table, which is a checked response with all bodies. */
#pragma once

#include "kube/multicluster/clusterset.h"

#define EXPORT_FEED_PATH "/logship/exports"

/* The objects of one export. The slices are sorted by name, and `service` may be NULL. */
struct export_objects {
    struct object *export, *service, **slices;
    size_t slice_count, slice_cap;
};
struct export_feed {
    struct str cluster, ca_bundle;
    uint64_t revision;
    const struct export_objects *exports; /* The exports are sorted by namespace and name. */
    size_t count;
};
/* Appends the response for a reader that has all changes up to `since`. */
void export_feed_write(const struct export_feed *feed, uint64_t since, struct buf *out);

/* Applies a response of the cluster with this ID to the table `known`, which is NULL for the first response, and stores
 * a new reference to the resulting table in *out. Returns E_INVALID if the response is malformed or exceeds a limit,
 * and E_GONE if it relies on a part that `known` lacks. The reader must then start again without a table. */
int export_feed_apply(struct doc *known, struct str response, struct str cluster, struct doc **out,
                      struct error *err);

/* One export of a table. Its members point into the table. */
struct export_entry {
    struct str ns, name;
    struct mp whole;
};
/* Returns the exports of a table, which may be NULL, in their order. The caller frees the array with mem_free. */
struct export_entry *export_entries_of(const struct doc *table, size_t *count);
/* Returns the entry with this namespace and name, or NULL. */
const struct export_entry *export_entries_find(const struct export_entry *entries, size_t count,
                                               struct str ns, struct str name);
