/* Validation rules for PersistentVolumes, PersistentVolumeClaims and VolumeAttachments. */
#include "base/hash.h"
#include "base/map.h"
#include "base/mem.h"
#include "kube/validation/rules/rules_internal.h"
#include "proto/scalar/quantity.h"

#include <stdio.h>

#define CLASS_ANNOTATION "volume.beta.kubernetes.io/storage-class"

static void storage_check_modes(struct checker *c, struct mp modes)
{
    static const char *const known[] = {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce",
                                        "ReadWriteOncePod", NULL};
    bool one_pod = false, others = false;
    mp_each(it, modes) {
        one_pod |= mp_is(it.value, "ReadWriteOncePod");
        others |= !mp_is(it.value, "ReadWriteOncePod");
        if (!check_among(mp_str(it.value), known))
            check_unsupported(c, "accessModes", mp_str(it.value), known);
    }
    if (one_pod && others)
        check_forbidden(c, "accessModes", "may not use ReadWriteOncePod with other access modes");
}

static const char volume_sources[] =
    "hostPath gcePersistentDisk awsElasticBlockStore glusterfs flocker nfs rbd quobyte "
    "cephfs iscsi cinder fc flexVolume azureFile vsphereVolume photonPersistentDisk portworxVolume "
    "azureDisk scaleIO local storageos csi";

/* Returns whether `now` is the label that has replaced the beta label `before`. */
static bool storage_is_successor(struct mp before, struct mp now)
{
    static const char *const labels[][2] = {
        {"failure-domain.beta.kubernetes.io/zone", "topology.kubernetes.io/zone"},
        {"failure-domain.beta.kubernetes.io/region", "topology.kubernetes.io/region"},
        {"beta.kubernetes.io/os", "kubernetes.io/os"},
        {"beta.kubernetes.io/arch", "kubernetes.io/arch"},
        {"beta.kubernetes.io/instance-type", "node.kubernetes.io/instance-type"}};
    for (size_t i = 0; i < COUNT_OF(labels); i++)
        if (mp_is(before, labels[i][0])) return mp_is(now, labels[i][1]);
    return false;
}

/* Compares two node affinities recursively. A key that changes from a beta label to its replacement counts as
 * unchanged. */
static bool storage_same_affinity(struct mp before, struct mp now)
{
    if (before.type != MP_MAP && before.type != MP_ARRAY) return mp_same(before, now);
    if (now.type != before.type || now.count != before.count) return false;
    struct mp_iter b = mp_items(now);
    for (struct mp_iter a = mp_items(before); mp_iter_next(&a) && mp_iter_next(&b);) {
        struct mp other = a.map ? mp_get_str(now, a.key) : b.value;
        bool renamed = a.map && str_is(a.key, "key") && storage_is_successor(a.value, other);
        if (!renamed && !storage_same_affinity(a.value, other)) return false;
    }
    return true;
}

/* volumeMode and nodeAffinity cannot change once they are set, and volumeAttributesClassName cannot be removed. */
static void storage_check_usage_immutable(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"volumeMode", "nodeAffinity"};
    for (int i = 0; i < 2; i++) {
        struct mp before = mp_get(at->old, fields[i]), now = check_get(at, fields[i]);
        if (before.type != MP_END && !storage_same_affinity(before, now))
            causes_add(c->causes, "FieldValueInvalid", fields[i],
                       "Invalid value: %s: field is immutable", check_format_value(c, now));
    }
    if (mp_get(at->old, "volumeAttributesClassName").type != MP_END &&
        check_get(at, "volumeAttributesClassName").type == MP_END)
        check_forbidden(c, "volumeAttributesClassName",
                        "update from non-nil value to nil is forbidden");
}

