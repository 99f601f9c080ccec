/* Validation rules for the individual volume types, apart from their required fields. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

#include <ctype.h>

/* The node joins the volume name and the iSCSI target portal into one name, so their combined length is limited. */
static void volume_check_total_length(struct checker *c, struct mp name, struct mp iscsi)
{
    enum { TOTAL_MAX = 64 };
    size_t portal = mp_str(mp_get(iscsi, "targetPortal")).n;
    if (mp_get(iscsi, "initiatorName").type == MP_END || mp_str(name).n + 1 + portal <= TOTAL_MAX)
        return;
    check_invalid(c, "name", name, ISCSI_TOO_LONG);
}

void check_one_source(struct checker *c, struct mp object, const char *order)
{
    unsigned sources = 0;
    struct str rest = str_of(order), name;
    while (str_split(&rest, ' ', &name)) {
        if (mp_get_str(object, name).type == MP_END || !sources++) continue;
        mem_auto char *sub = mem_strndup(name.p, name.n);
        check_forbidden(c, sub, "may not specify more than 1 volume type");
    }
    if (!sources) check_required(c, "", "must specify a volume type");
}

check_fn check_volume;
void check_volume(struct checker *c, const struct check_scope *at)
{
    static const char order[] =
        "emptyDir hostPath gitRepo gcePersistentDisk awsElasticBlockStore secret nfs iscsi "
        "glusterfs flocker persistentVolumeClaim rbd cinder cephfs quobyte downwardAPI fc "
        "flexVolume configMap "
        "azureFile vsphereVolume photonPersistentDisk portworxVolume azureDisk storageos projected "
        "scaleIO csi "
        "ephemeral image";
    /* Nearly every volume has a name and one source, and needs no search. */
    if (at->object.count != 1U + (check_get(at, "name").type != MP_END))
        check_one_source(c, at->object, order);
    volume_check_total_length(c, check_get(at, "name"), check_get(at, "iscsi"));
}

static void volume_secret(struct checker *c, const char *field, struct mp secret,
                          bool needs_namespace)
{
    static const char *const parts[] = {"name", "namespace"};
    for (int i = 0; secret.type == MP_MAP && i < 1 + needs_namespace; i++) {
        mem_auto char *sub = mem_printf("%s.%s", field, parts[i]);
        if (check_empty(mp_get(secret, parts[i]))) check_required(c, sub, NULL);
    }
}

/* A reference to a Secret needs a name. In a PersistentVolume, it also needs a namespace. */
check_fn check_secret_ref, check_namespaced_secret_ref;
void check_secret_ref(struct checker *c, const struct check_scope *at)
{
    volume_secret(c, "secretRef", at->value, false);
}
void check_namespaced_secret_ref(struct checker *c, const struct check_scope *at)
{
    volume_secret(c, "secretRef", at->value, true);
}

check_fn check_azure_namespace;
void check_azure_namespace(struct checker *c, const struct check_scope *at)
{
    if (mp_is(at->value, "")) check_required(c, "secretNamespace", NULL);
}

check_fn check_azure_disk;
void check_azure_disk(struct checker *c, const struct check_scope *at)
{
    static const char *const managed[] = {"/subscriptions/{sub-id}/resourcegroups/{group-name}/"
                                          "providers/microsoft.compute/disks/{disk-id}",
                                          NULL};
    static const char *const blob[] = {
        "https://{account-name}.blob.core.windows.net/{container-name}/{disk-name}.vhd", NULL};
    struct str uri = mp_str(check_get(at, "diskURI"));
    bool is_managed = mp_is(check_get(at, "kind"), "Managed");
    if (!str_starts(uri, is_managed ? "/subscriptions/" : "https://"))
        check_unsupported(c, "diskURI", uri, is_managed ? managed : blob);
}

static void csi_secret(struct checker *c, const char *field, struct mp secret, bool persistent)
{
    static const char *const parts[] = {"name", "namespace"};
    volume_secret(c, field, secret, persistent);
    for (int i = 0; i < 1 + persistent; i++) {
        struct mp part = mp_get(secret, parts[i]);
        if (check_empty(part)) continue;
        const char *wrong = (i ? name_check_dns_label : name_check_dns_subdomain)(mp_str(part));
        mem_auto char *sub = mem_printf("%s.%s", field, parts[i]);
        if (wrong) check_invalid(c, persistent ? sub : parts[i], part, wrong);
    }
}

void check_driver_name(struct checker *c, const char *sub, struct mp name)
{
    enum { DRIVER_MAX = 63 };
    struct str text = mp_str(name);
    mem_auto char *lower = mem_strndup(text.n ? text.p : "", text.n);
    for (char *p = lower; *p; p++) *p = (char)tolower((unsigned char)*p);
    const char *wrong = name_check_dns_subdomain(str_of(lower));
    if (wrong) check_invalid_str(c, sub, text, wrong);
    if (text.n > DRIVER_MAX)
        check_add(c, "FieldValueTooLong", sub, "Too long: may not be more than %d bytes",
                  DRIVER_MAX);
}

check_fn check_csi_source;
void check_csi_source(struct checker *c, const struct check_scope *at)
{
    static const char *const secrets[] = {"controllerPublishSecretRef", "controllerExpandSecretRef",
                                          "nodePublishSecretRef", "nodeExpandSecretRef"};
    bool persistent = type_field(at->type, STR("volumeHandle"));
    check_driver_name(c, "driver", check_get(at, "driver"));
    for (size_t i = 0; i < COUNT_OF(secrets); i++)
        csi_secret(c, secrets[i], mp_get(at->object, secrets[i]), persistent);
}

