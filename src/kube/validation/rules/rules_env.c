/* Validation rules for environment variables, and for downward API references to a pod's fields and resources. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"

check_fn check_env_var;
void check_env_var(struct checker *c, const struct check_scope *at)
{
    static const char *const sources[] = {"fieldRef", "resourceFieldRef", "configMapKeyRef",
                                          "secretKeyRef", "fileKeyRef"};
    struct mp from = check_get(at, "valueFrom");
    if (from.type == MP_END) return;
    unsigned found = 0;
    for (size_t i = 0; i < COUNT_OF(sources); i++) found += mp_get(from, sources[i]).type != MP_END;
    if (!found)
        check_invalid_str(c, "valueFrom", STR(""),
                          "must specify one of: `fieldRef`, `resourceFieldRef`, `configMapKeyRef`, "
                          "`secretKeyRef` or `fileKeyRef`");
    else if (!check_empty(check_get(at, "value")))
        check_invalid_str(c, "valueFrom", STR(""),
                          "may not be specified when `value` is not empty");
    else if (found > 1)
        check_invalid_str(c, "valueFrom", STR(""),
                          "may not have more than one field specified at a time");
}

check_fn check_env_from;
void check_env_from(struct checker *c, const struct check_scope *at)
{
    mp_each(it, at->value) {
        bool map = mp_get(it.value, "configMapRef").type != MP_END;
        bool secret = mp_get(it.value, "secretRef").type != MP_END;
        if (!map && !secret)
            check_invalid_str(c, "envFrom", STR(""),
                              "must specify one of: `configMapRef` or `secretRef`");
        else if (map && secret)
            check_invalid_str(c, "envFrom", STR(""),
                              "may not have more than one field specified at a time");
    }
}

/* A fileKeyRef may refer only to an emptyDir volume. `ctx` maps each volume name to "empty" for an emptyDir, and to ""
 * for any other type. */
static void file_variables(struct checker *c, const char *where, struct mp container, void *ctx)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(mp_get(container, "env")); mp_iter_next(&it); i++) {
        struct mp name = mp_path(it.value, "valueFrom.fileKeyRef.volumeName");
        if (check_empty(name)) continue;
        const char *kind = map_get(ctx, name.s.p, name.s.n);
        mem_auto char *sub = mem_printf("%s.env[%u].valueFrom.fileKeyRef.volumeName", where, i);
        if (!kind)
            check_not_found(c, sub, name.s);
        else if (!*kind)
            check_invalid(c, sub, name, "referenced volume must be of type emptyDir");
    }
}

check_fn check_file_variables;
void check_file_variables(struct checker *c, const struct check_scope *at)
{
    struct map volumes = {0};
    mp_each(it, check_get(at, "volumes")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        bool empty = mp_get(it.value, "emptyDir").type != MP_END;
        if (name.n) map_put(&volumes, name.p, name.n, empty ? "empty" : "");
    }
    check_each_container(c, at->object, file_variables, &volumes);
    map_free(&volumes);
}

static const char *const field_labels[] = {"metadata.annotations",
                                           "metadata.labels",
                                           "metadata.name",
                                           "metadata.namespace",
                                           "metadata.uid",
                                           "spec.nodeName",
                                           "spec.restartPolicy",
                                           "spec.serviceAccountName",
                                           "spec.schedulerName",
                                           "status.phase",
                                           "status.hostIP",
                                           "status.hostIPs",
                                           "status.podIP",
                                           "status.podIPs",
                                           NULL};
static const char *const field_env[] = {"metadata.name",
                                        "metadata.namespace",
                                        "metadata.uid",
                                        "spec.nodeName",
                                        "spec.serviceAccountName",
                                        "status.hostIP",
                                        "status.hostIPs",
                                        "status.podIP",
                                        "status.podIPs",
                                        NULL};
static const char *const field_file[] = {"metadata.annotations", "metadata.labels", "metadata.name",
                                         "metadata.namespace",   "metadata.uid",    NULL};