static void storage_check_attributes_class(struct checker *c, const struct check_scope *at)
{
    struct mp class = check_get(at, "volumeAttributesClassName");
    if (class.type == MP_END) return;
    if (check_empty(class))
        check_required(c, "volumeAttributesClassName", "an empty string is disallowed");
    if (check_get(at, "csi").type == MP_END)
        check_required(c, "csi", "has to be specified when using volumeAttributesClassName");
}

/* Returns whether the only change to a CSI source is the addition of controllerExpandSecretRef, which is allowed after
 * creation. */
static bool storage_gains_secret(struct mp before, struct mp now)
{
    static const char *const secret[] = {"controllerExpandSecretRef", NULL};
    return before.type == MP_MAP && mp_get(before, secret[0]).type == MP_END &&
           mp_get(now, secret[0]).type != MP_END && pod_same_except(now, before, secret);
}

static void storage_check_source_immutable(struct checker *c, const struct check_scope *at)
{
    struct str rest = str_of(volume_sources), source;
    while (str_split(&rest, ' ', &source)) {
        struct mp before = mp_get_str(at->old, source), now = mp_get_str(at->object, source);
        if ((before.type == MP_END && now.type == MP_END) || mp_same(before, now) ||
            storage_gains_secret(before, now))
            continue;
        check_forbidden(c, "persistentvolumesource",
                        "spec.persistentvolumesource is immutable after creation");
        return;
    }
}

static void storage_check_capacity(struct checker *c, struct mp capacity)
{
    static const char *const amounts[] = {"storage", NULL};
    int64_t milli = 1;
    if (check_empty(capacity)) check_required(c, "capacity", NULL);
    if (capacity.count != 1 || mp_get(capacity, "storage").type == MP_END)
        check_unsupported(c, "capacity", STR(""), amounts);
    if (quantity_milli(mp_str(mp_get(capacity, "storage")), &milli) && milli == 0)
        check_invalid(c, "capacity[storage]", mp_get(capacity, "storage"),
                      "must be greater than zero");
}

/* The inline volume spec of a VolumeAttachment must describe a CSI volume, and cannot have the fields that bind a
 * volume to a claim. */
static void storage_check_inline(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"claimRef", "capacity", "nodeAffinity",
                                         "storageClassName"};
    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (!check_empty(check_get(at, fields[i])))
            check_forbidden(c, fields[i], "may not be specified in the context of inline volumes");
    if (check_get(at, "csi").type == MP_END)
        check_required(c, "csi", "has to be specified in the context of inline volumes");
    if (!mp_is(check_get(at, "persistentVolumeReclaimPolicy"), "Retain"))
        check_forbidden(c, "persistentVolumeReclaimPolicy",
                        "may only be Retain in the context of inline volumes");
    if (!mp_is(check_get(at, "volumeMode"), "Filesystem"))
        check_forbidden(c, "volumeMode",
                        "may not specify volumeMode other than Filesystem in the context of inline "
                        "volumes");
}

static bool storage_is_root(struct str path)
{
    struct str part;
    if (!str_starts(path, "/")) return false;
    while (str_split(&path, '/', &part))
        if (part.n && !str_is(part, ".")) return false;
    return true;
}

check_fn check_volume_source;
void check_volume_source(struct checker *c, const struct check_scope *at)
{
    if (at->old.type == MP_MAP) {
        storage_check_source_immutable(c, at);
        storage_check_usage_immutable(c, at);
    }
    storage_check_attributes_class(c, at);
    storage_check_modes(c, check_get(at, "accessModes"));
    check_one_source(c, at->object, volume_sources);
    if (check_is_in(at, "storage.v1.VolumeAttachment"))
        storage_check_inline(c, at);
    else
        storage_check_capacity(c, check_get(at, "capacity"));
    if (mp_is(check_get(at, "persistentVolumeReclaimPolicy"), "Recycle") &&
        storage_is_root(mp_str(mp_get(check_get(at, "hostPath"), "path"))))
        check_forbidden(c, "persistentVolumeReclaimPolicy",
                        "may not be 'recycle' for a hostPath mount of '/'");
    if (check_get(at, "local").type != MP_END && check_get(at, "nodeAffinity").type == MP_END)
        check_required(c, "nodeAffinity", "Local volume requires node affinity");
}

