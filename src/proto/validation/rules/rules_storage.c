/* Persistent volumes, claims and volume attachments. */
#include "base/mem.h"
#include "proto/scalar/quantity.h"
#include "proto/validation/checker.h"

#include <stdio.h>

static void storage_check_modes(struct checker *c, struct mp modes)
{
    static const char *const known[] = {"ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce",
                                        "ReadWriteOncePod", NULL};
    bool one_pod = false;
    for (struct mp_iter it = mp_items(modes); mp_iter_next(&it);) {
        one_pod |= mp_is(it.value, "ReadWriteOncePod");
        if (!check_among(mp_str(it.value), known))
            check_unsupported(c, "accessModes", mp_str(it.value), known);
    }
    if (one_pod && modes.count > 1)
        check_forbidden(c, "accessModes", "may not use ReadWriteOncePod with other access modes");
}

/* Whether this field of a volume's spec is the source of the volume. */
static bool storage_is_source(struct str field)
{
    static const char *const other_fields[] = {"accessModes",      "capacity",
                                               "claimRef",         "mountOptions",
                                               "nodeAffinity",     "persistentVolumeReclaimPolicy",
                                               "storageClassName", "volumeAttributesClassName",
                                               "volumeMode"};
    for (size_t i = 0; i < COUNT_OF(other_fields); i++)
        if (str_is(field, other_fields[i])) return false;
    return true;
}

/* These fields cannot change once they are set. */
static void storage_check_usage_immutable(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"volumeMode", "nodeAffinity"};
    for (int i = 0; i < 2; i++) {
        struct mp before = mp_get(at->old, fields[i]), now = check_get(at, fields[i]);
        if (before.type != MP_END && !mp_same(before, now))
            causes_add(c->causes, "FieldValueInvalid", fields[i],
                       "Invalid value: %s: field is immutable", check_format_value(c, now));
    }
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

static void storage_check_source_immutable(struct checker *c, const struct check_scope *at)
{
    for (unsigned i = 0; i < at->type->field_count; i++) {
        const char *field = at->type->fields[i].name;
        struct mp before = mp_get(at->old, field), now = at->values[i];
        if (!storage_is_source(str_of(field)) || (before.type == MP_END && now.type == MP_END) ||
            mp_same(before, now))
            continue;
        check_forbidden(c, "persistentvolumesource",
                        "spec.persistentvolumesource is immutable after creation");
        return;
    }
}

check_fn check_volume_source;
void check_volume_source(struct checker *c, const struct check_scope *at)
{
    if (at->old.type == MP_MAP) {
        storage_check_source_immutable(c, at);
        storage_check_usage_immutable(c, at);
    }
    storage_check_attributes_class(c, at);
    unsigned sources = 0;
    char field[64];
    storage_check_modes(c, check_get(at, "accessModes"));
    for (struct mp_iter it = mp_items(at->object); mp_iter_next(&it);) {
        if (!storage_is_source(it.key) || sources++ == 0) continue;
        snprintf(field, sizeof field, "%.*s", STR_ARGS(it.key));
        check_forbidden(c, field, "may not specify more than 1 volume type");
    }
    if (!sources) check_required(c, "", "must specify a volume type");
    struct mp capacity = check_get(at, "capacity");
    static const char *const amounts[] = {"storage", NULL};
    if (capacity.count != 1 || mp_get(capacity, "storage").type == MP_END)
        check_unsupported(c, "capacity", STR(""), amounts);
    int64_t milli = 1;
    if (quantity_milli(mp_str(mp_get(capacity, "storage")), &milli) && milli == 0)
        check_invalid(c, "capacity[storage]", mp_get(capacity, "storage"),
                      "must be greater than zero");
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
    /* A request that could not be met may be taken back in part. */
    if (!quantity_milli(mp_str(mp_path(c->old_root, "status.capacity.storage")), &least))
        check_forbidden(c, "resources.requests.storage",
                        "field can not be less than previous value");
    else if (amount <= least)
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

/* The old value of a claim's field. Claims of earlier releases, and those that controllers made,
 * have only one of the two fields for what they are filled from. */
static struct mp claim_before(struct mp old, const char *field)
{
    struct mp before = mp_get(old, field);
    if (before.type == MP_END && !strcmp(field, "dataSourceRef")) return mp_get(old, "dataSource");
    if (before.type == MP_END && !strcmp(field, "dataSource")) return mp_get(old, "dataSourceRef");
    return before;
}

/* The spec of a claim is immutable, with two exceptions: volumeName can be set once, and a bound
 * claim can request another size or other attributes. */
static void claim_check_update(struct checker *c, const struct check_scope *at)
{
    bool bound = mp_is(mp_path(c->old_root, "status.phase"), "Bound");
    claim_check_amount(c, at);
    claim_check_attributes_class(c, at);
    for (unsigned i = 0; i < at->type->field_count; i++) {
        const char *field = at->type->fields[i].name;
        struct mp before = claim_before(at->old, field), now = at->values[i];
        bool named = !strcmp(field, "volumeName") && check_empty(before);
        if (named || (before.type == MP_END && now.type == MP_END)) continue;
        bool may_change =
            !strcmp(field, "resources") || !strcmp(field, "volumeAttributesClassName");
        if ((bound && may_change) || mp_same(before, now)) continue;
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
    if (at->old.type == MP_MAP) claim_check_update(c, at);
}

/* The source is a persistent volume, or the spec of a volume that has no such object. */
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