/* Splits "metadata.labels['key']" into the path and the key. Returns false if the path has no subscript. */
static bool split_subscript(struct str *path, struct str *key)
{
    const char *open = memchr(path->p, '[', path->n);
    if (!open) return false;
    size_t at = (size_t)(open - path->p);
    if (path->n - at < 4 || open[1] != '\'' || !str_ends(*path, "']")) return false;
    *key = (struct str){open + 2, path->n - at - 4};
    path->n = at;
    return true;
}

check_fn check_field_selector;
void check_field_selector(struct checker *c, const struct check_scope *at)
{
    struct mp field = check_get(at, "fieldPath"), version = check_get(at, "apiVersion");
    struct str path = mp_str(field), key = {0};
    const char *const *supported =
        strstr(path_text(&c->path), ".valueFrom.") ? field_env : field_file;
    if (!path.n) return;
    if (!check_empty(version) && !mp_is(version, "v1")) {
        mem_auto char *why = mem_printf("error converting fieldPath: unsupported pod version: %.*s",
                                        STR_ARGS(version.s));
        check_invalid(c, "fieldPath", field, why);
    } else if (split_subscript(&path, &key)) {
        bool map = str_is(path, "metadata.annotations") || str_is(path, "metadata.labels");
        /* Unlike a label key, an annotation key may have uppercase letters anywhere. */
        name_fn *check_key =
            str_is(path, "metadata.labels") ? name_check_qualified : name_check_provisioner;
        const char *wrong = map ? check_key(key) : "does not support subscript";
        if (wrong) check_invalid_str(c, map ? "" : "fieldPath", map ? key : path, wrong);
    } else if (!check_among(path, field_labels)) {
        mem_auto char *why = mem_printf(
            "error converting fieldPath: field label not supported: %.*s", STR_ARGS(path));
        check_invalid(c, "fieldPath", field, why);
    } else if (!check_among(path, supported)) {
        check_unsupported(c, "fieldPath", path, supported);
    }
}

/* Returns the name that error messages use for a resource that is measured in bytes, or NULL for any other resource.
 * All huge page sizes give "hugepages". */
static const char *divided_resource(struct str resource)
{
    if (str_starts(resource, "limits.hugepages-") || str_starts(resource, "requests.hugepages-"))
        return "hugepages";
    if (str_ends(resource, ".memory")) return "memory";
    return str_ends(resource, ".ephemeral-storage") ? "local ephemeral storage" : NULL;
}

/* Checks a resourceFieldRef. Its divisor must be a unit that suits the resource. */
check_fn check_resource_selector;
void check_resource_selector(struct checker *c, const struct check_scope *at)
{
    static const char *const units[] = {"1",   "1k",  "1M",  "1G",  "1T",  "1P",  "1E",
                                        "1Ki", "1Mi", "1Gi", "1Ti", "1Pi", "1Ei", NULL};
    static const char *const shares[] = {"1m", "1", NULL};
    static const char *const resources[] = {"limits.cpu",
                                            "limits.ephemeral-storage",
                                            "limits.memory",
                                            "requests.cpu",
                                            "requests.ephemeral-storage",
                                            "requests.memory",
                                            NULL};
    struct str resource = mp_str(check_get(at, "resource"));
    const char *divided = divided_resource(resource);
    struct str divisor = mp_str(check_get(at, "divisor"));
    if (strstr(path_text(&c->path), ".volumes[") && check_empty(check_get(at, "containerName")))
        check_required(c, "containerName", NULL);
    if (resource.n && !check_among(resource, resources) && !(divided && *divided == 'h'))
        check_unsupported(c, "resource", resource, resources);
    if (!divisor.n || str_is(divisor, "0")) return;
    if (str_ends(resource, ".cpu") && !check_among(divisor, shares))
        check_invalid_str(c, "divisor", resource,
                          "only divisor's values 1m and 1 are supported with the cpu resource");
    if (!divided || check_among(divisor, units)) return;
    mem_auto char *why = mem_printf("only divisor's values 1, 1k, 1M, 1G, 1T, 1P, 1E, 1Ki, 1Mi, "
                                    "1Gi, 1Ti, 1Pi, 1Ei are supported with the %s resource",
                                    divided);
    check_invalid_str(c, "divisor", resource, why);
}
