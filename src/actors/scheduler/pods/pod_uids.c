#include "actors/scheduler/pods/pod_uids.h"

void pod_uids_add(struct pod_uids *u, const struct world *w, const struct object *pod)
{
    struct ident *id = pod->id;
    if (u->own_from && id->created_revision >= u->own_from) return;
    struct uid own = world_uid(w, id->created_revision);
    if (uid_equal(&own, &id->uid)) {
        u->own_from = id->created_revision;
        return;
    }
    pod_uids_remove(u, pod);
    map_put(&u->older, &id->created_revision, sizeof id->created_revision, ident_ref(id));
}

void pod_uids_remove(struct pod_uids *u, const struct object *pod)
{
    const uint64_t *key = &pod->id->created_revision;
    struct ident *id = u->older.count ? map_del(&u->older, key, sizeof *key) : NULL;
    if (id) ident_unref(id);
}

void pod_uids_clear(struct pod_uids *u)
{
    struct ident *id;
    for (size_t i = 0; (id = map_next(&u->older, &i));) ident_unref(id);
    map_free(&u->older);
    *u = (struct pod_uids){0};
}

struct uid pod_uids_find(const struct pod_uids *u, const struct world *w, uint64_t created_revision)
{
    const struct ident *id = map_get(&u->older, &created_revision, sizeof created_revision);
    return id ? id->uid : world_uid(w, created_revision);
}