static void claim_check_amount(struct checker *c, const struct check_scope *at)
{
    struct mp before = mp_path(at->old, "resources.requests.storage");
    struct mp now = mp_get(mp_get(check_get(at, "resources"), "requests"), "storage");
    int64_t least = 0, amount = 0;
    if (!quantity_milli(mp_str(before), &least)) return;
    if (quantity_milli(mp_str(now), &amount) && amount >= least) return;
    /* An expansion that could not be fulfilled may be partly reverted, as long as the request stays above the current
     * capacity. */
    if (!quantity_milli(mp_str(mp_path(c->old_root, "status.capacity.storage")), &least)) least = 0;
    if (amount <= least)
        check_forbidden(c, "resources.requests.storage",
                        "field can not be less than status.capacity");
}

static void claim_check_attributes_class(struct checker *c, const struct check_scope *at)
{
    if (!check_empty(mp_get(at->old, "volumeAttributesClassName")) &&
        check_empty(check_get(at, "volumeAttributesClassName")) &&
        !check_empty(mp_path(c->old_root, "status.currentVolumeAttributesClassName")))
        check_forbidden(c, "volumeAttributesClassName",
                        "update to nil or an empty string is forbidden when "
                        "status.currentVolumeAttributesClassName is not nil");
}

/* Returns the value of a field in a claim's spec. dataSource and dataSourceRef substitute for each other, because
 * claims that older versions stored or that controllers created have only one of the two. */
static struct mp claim_field(struct mp spec, const char *field)
{
    struct mp value = mp_get(spec, field);
    if (value.type == MP_END && !strcmp(field, "dataSourceRef")) return mp_get(spec, "dataSource");
    if (value.type == MP_END && !strcmp(field, "dataSource")) return mp_get(spec, "dataSourceRef");
    return value;
}

static struct mp claim_annotated_class(struct mp claim)
{
    return mp_get(mp_path(claim, "metadata.annotations"), CLASS_ANNOTATION);
}

/* Returns whether the update validly sets storageClassName on a claim that had none. If the claim had the legacy
 * storage class annotation, the new value must match it. */
static bool claim_gains_class(const struct checker *c, const struct check_scope *at)
{
    struct mp class = check_get(at, "storageClassName");
    struct mp annotated = claim_annotated_class(c->old_root);
    return class.type != MP_END && mp_get(at->old, "storageClassName").type == MP_END &&
           (annotated.type == MP_END || mp_same(annotated, class));
}

static bool claim_only_resized(struct mp now, struct mp before)
{
    static const char *const requests[] = {"requests", NULL}, *const storage[] = {"storage", NULL};
    return pod_same_except(now, before, requests) &&
           pod_same_except(mp_get(now, "requests"), mp_get(before, "requests"), storage);
}

/* The spec of a claim is immutable, with these exceptions: volumeName and storageClassName can be set once, and a bound
 * claim can change its storage request and its volumeAttributesClassName. */
static bool claim_may_change(const struct checker *c, const struct check_scope *at,
                             const char *field, struct mp before, struct mp now)
{
    bool bound = mp_is(mp_path(c->old_root, "status.phase"), "Bound");
    if (!strcmp(field, "volumeName")) return check_empty(before);
    if (!strcmp(field, "storageClassName")) return claim_gains_class(c, at);
    if (!strcmp(field, "resources")) return bound && claim_only_resized(now, before);
    return bound && !strcmp(field, "volumeAttributesClassName");
}

/* The legacy storage class annotation is immutable. It may be removed only by the update that sets storageClassName in
 * its place. */
