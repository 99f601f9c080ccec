#include "client/compare/comparable.h"

#include "actors/objects/world/upgrade_record.h"
#include "actors/system/guarded_objects.h"
#include "base/mem.h"
#include "client/catalog.h"
#include "proto/codec/mp_search.h"
#include "proto/schema/kind_info.h"

#include <fnmatch.h>
#include <stdio.h>

static bool matches(const char *pattern, struct str text)
{
    mem_auto char *copy = mem_strndup(str_not_null(text.p), text.n);
    return !fnmatch(pattern, copy, 0);
}

bool comparable_omits_type(const char *resource)
{
    /* Users write the EndpointSlices of a Service without a selector, so those are judged one by one. */
    if (!strcmp(resource, kind_endpointslice->key)) return false;
    return kind_key_has(resource, KIND_MADE_BY_CLUSTER | KIND_LOCAL) ||
           !strcmp(resource, kind_node->key) || str_ends(str_of(resource), ".extensions");
}

/* An object is omitted if it matches every pattern of a row. Its `label` or `annotation` must have the `value`. */
static const struct {
    const char *resource, *name, *type, *label, *annotation, *value;
    bool is_controlled;
} omitted_objects[] = {
    {.resource = "pods", .is_controlled = true},
    {.resource = "replicasets.apps", .is_controlled = true},
    {.resource = "jobs.batch", .is_controlled = true},
    {.resource = "configmaps", .name = "kube-root-ca.crt"},
    {.resource = "clustertrustbundles.*", .name = "kubernetes.io:kube-apiserver-serving:*"},
    {.resource = "configmaps", .name = "extension-apiserver-authentication"},
    {.resource = "configmaps", .name = "cluster-info"},
    {.resource = "configmaps", .label = "owner", .value = "helm"},
    {.resource = "secrets", .type = "helm.sh/release.*"},
    {.resource = "secrets", .type = "kubernetes.io/service-account-token"},
    {.resource = "secrets", .type = "bootstrap.kubernetes.io/token"},
    {.resource = "secrets", .type = SETTINGS_SECRET_TYPE},
    {.resource = "secrets", .type = UPGRADE_SECRET_TYPE},
    {.resource = "endpoints"},
    {.resource = "services", .name = "kubernetes"},
    {.resource = "endpointslices.*", .label = "kubernetes.io/service-name", .value = "kubernetes"},
    {.resource = "endpointslices.*", .is_controlled = true},
    {.resource = "persistentvolumes",
     .annotation = "pv.kubernetes.io/provisioned-by",
     .value = "?*"},
};

static bool has_entry(struct mp map, const char *key, const char *pattern)
{
    return !key || matches(pattern, mp_str(mp_get(map, key)));
}

bool comparable_omits_object(const char *resource, struct mp object)
{
    struct mp metadata = mp_get(object, "metadata");
    if (mp_str(mp_get(metadata, "generateName")).n) return true;
    for (size_t i = 0; i < COUNT_OF(omitted_objects); i++) {
        const char *name = omitted_objects[i].name, *type = omitted_objects[i].type,
                   *value = omitted_objects[i].value;
        if (!fnmatch(omitted_objects[i].resource, resource, 0) &&
            has_entry(metadata, name ? "name" : NULL, name) &&
            has_entry(object, type ? "type" : NULL, type) &&
            has_entry(mp_get(metadata, "labels"), omitted_objects[i].label, value) &&
            has_entry(mp_get(metadata, "annotations"), omitted_objects[i].annotation, value) &&
            (!omitted_objects[i].is_controlled || object_controller(object).type != MP_END))
            return true;
    }
    return false;
}

/* --- fields --- */

enum omission {
    OMIT_ALWAYS,
    OMIT_IF_ALLOCATED,     /* The field stays if a client has set it. */
    OMIT_IF_OWN_NAMESPACE, /* The two objects may be in namespaces of different names. */
};

