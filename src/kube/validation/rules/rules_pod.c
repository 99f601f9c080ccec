/* Validation rules that relate different parts of a pod spec to each other. */
#include "kube/validation/rules/rules_internal.h"

#include "base/arena.h"
#include "base/map.h"
#include "base/mem.h"

/* A raw block device must refer to a volume that is backed by a PersistentVolumeClaim. `volumes` maps each volume name
 * to "claim" for such a volume, and to "" for any other. */
static void pod_devices(struct checker *c, const struct map *volumes, struct mp devices,
                        const char *container)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(devices); mp_iter_next(&it); i++) {
        struct mp name = mp_get(it.value, "name");
        const char *claim = mp_str(name).n ? map_get(volumes, name.s.p, name.s.n) : NULL;
        mem_auto char *at = mem_printf("%s.volumeDevices[%u].name", container, i);
        if (!claim)
            check_not_found(c, at, mp_str(name));
        else if (!*claim)
            check_invalid(c, at, name,
                          "can only use volume source type of PersistentVolumeClaim or Ephemeral "
                          "for block mode");
    }
}

/* Every volume mount and raw block device of the containers must name a volume of the pod. */
static void pod_mounts(struct checker *c, const struct map *volumes, struct mp containers,
                       const char *list)
{
    unsigned i = 0;
    for (struct mp_iter it = mp_items(containers); mp_iter_next(&it); i++) {
        unsigned k = 0;
        struct mp_iter mount = mp_items(mp_get(it.value, "volumeMounts"));
        for (; mp_iter_next(&mount); k++) {
            struct str name = mp_str(mp_get(mount.value, "name"));
            if (name.n && map_get(volumes, name.p, name.n)) continue;
            mem_auto char *at = mem_printf("%s[%u].volumeMounts[%u].name", list, i, k);
            check_not_found(c, at, name);
        }
        mem_auto char *container = mem_printf("%s[%u]", list, i);
        pod_devices(c, volumes, mp_get(it.value, "volumeDevices"), container);
    }
}

static void pod_init_names(struct checker *c, struct mp containers, struct mp init)
{
    struct map names = {0};
    if (check_empty(init)) return;
    mp_each(it, containers) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (name.n) map_put(&names, name.p, name.n, &names);
    }
    unsigned i = 0;
    for (struct mp_iter it = mp_items(init); mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!name.n || !map_put(&names, name.p, name.n, &names)) continue;
        mem_auto char *at = mem_printf("initContainers[%u].name", i);
        check_duplicate(c, at, name);
    }
    map_free(&names);
}

/* Checks that a container's host ports are not in `seen` yet, and adds them. `seen` owns its keys. If `host` is set,
 * the pod uses the host network and each hostPort must equal its containerPort. `where` is the container's path
 * followed by a dot, or "". */
static void pod_ports_of(struct checker *c, const char *where, struct mp ports, bool host,
                         struct map *seen)
{
    unsigned k = 0;
    for (struct mp_iter port = mp_items(ports); mp_iter_next(&port); k++) {
        struct mp outer = mp_get(port.value, "hostPort");
        if (check_empty(outer)) continue;
        mem_auto char *at = mem_printf("%sports[%u].hostPort", where, k);
        if (host && mp_i64(mp_get(port.value, "containerPort"), 0) != mp_i64(outer, 0))
            check_invalid(c, at, outer, "must match `containerPort` when `hostNetwork` is true");
        struct str protocol = mp_str(mp_get(port.value, "protocol"));
        struct str ip = mp_str(mp_get(port.value, "hostIP"));
        char *key = mem_printf("%.*s/%.*s/%lld", STR_ARGS(protocol), STR_ARGS(ip),
                               (long long)mp_i64(outer, 0));
        if (map_get(seen, key, strlen(key))) {
            check_duplicate(c, at, str_of(key));
            mem_free(key);
        } else {
            map_put(seen, key, strlen(key), key);
        }
    }
}

static void pod_ports_free(struct map *seen)
{
    char *key;
    for (size_t at = 0; (key = map_next(seen, &at));) mem_free(key);
    map_free(seen);
}

static void pod_host_ports(struct checker *c, struct mp containers, bool host)
{
    struct map seen = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(containers); mp_iter_next(&it); i++) {
        struct mp ports = mp_get(it.value, "ports");
        if (!ports.count) continue;
        mem_auto char *where = mem_printf("containers[%u].", i);
        pod_ports_of(c, where, ports, host, &seen);
    }
    pod_ports_free(&seen);
}

check_fn check_pod_spec;
void check_pod_spec(struct checker *c, const struct check_scope *at)
{
    struct mp containers = check_get(at, "containers"), init = check_get(at, "initContainers");
    struct map volumes = {0};
    mp_each(it, check_get(at, "volumes")) {
        struct str name = mp_str(mp_get(it.value, "name"));
        bool claims = mp_get(it.value, "persistentVolumeClaim").type != MP_END ||
                      mp_get(it.value, "ephemeral").type != MP_END;
        if (name.n) map_put(&volumes, name.p, name.n, claims ? "claim" : "");
    }
    pod_mounts(c, &volumes, containers, "containers");
    pod_mounts(c, &volumes, init, "initContainers");
    pod_mounts(c, &volumes, check_get(at, "ephemeralContainers"), "ephemeralContainers");
    map_free(&volumes);
    pod_init_names(c, containers, init);
    pod_host_ports(c, containers, mp_bool(check_get(at, "hostNetwork"), false));
    if (mp_bool(check_get(at, "hostPID"), false) &&
        mp_bool(check_get(at, "shareProcessNamespace"), false))
        check_invalid(c, "securityContext.shareProcessNamespace",
                      check_get(at, "shareProcessNamespace"),
                      "ShareProcessNamespace and HostPID cannot both be enabled");
    check_pod_dns(c, at);
}