static void claim_check_annotated_class(struct checker *c, const struct check_scope *at)
{
    struct mp now = claim_annotated_class(c->root);
    if (str_eq(mp_str(now), mp_str(claim_annotated_class(c->old_root))) ||
        (now.type == MP_END && claim_gains_class(c, at)))
        return;
    causes_add(c->causes, "FieldValueInvalid", "metadata.annotations." CLASS_ANNOTATION,
               "Invalid value: %s: field is immutable", check_format_value(c, now));
}

static void claim_check_update(struct checker *c, const struct check_scope *at)
{
    claim_check_amount(c, at);
    claim_check_attributes_class(c, at);
    claim_check_annotated_class(c, at);
    for (unsigned i = 0; i < at->type->field_count; i++) {
        const char *field = at->type->fields[i].name;
        struct mp before = claim_field(at->old, field), now = claim_field(at->object, field);
        if ((before.type == MP_END && now.type == MP_END) || mp_same(before, now) ||
            claim_may_change(c, at, field, before, now))
            continue;
        check_forbidden(c, "",
                        "spec is immutable after creation except resources.requests and "
                        "volumeAttributesClassName for bound claims");
        return;
    }
}

static void claim_check_data_source(struct checker *c, const char *field, struct mp source)
{
    static const char *const parts[] = {"name", "kind"};
    if (source.type == MP_END) return;
    for (int i = 0; i < 2; i++) {
        mem_auto char *sub = mem_printf("%s.%s", field, parts[i]);
        if (check_empty(mp_get(source, parts[i]))) check_required(c, sub, NULL);
    }
    if (check_empty(mp_get(source, "apiGroup")) &&
        !mp_is(mp_get(source, "kind"), "PersistentVolumeClaim"))
        check_invalid(c, field, mp_get(source, "kind"),
                      "must be 'PersistentVolumeClaim' when referencing the default apiGroup");
}

static void claim_check_data_sources(struct checker *c, const struct check_scope *at)
{
    static const char *const parts[] = {"apiGroup", "kind", "name"};
    struct mp source = check_get(at, "dataSource"), ref = check_get(at, "dataSourceRef");
    bool same = true;
    claim_check_data_source(c, "dataSource", source);
    claim_check_data_source(c, "dataSourceRef", ref);
    for (int i = 0; i < 3; i++)
        same &= str_eq(mp_str(mp_get(source, parts[i])), mp_str(mp_get(ref, parts[i])));
    if (source.type != MP_END && ref.type != MP_END && !same)
        check_add(c, "FieldValueInvalid", "", "Invalid value: {}: must match dataSourceRef");
}

check_fn check_claim;
void check_claim(struct checker *c, const struct check_scope *at)
{
    claim_check_data_sources(c, at);
    storage_check_modes(c, check_get(at, "accessModes"));
    struct mp storage = mp_get(mp_get(check_get(at, "resources"), "requests"), "storage");
    int64_t bytes = 0;
    if (storage.type == MP_END)
        check_required(c, "resources[storage]", NULL);
    else if (quantity_milli(mp_str(storage), &bytes) && bytes <= 0)
        check_invalid(c, "resources[storage]", storage, "must be greater than zero");
    if (at->old.type == MP_MAP && c->kind == kind_pvc) claim_check_update(c, at);
}

check_fn check_data_source_groups;
void check_data_source_groups(struct checker *c, const struct check_scope *at)
{
    static const char *const groups[] = {"dataSource.apiGroup", "dataSourceRef.apiGroup"};
    /* The source of a stored claim is immutable, but an update may copy it to the other field. */
    if (at->old.type == MP_MAP && c->kind == kind_pvc) return;
    for (size_t i = 0; i < COUNT_OF(groups); i++) {
        struct str group = mp_str(mp_path(at->object, groups[i]));
        const char *wrong = group.n ? name_check_dns_subdomain(group) : NULL;
        if (wrong) check_invalid_str(c, groups[i], group, wrong);
    }
}