check_fn check_nfs;
void check_nfs(struct checker *c, const struct check_scope *at)
{
    struct mp path = check_get(at, "path");
    if (!str_starts(mp_str(path), "/")) check_invalid(c, "path", path, "must be an absolute path");
}

check_fn check_empty_dir;
void check_empty_dir(struct checker *c, const struct check_scope *at)
{
    struct str limit = mp_str(check_get(at, "sizeLimit"));
    if (limit.n && limit.p[0] == '-')
        check_forbidden(c, "sizeLimit", "SizeLimit field must be a valid resource quantity");
}

check_fn check_fibre_channel;
void check_fibre_channel(struct checker *c, const struct check_scope *at)
{
    enum { LUN_MAX = 255 };
    struct mp targets = check_get(at, "targetWWNs"), lun = check_get(at, "lun");
    bool ids = check_get(at, "wwids").count > 0;
    if (!targets.count && !ids)
        check_required(c, "targetWWNs", "must specify either targetWWNs or wwids, but not both");
    if (targets.count && ids)
        check_invalid(c, "targetWWNs", targets,
                      "targetWWNs and wwids can not be specified simultaneously");
    if (!targets.count) return;
    if (lun.type == MP_END)
        check_required(c, "lun", "lun is required if targetWWNs is specified");
    else if (mp_i64(lun, 0) < 0 || mp_i64(lun, 0) > LUN_MAX)
        check_invalid(c, "lun", lun, "must be between 0 and 255, inclusive");
}

check_fn check_flex_options;
void check_flex_options(struct checker *c, const struct check_scope *at)
{
    static const char *const reserved[] = {".kubernetes.io", ".k8s.io"};
    mp_each(it, at->value) {
        const char *slash = it.key.n ? memchr(it.key.p, '/', it.key.n) : NULL;
        size_t n = slash ? (size_t)(slash - it.key.p) : it.key.n;
        mem_auto char *domain = mem_printf(".%.*s", (int)n, n ? it.key.p : "");
        for (size_t i = 0; i < COUNT_OF(reserved); i++) {
            size_t tail = strlen(reserved[i]);
            if (n + 1 < tail || strcasecmp(domain + n + 1 - tail, reserved[i]) != 0) continue;
            mem_auto char *sub = mem_printf("options[%.*s]", (int)it.key.n, it.key.p);
            check_invalid_str(c, sub, it.key, "kubernetes.io and k8s.io namespaces are reserved");
        }
    }
}

check_fn check_flocker;
void check_flocker(struct checker *c, const struct check_scope *at)
{
    struct mp name = check_get(at, "datasetName");
    bool uuid = !check_empty(check_get(at, "datasetUUID"));
    if (check_empty(name) && !uuid)
        check_required(c, "", "one of datasetName and datasetUUID is required");
    if (!check_empty(name) && uuid)
        check_invalid_str(c, "", STR("resource"),
                          "datasetName and datasetUUID can not be specified simultaneously");
    if (!check_empty(name) && memchr(name.s.p, '/', name.s.n))
        check_invalid(c, "datasetName", name, "must not contain '/'");
}

check_fn check_quobyte;
void check_quobyte(struct checker *c, const struct check_scope *at)
{
    enum { TENANT_MAX = 64 };
    static const char rule[] = "must be a host:port pair or multiple pairs separated by commas";
    struct mp registry = check_get(at, "registry");
    struct str rest = mp_str(registry), pair;
    if (!rest.n)
        check_required(c, "registry", rule);
    else if (mp_str(check_get(at, "tenant")).n > TENANT_MAX)
        check_required(c, "tenant", "must be a UUID and may not exceed a length of 64 characters");
    else
        while (str_split(&rest, ',', &pair))
            if (!pair.n || !memchr(pair.p, ':', pair.n))
                check_invalid(c, "registry", registry, rule);
}

/* Only a Pod must set the image reference. A template may leave it to be filled in when the pods are created. */
check_fn check_image_volume;
void check_image_volume(struct checker *c, const struct check_scope *at)
{
    const struct check_scope *pod = at->outer ? at->outer->outer : NULL;
    bool in_pod = pod && !strcmp(pod->type->name, "core.v1.Pod");
    if (at->value.type == MP_MAP && in_pod && check_empty(mp_get(at->value, "reference")))
        check_required(c, "image.reference", NULL);
}

/* The metadata of a volume claim template may contain only labels and annotations. */
check_fn check_claim_template_metadata;
void check_claim_template_metadata(struct checker *c, const struct check_scope *at)
{
    size_t mark = path_field(&c->path, STR("metadata"));
    check_annotations(c, mp_get(at->value, "annotations"));
    check_labels(c, "labels", mp_get(at->value, "labels"));
    mp_each(it, at->value) {
        if (str_is(it.key, "labels") || str_is(it.key, "annotations") || check_empty(it.value))
            continue;
        mem_auto char *sub = mem_strndup(it.key.p, it.key.n);
        check_forbidden(c, sub, "cannot be set");
    }
    path_cut(&c->path, mark);
}

/* Kubernetes accepts any medium for an emptyDir, and the pod then waits forever. */
check_fn check_known_medium;
void check_known_medium(struct checker *c, const struct check_scope *at)
{
    struct str medium = mp_str(check_get(at, "medium"));
    if (medium.n && !str_is(medium, "Memory") && !str_is(medium, "HugePages") &&
        !str_starts(medium, "HugePages-"))
        check_forbidden(c, "medium",
                        "nodes have no such medium; use Memory, HugePages or HugePages-SIZE");
}