/* A path is a list of patterns, separated by spaces. An element of a list matches by its `name`, if it has one. */
static const struct omitted_field {
    const char *resource, *path;
    enum omission when;
} omitted_fields[] = {
    {.resource = "*", .path = "status"},
    {.resource = "*", .path = "metadata name"},
    {.resource = "*", .path = "metadata namespace"},
    {.resource = "*", .path = "metadata uid"},
    {.resource = "*", .path = "metadata selfLink"},
    {.resource = "*", .path = "metadata resourceVersion"},
    {.resource = "*", .path = "metadata generation"},
    {.resource = "*", .path = "metadata creationTimestamp"},
    {.resource = "*", .path = "metadata managedFields"},
    {.resource = "*", .path = "metadata ownerReferences * uid"},
    {.resource = "*",
     .path = "metadata annotations kubectl.kubernetes.io/last-applied-configuration"},
    {.resource = "*", .path = "metadata annotations kubernetes.io/change-cause"},
    {.resource = "*", .path = "metadata annotations deployment.kubernetes.io/*"},
    {.resource = "*", .path = "metadata annotations deprecated.daemonset.template.generation"},
    {.resource = "*", .path = "metadata annotations meta.helm.sh/release-namespace"},
    {.resource = "*", .path = "metadata annotations argocd.argoproj.io/*-id"},
    {.resource = "*", .path = "metadata annotations pv.kubernetes.io/*"},
    {.resource = "*", .path = "metadata annotations volume.kubernetes.io/selected-node"},
    {.resource = "*", .path = "spec template metadata creationTimestamp"},
    {.resource = "*",
     .path = "spec template metadata annotations kubectl.kubernetes.io/restartedAt"},
    {.resource = "namespaces", .path = "metadata labels kubernetes.io/metadata.name"},
    {.resource = "services", .path = "spec clusterIP", .when = OMIT_IF_ALLOCATED},
    {.resource = "services", .path = "spec clusterIPs"},
    {.resource = "services", .path = "spec healthCheckNodePort", .when = OMIT_IF_ALLOCATED},
    {.resource = "services", .path = "spec ports * nodePort", .when = OMIT_IF_ALLOCATED},
    {.resource = "serviceimports.*", .path = "spec ips"},
    {.resource = "serviceaccounts", .path = "secrets *-token-*"},
    {.resource = "persistentvolumeclaims", .path = "spec volumeName", .when = OMIT_IF_ALLOCATED},
    {.resource = "persistentvolumes", .path = "spec claimRef uid"},
    {.resource = "persistentvolumes", .path = "spec claimRef resourceVersion"},
    {.resource = "resourceclaims.resource.k8s.io", .path = "metadata finalizers"},
    {.resource = "jobs.batch", .path = "metadata labels *controller-uid"},
    {.resource = "jobs.batch", .path = "spec selector matchLabels *controller-uid"},
    {.resource = "jobs.batch", .path = "spec template metadata labels *controller-uid"},
    {.resource = "pods", .path = "metadata labels *-hash"},
    {.resource = "pods", .path = "spec nodeName", .when = OMIT_IF_ALLOCATED},
    {.resource = "pods", .path = "spec volumes kube-api-access-*"},
    {.resource = "pods", .path = "spec volumes *-token-?????"},
    {.resource = "pods", .path = "spec *ontainers * volumeMounts kube-api-access-*"},
    {.resource = "pods", .path = "spec *ontainers * volumeMounts *-token-?????"},
    {.resource = "rolebindings.*", .path = "subjects * namespace", .when = OMIT_IF_OWN_NAMESPACE},
    {.resource = "*webhookconfigurations.*", .path = "webhooks * clientConfig caBundle"},
    {.resource = "customresourcedefinitions.*",
     .path = "spec conversion webhook clientConfig caBundle"},
    {.resource = "apiservices.*", .path = "spec caBundle"},
};
enum { OMITTED_FIELDS = COUNT_OF(omitted_fields) };

/* The part of each row's path that is left at some place in the object. It is empty if the row does not apply. */
struct paths_left {
    struct str of_row[OMITTED_FIELDS];
    bool any;
};

/* The cluster's own components own what they allocate for claims, so their entries do not count. */
static bool is_set_by_client(struct mp object, struct str key)
{
    mem_auto char *owned = mem_printf("f:%.*s", STR_ARGS(key));
    mp_each(it, mp_path(object, "metadata.managedFields"))
        if (!mp_is(mp_get(it.value, "manager"), "kube-controller-manager") &&
            mp_has_member(it.value, owned, NULL))
            return true;
    return false;
}

static bool is_omitted(enum omission when, struct mp object, struct str key, struct mp value)
{
    if (when == OMIT_IF_ALLOCATED) return !mp_is(value, "None") && !is_set_by_client(object, key);
    return when == OMIT_ALWAYS || mp_same(value, mp_path(object, "metadata.namespace"));
}

/* Follows the paths into a member or element. Returns false if one of them ends there and omits it. */
static bool step_into(struct mp object, const struct mp_iter *it, const struct paths_left *from,
                      struct paths_left *to)
{
    struct str key = it->map ? it->key : mp_str(mp_get(it->value, "name"));
    mem_auto char *text = mem_strndup(str_not_null(key.p), key.n);
    for (size_t i = 0; i < OMITTED_FIELDS; i++) {
        struct str rest = from->of_row[i], head;
        char pattern[64];
        if (!rest.n || !str_split(&rest, ' ', &head)) continue;
        snprintf(pattern, sizeof pattern, "%.*s", STR_ARGS(head));
        if (fnmatch(pattern, text, 0)) continue;
        if (!rest.p && is_omitted(omitted_fields[i].when, object, key, it->value)) return false;
        if (rest.p) to->of_row[i] = rest;
        to->any |= rest.p != NULL;
    }
    return true;
}

/* Returns false, and appends nothing, for a map or list that has lost all its contents. */
static bool put_stripped(struct mp object, struct mp value, const struct paths_left *paths,
                         struct buf *out)
{
    if (!paths->any || (value.type != MP_MAP && value.type != MP_ARRAY) || !value.count) {
        mp_put(out, value);
        return true;
    }
    size_t mark = mp_begin(out);
    uint32_t kept = 0;
    mp_each(it, value) {
        struct paths_left below = {0};
        size_t start = out->len;
        if (!step_into(object, &it, paths, &below)) continue;
        if (it.map) mp_put_str(out, it.key);
        if (put_stripped(object, it.value, &below, out))
            kept++;
        else
            out->len = start;
    }
    if (!kept)
        out->len = mark;
    else if (value.type == MP_MAP)
        mp_end_map(out, mark, kept);
    else
        mp_end_array(out, mark, kept);
    return kept;
}

void comparable_put(const char *resource, struct mp object, struct buf *out)
{
    struct paths_left paths = {.any = true};
    for (size_t i = 0; i < OMITTED_FIELDS; i++)
        if (!fnmatch(omitted_fields[i].resource, resource, 0))
            paths.of_row[i] = str_of(omitted_fields[i].path);
    if (!put_stripped(object, object, &paths, out)) mp_put_map(out, 0);
}
