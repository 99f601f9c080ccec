#include "kube/recreate/recreate.h"

#include "base/mem.h"
#include "proto/object/edit.h"
#include "proto/record/record.h"

/* ---- Fields that a recreated object does not inherit */

struct given_field {
    /* `key` is the resource that has the field, or "" for all resources. */
    const char *key, *path;
};

static const struct given_field given[] = {
    {.key = "", .path = "metadata.uid"},
    {.key = "", .path = "metadata.resourceVersion"},
    {.key = "", .path = "metadata.generation"},
    {.key = "", .path = "metadata.creationTimestamp"},
    {.key = "", .path = "metadata.deletionTimestamp"},
    {.key = "", .path = "metadata.deletionGracePeriodSeconds"},
    {.key = "", .path = "metadata.selfLink"},
    {.key = "", .path = "metadata.managedFields"},
    {.key = "pods", .path = "spec.nodeName"},
    {.key = "pods", .path = "spec.ephemeralContainers"},
    {.key = "persistentvolumeclaims", .path = "spec.volumeName"},
    /* These are token Secrets, which the cluster recreates. */
    {.key = "serviceaccounts", .path = "secrets"},
};

/* The fields that keep their live values even if the earlier version had others, because a restore cannot change
 * them. */
static const struct given_field kept[] = {
    {.key = "", .path = "metadata.uid"},
    {.key = "", .path = "metadata.resourceVersion"},
    {.key = "", .path = "metadata.generation"},
    {.key = "", .path = "metadata.creationTimestamp"},
    {.key = "", .path = "metadata.managedFields"},
    {.key = "", .path = "metadata.ownerReferences"},
    {.key = "", .path = "metadata.finalizers"},
    {.key = "", .path = "status"},
    {.key = "pods", .path = "spec.nodeName"},
    {.key = "services", .path = "spec.clusterIP"},
    {.key = "services", .path = "spec.clusterIPs"},
    {.key = "persistentvolumeclaims", .path = "spec.volumeName"},
    {.key = "persistentvolumes", .path = "spec.claimRef"},
    {.key = "serviceaccounts", .path = "secrets"},
    {.key = "jobs.batch", .path = "spec.selector"},
    {.key = "jobs.batch", .path = "spec.template.metadata.labels"},
};

/* The labels and annotations with which the cluster ties an object to another one. */
static const char *const ties[] = {
    "controller-uid",
    "batch.kubernetes.io/controller-uid",
    "pv.kubernetes.io/bind-completed",
    "pv.kubernetes.io/bound-by-controller",
    "volume.kubernetes.io/selected-node",
    "kubernetes.io/service-account.uid",
};

static bool is_tie(struct str key)
{
    for (size_t i = 0; i < COUNT_OF(ties); i++)
        if (str_is(key, ties[i])) return true;
    return false;
}

/* Sets the field at `path` in the document in `out`. A value with p == NULL removes the field. */
static void set_field(struct buf *out, const char *path, struct str value)
{
    buf_auto struct buf before = *out;
    *out = BUF_INIT;
    edit_put(out, mp_read_buf(&before), path, value);
}

