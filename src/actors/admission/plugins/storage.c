/* The admission plugins for PersistentVolumeClaims and PersistentVolumes. They set the default StorageClass, validate
 * the expansion of a claim, and add the finalizer that protects an object in use from deletion. */
#include "actors/admission/plugins/plugin.h"

#include "actors/objects/volumes/claims.h"
#include "proto/record/record.h"
#include "proto/scalar/quantity.h"

bool admit_storage_class(struct admission_request *r)
{
    if (storage_class_is_given(r->body)) return true;
    const struct object *class = storage_class_default(r->world);
    if (!class) return true;
    buf_auto struct buf value = BUF_INIT;
    mp_put_str(&value, object_name(class));
    admission_set(r, "spec.storageClassName", &value);
    return true;
}

bool admit_protection(struct admission_request *r)
{
    struct str mine = r->actor->kind == kind_pvc ? STR("kubernetes.io/pvc-protection")
                                                 : STR("kubernetes.io/pv-protection");
    struct mp given = mp_path(r->body, "metadata.finalizers");
    if (mp_list_has(given, mine)) return true;
    admission_set_field(
        r, FIELD_ARRAY("metadata.finalizers", FIELD_ITEMS_OF(given), FIELD_TEXT(NULL, mine)));
    return true;
}

static int64_t claim_size(struct mp claim)
{
    int64_t milli = 0;
    quantity_milli(mp_str(mp_path(claim, "spec.resources.requests.storage")), &milli);
    return milli;
}

bool admit_resize(struct admission_request *r)
{
    if (claim_size(r->body) <= claim_size(r->old)) return true;
    if (!mp_is(status_path(r->actor->object->status, "phase"), "Bound"))
        return admission_forbid(r, "Only bound persistent volume claims can be expanded");
    struct str class = mp_str(mp_path(r->old, "spec.storageClassName"));
    const struct object *o = class.n ? world_get(r->world, kind_storageclass, NULL, class) : NULL;
    if (o && mp_bool(doc_path(o->body, "allowVolumeExpansion"), false)) return true;
    return admission_forbid(r, "only dynamically provisioned pvc can be resized and the "
                               "storageclass that provisions the pvc must support resize");
}
