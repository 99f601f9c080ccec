#include "api/auth/nodes/token_audiences.h"

#include "actors/objects/volumes/drivers.h"
#include "proto/object/pod.h"

static bool names_audience(struct mp request, struct str audience)
{
    return request.type == MP_MAP && str_eq(mp_str(mp_get(request, "audience")), audience);
}

static const struct object *find_or_note(struct world *w, const struct kind *kind, istr ns,
                                         struct str name, const char *noun, struct buf *missing)
{
    const struct object *o = name.n ? world_get(w, kind, ns, name) : NULL;
    if (!o && name.n && !missing->len) buf_printf(missing, "%s \"%.*s\"", noun, STR_ARGS(name));
    return o;
}

/* Returns the CSI driver of a volume source. A kubelet passes some in-tree sources on to one. */
static struct str driver_of_source(struct mp source)
{
    static const struct {
        const char *field, *driver;
    } migrated[] = {
        {.field = "awsElasticBlockStore", .driver = "ebs.csi.aws.com"},
        {.field = "azureDisk", .driver = "disk.csi.azure.com"},
        {.field = "azureFile", .driver = "file.csi.azure.com"},
        {.field = "cinder", .driver = "cinder.csi.openstack.org"},
        {.field = "gcePersistentDisk", .driver = "pd.csi.storage.gke.io"},
        {.field = "portworxVolume", .driver = "pxd.portworx.com"},
        {.field = "vsphereVolume", .driver = "csi.vsphere.vmware.com"},
    };
    for (size_t i = 0; i < COUNT_OF(migrated); i++)
        if (mp_get(source, migrated[i].field).type == MP_MAP) return str_of(migrated[i].driver);
    return mp_str(mp_path(source, "csi.driver"));
}

/* The claim need not be bound yet: its author could as well have named the audience in a projected volume. */
static struct str driver_of_volume(struct world *w, const struct object *pod, struct mp volume,
                                   struct buf *missing)
{
    char name[CLAIM_NAME];
    if (!pod_claim_name(object_name(pod), volume, name)) return driver_of_source(volume);
    const struct object *claim =
        find_or_note(w, kind_pvc, pod->id->ns, str_of(name), "persistentvolumeclaim", missing);
    if (!claim) return (struct str){0};
    const struct object *pv =
        find_or_note(w, kind_pv, NULL, mp_str(doc_path(claim->body, "spec.volumeName")),
                     "persistentvolume", missing);
    return pv ? driver_of_source(doc_path(pv->body, "spec")) : (struct str){0};
}

static bool volume_needs_audience(struct world *w, const struct object *pod, struct mp volume,
                                  struct str audience, struct buf *missing)
{
    mp_each(it, mp_path(volume, "projected.sources"))
        if (names_audience(mp_get(it.value, "serviceAccountToken"), audience)) return true;
    struct str name = driver_of_volume(w, pod, volume, missing);
    const struct object *driver =
        find_or_note(w, kind_csidriver, NULL, name, "csidriver.storage.k8s.io", missing);
    if (!driver) return false;
    mp_each(it, doc_path(driver->body, "spec.tokenRequests"))
        if (names_audience(it.value, audience)) return true;
    return false;
}

bool pod_needs_audience(struct world *w, const struct object *pod, struct str audience,
                        struct buf *missing)
{
    mp_each(it, doc_path(pod->body, "spec.volumes"))
        if (volume_needs_audience(w, pod, it.value, audience, missing)) return true;
    return false;
}
