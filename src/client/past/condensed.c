#include "client/past/condensed.h"

#include "base/mem.h"

int64_t release_id_of(struct mp change)
{
    return mp_i64(mp_path(change, "release.id"), 0);
}

static bool holds_only(struct mp map, const char *key)
{
    return map.type == MP_END ||
           (map.type == MP_MAP && map.count == 1 && mp_get(map, key).type != MP_END);
}

/* Some controllers keep a part of their status in annotations. */
static bool is_status_field(struct mp field)
{
    static const char *const annotations[] = {
        "argocd.argoproj.io/refresh", "argocd.argoproj.io/hydrate",
        "notified.notifications.argoproj.io", "control-plane.alpha.kubernetes.io/leader"};
    struct str path = mp_str(mp_get(field, "path"));
    if (str_is(path, "status") || str_starts(path, "status.") || str_starts(path, "status["))
        return true;
    for (size_t i = 0; i < COUNT_OF(annotations) && str_starts(path, "metadata.annotations"); i++) {
        const char *key = annotations[i];
        if (str_is(path, "metadata.annotations")
                ? holds_only(mp_get(field, "old"), key) && holds_only(mp_get(field, "new"), key)
                : memmem(path.p, path.n, key, strlen(key)) != NULL)
            return true;
    }
    return false;
}

/* The fields decide, because some controllers write the status through the main resource. A person who edits a status
 * with kubectl is not a controller. */
static bool is_status_update(struct mp change)
{
    struct mp type = mp_get(change, "change"), fields = mp_get(change, "fields");
    if (mp_is(type, "Created") || mp_is(type, "Deleted") ||
        str_starts(mp_str(mp_path(change, "caller.agent")), "kubectl"))
        return false;
    for (struct mp_iter it = mp_items(fields); mp_iter_next(&it);)
        if (!is_status_field(it.value)) return false;
    return mp_at(fields, 0).type != MP_END || mp_is(type, "StatusChanged");
}

static bool has_release(const struct condensed_changes *c, int64_t id)
{
    for (size_t end = c->releases.len; end; end -= sizeof id)
        if (!memcmp(c->releases.data + end - sizeof id, &id, sizeof id)) return true;
    return false;
}

void condensed_changes_add(struct condensed_changes *c, struct mp items)
{
    for (struct mp_iter it = mp_items(items); mp_iter_next(&it);) {
        int64_t id = c->groups ? release_id_of(it.value) : 0;
        bool is_new = !id || !has_release(c, id);
        if (!id && is_status_update(it.value)) {
            c->status_updates += !c->cut;
        } else if (is_new && c->limit && c->entries == c->limit) {
            c->cut = true;
        } else {
            if (id && is_new) buf_append(&c->releases, &id, sizeof id);
            c->entries += is_new;
            record_list_add(&c->items, FIELD_VALUE(NULL, it.value));
        }
    }
}

void condensed_changes_free(struct condensed_changes *c)
{
    record_list_free(&c->items);
    buf_free(&c->releases);
}
