#include "kube/recreate/recreate.h"

#include "base/mem.h"
#include "proto/object/pod_claims.h"
#include "proto/record/record.h"
#include "proto/schema/schema.h"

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
    {.key = "pods", .path = "spec.ephemeralContainers"},
    {.key = "persistentvolumeclaims", .path = "spec.volumeName"},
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
    {.key = "pods", .path = "spec.ephemeralContainers"},
    {.key = "services", .path = "spec.ipFamilies"},
    {.key = "services", .path = "spec.clusterIP"},
    {.key = "services", .path = "spec.clusterIPs"},
    {.key = "persistentvolumeclaims", .path = "spec.volumeName"},
    {.key = "persistentvolumes", .path = "spec.claimRef"},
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
    manifest_set(out, path, mp_read_buf(&map));
}

static void set_owners(struct buf *out, owner_uid_fn *owner, void *ctx)
{
    record_list_auto struct record_list list = {0};
    struct mp owners = mp_path(mp_read_buf(out), "metadata.ownerReferences");
    if (owners.type != MP_ARRAY) return;
    mp_each(it, owners) {
        const char *now = owner ? owner(ctx, mp_str(mp_get(it.value, "uid"))) : NULL;
        if (now) record_list_add(&list, FIELD_EDIT(NULL, it.value, FIELD_TEXT("uid", now)));
    }
    manifest_set(out, "metadata.ownerReferences",
                 list.count ? record_list_end(&list) : (struct mp){0});
}

/* Returns whether the type's status is written by the cluster. In a custom resource without a status subresource, the
 * status may be user data. It is therefore sent, and the master drops it if the subresource exists. */
static bool has_own_status(const struct api_type *t)
{
    return !strchr(t->group, '.') || str_ends(str_of(t->group), ".k8s.io");
}

/* A recreated ResourceClaim has no allocation for this finalizer to protect. */
static void drop_allocation_finalizer(struct buf *out)
{
    record_list_auto struct record_list others = {0};
    struct mp all = mp_path(mp_read_buf(out), "metadata.finalizers");
    mp_each(it, all)
        if (!mp_is(it.value, RESOURCE_CLAIM_FINALIZER))
            record_list_add(&others, FIELD_VALUE(NULL, it.value));
    manifest_set(out, "metadata.finalizers",
                 others.count ? record_list_end(&others) : (struct mp){0});
}

static void untie(const struct api_type *t, struct buf *out)
{
    keep_ties(out, (struct mp){0}, "metadata.labels");
    keep_ties(out, (struct mp){0}, "metadata.annotations");
    if (strcmp(t->key, kind_resourceclaim->key) == 0) drop_allocation_finalizer(out);
    /* With its old time, a recreated taint would evict at once, whatever the claims tolerate. */
    if (strcmp(t->key, kind_devicetaintrule->key) == 0)
        manifest_remove(out, "spec.taint.timeAdded");
    if (strcmp(t->key, kind_job->key) != 0) return;
    if (mp_bool(mp_path(mp_read_buf(out), "spec.manualSelector"), false)) return;
    manifest_remove(out, "spec.selector");
    keep_ties(out, (struct mp){0}, "spec.template.metadata.labels");
}

/* Adds the account's Secrets that are generated tokens, or else all the others. */
static void list_account_secrets(struct mp account, bool tokens, struct record_list *out)
{
    struct str name = mp_str(mp_path(account, "metadata.name"));
    mp_each(it, mp_get(account, "secrets"))
        if (manifest_is_token_name(mp_str(mp_get(it.value, "name")), name) == tokens)
            record_list_add(out, FIELD_EDIT(NULL, it.value, FIELD_REMOVED("uid")));
}

/* A ServiceAccount gets the Secrets back that its user listed, but its generated tokens are those of `live`. */
static void set_account_secrets(struct mp past, struct mp live, struct buf *out)
{
    record_list_auto struct record_list secrets = {0}, current = {0};
    list_account_secrets(past, false, &secrets);
    list_account_secrets(live, false, &current);
    bool same = str_eq(buf_str(&secrets.items), buf_str(&current.items));
    list_account_secrets(live, true, &secrets);
    manifest_set(out, "secrets",
                 same            ? mp_get(live, "secrets")
                 : secrets.count ? record_list_end(&secrets)
                                 : (struct mp){0});
}

