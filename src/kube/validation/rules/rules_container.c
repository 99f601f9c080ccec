/* Validation rules for the fields of a single container. */
#include "kube/validation/rules/rules_internal.h"

#include "base/map.h"
#include "base/mem.h"
#include "proto/object/pod.h"
#include "proto/scalar/quantity.h"

#include <ctype.h>

bool container_is_init(const struct checker *c)
{
    const char *last = strrchr(path_text(&c->path), '.');
    return last && !strncmp(last, ".initContainers[", 16);
}

static void container_probes(struct checker *c, struct mp container)
{
    static const char *const probes[] = {"livenessProbe", "readinessProbe", "startupProbe"};
    static const char of_sidecars[] =
        "may not be set for init containers without restartPolicy=Always";
    bool ends = container_is_init(c) && !container_is_sidecar(container);
    for (size_t i = 0; i < COUNT_OF(probes); i++) {
        struct mp probe = mp_get(container, probes[i]);
        if (probe.type == MP_END) continue;
        if (ends) {
            check_forbidden(c, probes[i], of_sidecars);
            continue;
        }
        int64_t successes = mp_i64(mp_get(probe, "successThreshold"), 1);
        if (strcmp(probes[i], "readinessProbe") == 0 || successes == 1) continue;
        mem_auto char *at = mem_printf("%s.successThreshold", probes[i]);
        check_add(c, "FieldValueInvalid", at, "Invalid value: %lld: must be 1",
                  (long long)successes);
    }
    if (ends && mp_get(container, "lifecycle").type != MP_END)
        check_forbidden(c, "lifecycle", of_sidecars);
}

static void container_propagation(struct checker *c, struct mp mount, bool privileged)
{
    static const char *const modes[] = {"Bidirectional", "HostToContainer", "None", NULL};
    struct mp mode = mp_get(mount, "mountPropagation");
    if (mode.type == MP_END) return;
    if (!check_among(mp_str(mode), modes))
        check_unsupported(c, "volumeMounts.mountPropagation", mp_str(mode), modes);
    else if (mp_is(mode, "Bidirectional") && !privileged)
        check_forbidden(c, "volumeMounts.mountPropagation",
                        "Bidirectional mount propagation is available only to privileged "
                        "containers");
}

/* Checks recursiveReadOnly, which says whether mounts nested inside the volume are also read-only. */
static void container_depth(struct checker *c, struct mp mount)
{
    static const char *const modes[] = {"Disabled", "Enabled", "IfPossible", NULL};
    static const char sub[] = "volumeMounts.recursiveReadOnly";
    struct mp mode = mp_get(mount, "recursiveReadOnly"), shared = mp_get(mount, "mountPropagation");
    if (mode.type == MP_END || mp_is(mode, "Disabled")) return;
    if (!check_among(mp_str(mode), modes)) {
        check_unsupported(c, sub, mp_str(mode), modes);
        return;
    }
    if (!mp_bool(mp_get(mount, "readOnly"), false))
        check_forbidden(c, sub, "may only be specified when readOnly is true");
    if (shared.type != MP_END && !mp_is(shared, "None"))
        check_forbidden(c, sub,
                        "may only be specified when mountPropagation is None or not specified");
}

static void container_sub_paths(struct checker *c, struct mp mount, unsigned i)
{
    static const char *const sub_paths[] = {"subPath", "subPathExpr"};
    unsigned given = 0;
    for (size_t k = 0; k < COUNT_OF(sub_paths); k++) {
        struct mp path = mp_get(mount, sub_paths[k]);
        const char *wrong = check_empty(path) ? NULL : name_check_inner_path(mp_str(path));
        mem_auto char *sub = mem_printf("volumeMounts.%s", sub_paths[k]);
        if (wrong) check_invalid(c, sub, path, wrong);
        given += !check_empty(path);
    }
    if (given < 2) return;
    mem_auto char *sub = mem_printf("volumeMounts[%u].subPathExpr", i);
    check_invalid(c, sub, mp_get(mount, "subPathExpr"),
                  "subPathExpr and subPath are mutually exclusive");
}

static void container_mounts(struct checker *c, struct mp mounts, bool privileged)
{
    struct map seen = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(mounts); mp_iter_next(&it); i++) {
        struct str at = mp_str(mp_get(it.value, "mountPath"));
        container_propagation(c, it.value, privileged);
        container_depth(c, it.value);
        container_sub_paths(c, it.value, i);
        if (!at.n || !map_put(&seen, at.p, at.n, &seen)) continue;
        mem_auto char *sub = mem_printf("volumeMounts[%u].mountPath", i);
        check_invalid_str(c, sub, at, "must be unique");
    }
    map_free(&seen);
}

static void container_collect(struct map *names, struct mp list, const char *key)
{
    mp_each(it, list) {
        struct str name = mp_str(mp_get(it.value, key));
        if (name.n) map_put(names, name.p, name.n, names);
    }
}

/* Checks that the name or path of a raw block device is unique, both among the devices (`seen`) and among the volume
 * mounts (`mounted`). */
static void container_device(struct checker *c, const char *sub, struct mp value,
                             const struct map *mounted, struct map *seen,
                             const char *already_mounted)
{
    struct str text = mp_str(value);
    if (!text.n) return;
    if (map_put(seen, text.p, text.n, seen)) check_invalid(c, sub, value, "must be unique");
    if (map_get(mounted, text.p, text.n)) check_invalid(c, sub, value, already_mounted);
}

