/* The changes of one write, as seen in each API version in which some manager owns fields.
 *
 * A manager's fields are paths in the version that it wrote. If the versions of a kind differ, the
 * documents before and after a write are converted to a manager's version and compared there. The
 * result says what this manager loses, or what an apply conflicts with. Each version is compared
 * when it is first needed. */
#ifndef LOGSHIP_KUBE_APPLY_MANAGED_VERSIONS_H
#define LOGSHIP_KUBE_APPLY_MANAGED_VERSIONS_H

#include "kube/apply/managed.h"

/* The version of the writer's kind with this apiVersion; NULL: there is none (any more). */
const struct kind_version *version_by_name(const struct writer *w, struct str api_version);
/* Converts a document between versions. The result is in the arena or the writer's converter, or is
 * `doc` itself if nothing differs. */
struct mp version_convert(struct arena *a, const struct writer *w, const struct kind_version *from,
                          const struct kind_version *to, struct mp doc);

struct version_change {
    struct str api_version;
    bool known;                       /* false: the kind has no such version */
    struct fieldset changed, removed; /* changed: added or modified; neither has reset fields */
};
struct changes {
    struct arena *arena;
    const struct writer *writer;
    struct mp before, after; /* in the writer's version */
    struct version_change *items;
    uint32_t count, cap;
};
/* The result is valid until the next call. */
const struct version_change *changes_in_version(struct changes *c, struct str api_version);

/* Removes all changed fields from all managers but `keep` (may be NULL). Drops managers of unknown
 * versions and those without fields; keeps the order. */
void managers_disown_changes(struct managers *m, const struct manager *keep,
                             struct changes *changes);

#endif