static void claim_check_resource_keys(struct checker *c, const char *field, struct mp map)
{
    static const char *const own[] = {"storage", NULL};
    for (struct mp_iter it = mp_items(map); check_writes_status(c) && mp_iter_next(&it);) {
        const char *wrong = name_check_qualified(it.key);
        if (wrong)
            check_invalid_str(c, field, it.key, wrong);
        else if (!resource_is_extended(it.key) && !check_among(it.key, own))
            check_unsupported(c, field, it.key, own);
    }
}

check_fn check_allocated_resources;
void check_allocated_resources(struct checker *c, const struct check_scope *at)
{
    claim_check_resource_keys(c, "allocatedResources", at->value);
}

check_fn check_resize_statuses;
void check_resize_statuses(struct checker *c, const struct check_scope *at)
{
    static const char *const statuses[] = {
        "ControllerResizeInProgress", "ControllerResizeInfeasible", "NodeResizeInProgress",
        "NodeResizeInfeasible",       "NodeResizePending",          NULL};
    if (!check_writes_status(c)) return;
    claim_check_resource_keys(c, "allocatedResourceStatuses", at->value);
    mp_each(it, at->value)
        if (!check_among(mp_str(it.value), statuses))
            check_unsupported(c, "allocatedResourceStatuses", mp_str(it.value), statuses);
}

/* Checks the parameters of a StorageClass or a VolumeAttributesClass. */
check_fn check_class_parameters;
void check_class_parameters(struct checker *c, const struct check_scope *at)
{
    enum { PARAMETERS_MAX = 512, BYTES_MAX = 256 * 1024 };
    size_t total = 0;
    check_max_items(c, "parameters", at->value, PARAMETERS_MAX);
    mp_each(it, at->value) {
        if (!it.key.n) check_invalid_str(c, "parameters", it.key, "field can not be empty.");
        total += it.key.n + mp_str(it.value).n;
    }
    check_max_length(c, "parameters", total, BYTES_MAX);
}

/* Returns a hash of a term that does not depend on the order of its keys or of their values. */
static uint64_t topology_hash(struct mp term)
{
    uint64_t sum = 0;
    mp_each(it, mp_get(term, "matchLabelExpressions")) {
        struct str key = mp_str(mp_get(it.value, "key"));
        uint64_t parts[2] = {hash_bytes(key.p, key.n), 0};
        mp_each(value, mp_get(it.value, "values"))
            parts[1] += hash_bytes(value.value.raw.p, value.value.raw.n);
        sum += hash_bytes(parts, sizeof parts);
    }
    return sum;
}

check_fn check_allowed_topologies;
void check_allowed_topologies(struct checker *c, const struct check_scope *at)
{
    mem_auto uint64_t *hashes = mem_alloc((at->value.count + 1) * sizeof *hashes);
    struct map seen = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        hashes[i] = topology_hash(it.value);
        if (!map_put(&seen, &hashes[i], sizeof *hashes, &seen)) continue;
        mem_auto char *sub = mem_printf("allowedTopologies[%u].matchLabelExpressions", i);
        check_duplicate(c, sub, STR(""));
    }
    map_free(&seen);
}

/* The source of a VolumeAttachment is either the name of a PersistentVolume or an inline volume spec, but not both. */
check_fn check_attachment_source;
void check_attachment_source(struct checker *c, const struct check_scope *at)
{
    struct mp name = check_get(at, "persistentVolumeName");
    bool named = name.type != MP_END,
         inline_spec = check_get(at, "inlineVolumeSpec").type != MP_END;
    if (!named && !inline_spec)
        check_required(c, "",
                       "must specify exactly one of inlineVolumeSpec and persistentVolumeName");
    else if (named && inline_spec)
        check_forbidden(c, "",
                        "must specify exactly one of inlineVolumeSpec and persistentVolumeName");
    else if (named && check_empty(name))
        check_required(c, "persistentVolumeName", "must specify non empty persistentVolumeName");
}