/* Adds the map's pairs whose keys are in the `ties` table, or all the other pairs if the `ties` argument is false. */
static void list_ties(struct mp map, bool ties, struct record_list *out)
{
    for (struct mp_iter it = mp_items(map); it.map && mp_iter_next(&it);)
        if (is_tie(it.key) == ties) record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

/* In the label or annotation map at `path`, replaces the old keys from the `ties` table with those of the live object,
 * if any. */
static void keep_ties(struct buf *out, struct mp live, const char *path)
{
    buf_auto struct buf map = BUF_INIT;
    record_list_auto struct record_list others = {0}, ties = {0};
    struct mp old = mp_path(mp_read_buf(out), path);
    list_ties(old, false, &others);
    list_ties(mp_path(live, path), true, &ties);
    if (!ties.count && (old.type != MP_MAP || others.count == old.count)) return;
    record_write(&map, RECORD(FIELD_PAIRS(&others), FIELD_PAIRS(&ties)));
    set_field(out, path, buf_str(&map));
}

static void set_owners(struct buf *out, owner_uid_fn *owner, void *ctx)
{
    record_list_auto struct record_list list = {0};
    struct mp owners = mp_path(mp_read_buf(out), "metadata.ownerReferences");
    if (owners.type != MP_ARRAY) return;
    for (struct mp_iter it = mp_items(owners); mp_iter_next(&it);) {
        const char *now = owner(ctx, mp_str(mp_get(it.value, "uid")));
        if (now) record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_TEXT("uid", now)));
    }
    set_field(out, "metadata.ownerReferences",
              list.count ? record_list_end(&list).raw : (struct str){0});
}

/* Returns whether the type's status is written by the cluster. In a custom resource without a status subresource, the
 * status may be user data. It is therefore sent, and the master drops it if the subresource exists. */
static bool has_own_status(const struct api_type *t)
{
    return !strchr(t->group, '.') || str_ends(str_of(t->group), ".k8s.io");
}

static void untie(const struct api_type *t, struct buf *out)
{
    keep_ties(out, (struct mp){0}, "metadata.labels");
    keep_ties(out, (struct mp){0}, "metadata.annotations");
    if (strcmp(t->key, "jobs.batch") != 0) return;
    if (mp_bool(mp_path(mp_read_buf(out), "spec.manualSelector"), false)) return;
    set_field(out, "spec.selector", (struct str){0});
    keep_ties(out, (struct mp){0}, "spec.template.metadata.labels");
}

void recreate_new_body(const struct api_type *t, struct mp past, owner_uid_fn *owner, void *ctx,
                       struct buf *out)
{
    mp_put(out, past);
    for (size_t i = 0; i < COUNT_OF(given); i++)
        if (!*given[i].key || strcmp(given[i].key, t->key) == 0)
            if (mp_path(mp_read_buf(out), given[i].path).type != MP_END)
                set_field(out, given[i].path, (struct str){0});
    if (has_own_status(t)) set_field(out, "status", (struct str){0});
    untie(t, out);
    set_owners(out, owner, ctx);
    /* A service account token contains the account's UID, so the cluster must issue a new token. */
    if (mp_is(mp_get(past, "type"), "kubernetes.io/service-account-token"))
        set_field(out, "data", (struct str){0});
}

void recreate_changed_body(const struct api_type *t, struct mp past, struct mp live,
                           struct buf *out)
{
    mp_put(out, past);
    for (size_t i = 0; i < COUNT_OF(kept); i++) {
        if (*kept[i].key && strcmp(kept[i].key, t->key) != 0) continue;
        if (strcmp(kept[i].path, "status") == 0 && !has_own_status(t)) continue;
        struct mp own = mp_path(live, kept[i].path), old = mp_path(mp_read_buf(out), kept[i].path);
        if (own.type == MP_END && old.type == MP_END) continue;
        set_field(out, kept[i].path, own.type == MP_END ? (struct str){0} : own.raw);
    }
    keep_ties(out, live, "metadata.labels");
    keep_ties(out, live, "metadata.annotations");
    set_field(out, "metadata.deletionTimestamp", (struct str){0});
    set_field(out, "metadata.deletionGracePeriodSeconds", (struct str){0});
}

void recreate_manifest(const struct api_type *t, struct mp past, struct mp live,
                       owner_uid_fn *owner, void *ctx, struct buf *out)
{
    buf_auto struct buf changed = BUF_INIT, manifest = BUF_INIT;
    bool exists = live.type != MP_END;
    if (exists) recreate_changed_body(t, past, live, &changed);
    recreate_new_body(t, exists ? mp_read_buf(&changed) : past, owner, ctx, &manifest);
    buf_append(out, manifest.data, manifest.len);
}
