/* Computes the changes of one write in each API version in which some manager owns fields.
 *
 * A manager's fields are paths in the version that it wrote. If the versions of a kind differ, the documents before and
 * after a write are converted to the manager's version and compared there. The result determines which fields that
 * manager loses, or which fields an apply conflicts with. Each version is compared when it is first needed. */
#pragma once

#include "kube/apply/managed.h"

/* Returns the version of the writer's kind that has this apiVersion, or NULL if it does not exist or was removed. */
const struct kind_version *version_by_name(const struct writer *w, struct str api_version);
/* Converts a document between two versions. The result is owned by the arena or by the writer's converter, or is `doc`
 * itself if the versions do not differ. */
struct mp version_convert(struct arena *a, const struct writer *w, const struct kind_version *from,
                          const struct kind_version *to, struct mp doc);

struct version_change {
    struct str api_version;
    bool known; /* This is false if the kind has no such version. */
    /* The fields that were added or modified, and those that were removed. Fields that the server resets are in neither
     * set. */
    struct fieldset changed, removed;
};
struct changes {
    struct arena *arena;
    const struct writer *writer;
    /* The documents before and after the write, in the writer's version. */
    struct mp before, after;
    struct version_change *items;
    uint32_t count, cap;
};
/* Returns the changes as seen in this API version. The result is valid until the next call. */
const struct version_change *changes_in_version(struct changes *c, struct str api_version);

/* Takes the added, changed and removed fields away from all managers except `keep`, which may be NULL. It drops
 * managers that have an unknown version or no fields left, and keeps the order of the others. */
void managers_disown_changes(struct managers *m, const struct manager *keep,
                             struct changes *changes);
