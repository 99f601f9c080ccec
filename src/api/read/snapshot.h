/* Snapshots for paginated lists. A snapshot holds the objects as they were when the first page was read.
 *
 * Object versions are immutable, so a snapshot is just an array of references. It is cached for five minutes after its
 * last use, within a memory limit for all snapshots. A page that is requested later, or from another master, is read
 * from the log instead. In a large cluster that takes seconds, and needs memory for a copy of every object. */
#pragma once

#include "base/list.h"
#include "proto/object/object.h"

enum { SNAPSHOTS_MAX = 1024, SNAPSHOTS_BYTES = 512 << 20, SNAPSHOT_KEPT_S = 300 };

struct snapshot {
    unsigned refs;
    /* Links a cached snapshot into snapshots.kept, which is ordered least recently used first. */
    struct list link;
    uint64_t used_ms;
    const struct kind *kind;
    char *ns;   /* The namespace, or NULL for all namespaces. */
    char *node; /* If this is not NULL, the snapshot may lack the pods of all other nodes. */
    /* The snapshot is valid for all revisions from `revision` to `until`, because none of its objects changed in
     * between. */
    uint64_t revision, until;
    bool from_log;
    bool is_doubtful; /* It may lack a change of which no copy is left, so it is never cached. */
    struct object **objects; /* The objects, sorted by namespace and then by name. */
    size_t count;
};
/* Creates a snapshot, which takes ownership of the array and the references in it. */
struct snapshot *snapshot_new(const struct kind *kind, struct str ns, uint64_t revision,
                              struct object **objects, size_t count);
struct snapshot *snapshot_ref(struct snapshot *s);
void snapshot_unref(struct snapshot *s);
/* Returns the index of the first object that sorts after this namespace and name. */
size_t snapshot_after(const struct snapshot *s, struct str ns, struct str name);

struct snapshots {
    struct list kept;
    size_t count, bytes, bytes_max;
};
struct snapshots *snapshots_new(void);
void snapshots_free(struct snapshots *all);
/* Adds the snapshot to the cache, or marks it as used if it is already there. The most recently used snapshot is kept
 * even if it exceeds the memory limit. */
void snapshots_keep(struct snapshots *all, struct snapshot *s, uint64_t now_ms);
/* Returns a borrowed pointer to the cached snapshot that is valid at `revision` and marks it as used. Returns NULL if
 * there is none. `node` is the only node whose pods the caller needs, or empty. */
struct snapshot *snapshots_find(struct snapshots *all, const struct kind *kind, struct str ns,
                                struct str node, uint64_t revision, uint64_t now_ms);
/* Returns a borrowed pointer to the newest cached snapshot of this kind and namespace, or NULL. */
struct snapshot *snapshots_latest(struct snapshots *all, const struct kind *kind, struct str ns);
void snapshots_expire(struct snapshots *all, uint64_t now_ms);