check_fn check_toleration;
void check_toleration(struct checker *c, const struct check_scope *at)
{
    static const char *const operators[] = {"Equal", "Exists", NULL};
    struct mp op = check_get(at, "operator"), value = check_get(at, "value");
    struct mp effect = check_get(at, "effect");
    if (check_empty(check_get(at, "key")) && !mp_is(op, "Exists"))
        check_invalid(c, "operator", op,
                      "operator must be Exists when `key` is empty, which means \"match all values "
                      "and all keys\"");
    if (check_get(at, "tolerationSeconds").type != MP_END && !mp_is(effect, "NoExecute"))
        check_invalid(c, "effect", effect,
                      "effect must be 'NoExecute' when `tolerationSeconds` is set");
    if (mp_is(op, "Exists") && !check_empty(value))
        check_invalid(c, "operator", value, "value must be empty when `operator` is 'Exists'");
    else if (mp_is(op, "Equal") || check_empty(op)) {
        const char *wrong = name_check_label_value(mp_str(value));
        if (wrong) check_invalid(c, "operator", value, wrong);
    } else if (!mp_is(op, "Exists"))
        check_unsupported(c, "operator", mp_str(op), operators);
}

/* The PersistentVolumeClaim of an ephemeral volume is named "POD-VOLUME". That name must be valid, and no other volume
 * of the pod may refer to it. */
check_fn check_ephemeral_claims;
void check_ephemeral_claims(struct checker *c, const struct check_scope *at)
{
    struct mp spec = check_get(at, "spec");
    /* This rule also runs for a known spec, and a search of the bytes is faster than skipping the containers. */
    if (!spec.raw.n || !memmem(spec.raw.p, spec.raw.n, "ephemeral", strlen("ephemeral"))) return;
    struct mp volumes = mp_get(spec, "volumes");
    struct str pod = check_object_name(at);
    struct map ephemeral = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(volumes); pod.n && mp_iter_next(&it); i++) {
        struct str name = mp_str(mp_get(it.value, "name"));
        if (!name.n || mp_get(it.value, "ephemeral").type == MP_END) continue;
        mem_auto char *claim = mem_printf("%.*s-%.*s", STR_ARGS(pod), STR_ARGS(name));
        mem_auto char *sub = mem_printf("spec.volumes[%u].name", i);
        const char *wrong = name_check_dns_subdomain(str_of(claim));
        if (wrong)
            check_add(c, "FieldValueInvalid", sub, "Invalid value: %s: PVC name \"%s\": %s",
                      check_quote(c, name), claim, wrong);
        map_put(&ephemeral, name.p, name.n, &ephemeral);
    }
    i = 0;
    for (struct mp_iter it = mp_items(volumes); ephemeral.count && mp_iter_next(&it); i++) {
        struct str claim = mp_str(mp_path(it.value, "persistentVolumeClaim.claimName"));
        if (claim.n <= pod.n + 1 || memcmp(claim.p, pod.p, pod.n) != 0 || claim.p[pod.n] != '-' ||
            !map_get(&ephemeral, claim.p + pod.n + 1, claim.n - pod.n - 1))
            continue;
        mem_auto char *sub = mem_printf("spec.volumes[%u].persistentVolumeClaim.claimName", i);
        check_invalid_str(c, sub, claim,
                          "must not reference a PVC that gets created for an ephemeral volume");
    }
    map_free(&ephemeral);
}

/* Init containers run one at a time, so their host ports need to be unique only within each container. */
check_fn check_init_host_ports;
void check_init_host_ports(struct checker *c, const struct check_scope *at)
{
    if (at->value.count < 2 || !container_is_init(c)) return;
    struct map seen = {0};
    pod_ports_of(c, "", at->value, false, &seen);
    pod_ports_free(&seen);
}

/* Rejects duplicate tolerations. Two tolerations that differ only in tolerationSeconds count as duplicates. */
check_fn check_distinct_tolerations;
void check_distinct_tolerations(struct checker *c, const struct check_scope *at)
{
    static const char *const fields[] = {"key", "operator", "value", "effect"};
    struct arena *memory = arena_new();
    struct map seen = {0};
    unsigned i = 0;
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        buf_auto struct buf key = BUF_INIT;
        for (size_t k = 0; k < COUNT_OF(fields); k++)
            buf_printf(&key, "%s ", check_quote(c, mp_str(mp_get(it.value, fields[k]))));
        if (!map_put(&seen, arena_text(memory, buf_str(&key)), key.len, &seen)) continue;
        mem_auto char *sub = mem_printf("tolerations[%u]", i);
        check_add(c, "FieldValueDuplicate", sub, "Duplicate value: %s",
                  check_format_value(c, it.value));
    }
    map_free(&seen);
    arena_free(memory);
}