static void container_devices(struct checker *c, struct mp devices, struct mp mounts)
{
    struct map names = {0}, paths = {0}, mounted_names = {0}, mounted_paths = {0};
    unsigned i = 0;
    if (!devices.count) return;
    container_collect(&mounted_names, mounts, "name");
    container_collect(&mounted_paths, mounts, "mountPath");
    for (struct mp_iter it = mp_items(devices); mp_iter_next(&it); i++) {
        struct mp path = mp_get(it.value, "devicePath");
        mem_auto char *at_name = mem_printf("volumeDevices[%u].name", i);
        mem_auto char *at_path = mem_printf("volumeDevices[%u].devicePath", i);
        container_device(c, at_name, mp_get(it.value, "name"), &mounted_names, &names,
                         "must not already exist in volumeMounts");
        container_device(c, at_path, path, &mounted_paths, &paths,
                         "must not already exist as a path in volumeMounts");
        if (name_check_host_path(mp_str(path)))
            check_invalid(c, at_path, path, "can not contain backsteps ('..')");
    }
    map_free(&names);
    map_free(&paths);
    map_free(&mounted_names);
    map_free(&mounted_paths);
}

/* Returns whether the container belongs to a Pod and not to a template. The image is checked for whitespace only in
 * Pods, because a template may have a placeholder there. */
static bool container_in_pod(const struct check_scope *at)
{
    const struct check_scope *pod = at->outer ? at->outer->outer : NULL;
    return pod && !strcmp(pod->type->name, "core.v1.Pod");
}

check_fn check_container;
void check_container(struct checker *c, const struct check_scope *at)
{
    struct str image = mp_str(check_get(at, "image"));
    struct mp mounts = check_get(at, "volumeMounts");
    struct mp policy = check_get(at, "terminationMessagePolicy");
    static const char *const policies[] = {"File", "FallbackToLogsOnError", NULL};
    bool privileged = mp_bool(mp_get(check_get(at, "securityContext"), "privileged"), false);
    if (image.n && container_in_pod(at) &&
        (strchr(" \t\n", image.p[0]) || strchr(" \t\n", image.p[image.n - 1])))
        check_invalid_str(c, "image", image, "must not have leading or trailing whitespace");
    if (!check_among(mp_str(policy), policies))
        check_unsupported(c, "terminationMessagePolicy", mp_str(policy), policies);
    check_unique(c, "ports", check_get(at, "ports"), "name");
    container_mounts(c, mounts, privileged);
    container_devices(c, check_get(at, "volumeDevices"), mounts);
    container_probes(c, at->object);
    check_container_resources(c, check_get(at, "resources"));
}

check_fn check_http_headers;
void check_http_headers(struct checker *c, const struct check_scope *at)
{
    mp_each(it, at->value) {
        struct str name = mp_str(mp_get(it.value, "name"));
        bool good = name.n > 0;
        for (size_t i = 0; i < name.n; i++)
            good &= isalnum((unsigned char)name.p[i]) || name.p[i] == '-';
        if (!good)
            check_invalid_str(c, "httpHeaders", name,
                              "a valid HTTP header must consist of alphanumeric characters or '-' "
                              "(e.g. 'X-Header-Name', regex used for validation is "
                              "'[-A-Za-z0-9]+')");
    }
}

check_fn check_probe;
void check_probe(struct checker *c, const struct check_scope *at)
{
    static const char *const handlers[] = {"exec", "httpGet", "tcpSocket", "grpc", "sleep"};
    unsigned found = 0;
    for (size_t i = 0; i < COUNT_OF(handlers); i++) {
        if (mp_get(at->object, handlers[i]).type == MP_END) continue;
        if (found++) check_forbidden(c, handlers[i], "may not specify more than 1 handler type");
    }
    if (!found) check_required(c, "", "must specify a handler type");
}

check_fn check_readiness_probe;
void check_readiness_probe(struct checker *c, const struct check_scope *at)
{
    struct mp grace = mp_get(at->value, "terminationGracePeriodSeconds");
    if (grace.type != MP_END)
        check_invalid(c, "readinessProbe.terminationGracePeriodSeconds", grace,
                      "must not be set for readinessProbes");
}

check_fn check_requests_within_limits;
void check_requests_within_limits(struct checker *c, const struct check_scope *at)
{
    struct mp limits = check_get(at, "limits");
    mp_each(it, check_get(at, "requests")) {
        struct mp limit = mp_get_str(limits, it.key);
        int64_t request_milli, limit_milli;
        bool no_overcommit = resource_is_exclusive(it.key);
        if (limit.type == MP_END) {
            if (no_overcommit)
                check_required(c, "limits", "Limit must be set for non overcommitable resources");
            continue;
        }
        if (!quantity_milli(mp_str(it.value), &request_milli) ||
            !quantity_milli(mp_str(limit), &limit_milli))
            continue;
        if (request_milli <= limit_milli && !(no_overcommit && request_milli != limit_milli))
            continue;
        mem_auto char *why = mem_printf("must be %s %.*s limit of %.*s",
                                        no_overcommit ? "equal to" : "less than or equal to",
                                        (int)it.key.n, it.key.p, STR_ARGS(mp_str(limit)));
        check_invalid(c, "requests", it.value, why);
    }
}