static void list_token_data(struct mp secret, bool generated, struct record_list *out)
{
    for (struct mp_iter it = mp_items(mp_get(secret, "data")); it.map && mp_iter_next(&it);)
        if (generated ==
            (str_is(it.key, "token") || str_is(it.key, "ca.crt") || str_is(it.key, "namespace")))
            record_list_add_pair(out, it.key, FIELD_VALUE(NULL, it.value));
}

/* A service account token contains the account's UID, so an old token may no longer be valid. The user's own keys in
 * such a Secret are restored. */
static void set_token_data(struct mp past, struct mp live, struct buf *out)
{
    record_list_auto struct record_list pairs = {0};
    buf_auto struct buf data = BUF_INIT;
    list_token_data(past, false, &pairs);
    list_token_data(live, true, &pairs);
    if (pairs.count) record_write(&data, RECORD(FIELD_PAIRS(&pairs)));
    manifest_set(out, "data", mp_read_buf(&data));
}

/* Takes the content that the cluster generates from `live`, which is MP_END for a new object. */
static void keep_generated(const struct api_type *t, struct mp past, struct mp live,
                           struct buf *out)
{
    if (strcmp(t->key, kind_serviceaccount->key) == 0) set_account_secrets(past, live, out);
    if (strcmp(t->key, kind_secret->key) == 0 &&
        mp_is(mp_get(past, "type"), "kubernetes.io/service-account-token"))
        set_token_data(past, live, out);
    if (strcmp(t->key, kind_clusterrole->key) == 0 && live.type != MP_END &&
        mp_get(past, "aggregationRule").count)
        manifest_set(out, "rules", mp_get(live, "rules"));
}

/* The scheduler is no field manager, so a node name with an owner was chosen by the user. */
bool recreate_keeps_node(struct mp managed_fields)
{
    mp_each(it, managed_fields)
        if (mp_path(it.value, "fieldsV1.f:spec.f:nodeName").type == MP_MAP) return true;
    return false;
}

void recreate_new_body(const struct api_type *t, struct mp past, owner_uid_fn *owner, void *ctx,
                       struct buf *out)
{
    mp_put(out, past);
    for (size_t i = 0; i < COUNT_OF(given); i++)
        if (!*given[i].key || strcmp(given[i].key, t->key) == 0)
            manifest_remove(out, given[i].path);
    if (has_own_status(t)) manifest_remove(out, "status");
    untie(t, out);
    set_owners(out, owner, ctx);
    keep_generated(t, past, (struct mp){0}, out);
    if (strcmp(t->key, kind_pod->key) == 0 &&
        !recreate_keeps_node(mp_path(past, "metadata.managedFields")))
        manifest_remove(out, "spec.nodeName");
}

/* The controller numbers a Deployment's rollouts, and a restore is one more of them. */
static void keep_rollout_number(struct mp live, struct buf *out)
{
    static const char key[] = "deployment.kubernetes.io/revision";
    buf_auto struct buf annotations = BUF_INIT;
    struct mp number = mp_get(mp_path(live, "metadata.annotations"), key);
    if (number.type != MP_STR) return;
    record_write(&annotations, FIELD_EDIT(NULL, mp_path(mp_read_buf(out), "metadata.annotations"),
                                          FIELD_VALUE(key, number)));
    manifest_set(out, "metadata.annotations", mp_read_buf(&annotations));
}

void recreate_changed_body(const struct api_type *t, struct mp past, struct mp live,
                           struct buf *out)
{
    mp_put(out, past);
    for (size_t i = 0; i < COUNT_OF(kept); i++) {
        if (*kept[i].key && strcmp(kept[i].key, t->key) != 0) continue;
        if (strcmp(kept[i].path, "status") == 0 && !has_own_status(t)) continue;
        manifest_set(out, kept[i].path, mp_path(live, kept[i].path));
    }
    keep_generated(t, past, live, out);
    keep_ties(out, live, "metadata.labels");
    keep_ties(out, live, "metadata.annotations");
    if (strcmp(t->key, kind_deployment->key) == 0) keep_rollout_number(live, out);
    manifest_remove(out, "metadata.deletionTimestamp");
    manifest_remove(out, "metadata.deletionGracePeriodSeconds");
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
