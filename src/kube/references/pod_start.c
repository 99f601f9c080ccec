#include "kube/references/pod_start.h"

#include "kube/references/references.h"
#include "proto/object/containers.h"
#include "proto/object/named.h"

struct start_check {
    struct mp spec, container;
    start_lookup_fn *lookup;
    void *ctx;
    enum reference_use use; /* The references that are being checked. */
    struct str volume;      /* The volume that is being mounted, if any. */
    struct start_obstacle *out;
};

/* Returns true if this is the first obstacle, in which case the caller completes the message. */
static bool begin_obstacle(struct start_check *c)
{
    if (c->out->reason) return false;
    c->out->reason = c->volume.n ? "ContainerCreating" : "CreateContainerConfigError";
    c->out->container = mp_str(mp_get(c->container, "name"));
    if (c->volume.n)
        buf_printf(&c->out->message,
                   "MountVolume.SetUp failed for volume \"%.*s\" : ", STR_ARGS(c->volume));
    return true;
}

static void report_missing(struct start_check *c, const struct kind *kind, struct str name,
                           struct str key)
{
    struct buf *text = &c->out->message;
    bool secret = kind == kind_secret;
    if (!begin_obstacle(c)) return;
    c->out->kind = kind;
    c->out->name = name;
    c->out->key = key;
    if (!key.n)
        buf_printf(text, "%s \"%.*s\" not found", secret ? "secret" : "configmap", STR_ARGS(name));
    else if (c->volume.n)
        buf_printf(text, "%sreferences non-existent %s key: %.*s", secret ? "" : "configmap ",
                   secret ? "secret" : "config", STR_ARGS(key));
    else
        buf_printf(text, "couldn't find key %.*s in %s %.*s", STR_ARGS(key),
                   secret ? "Secret" : "ConfigMap", STR_ARGS(name));
}

static bool may_have_key(struct mp body, const char *field, struct str key)
{
    return body.type == MP_NIL || mp_get_str(mp_get(body, field), key).type != MP_END;
}

static void check_reference(void *ctx, const struct named_reference *r)
{
    struct start_check *c = ctx;
    const struct kind *kind = strcmp(r->resource, "secrets") ? kind_configmap : kind_secret;
    if ((!c->volume.n && r->use != c->use) || mp_bool(mp_get(r->source, "optional"), false)) return;
    struct mp body = c->lookup(c->ctx, kind, r->name);
    struct str key = mp_str(mp_get(r->source, "key"));
    /* Every cluster publishes this ConfigMap in every namespace, and brings it back if it is deleted. */
    if (body.type == MP_END && kind == kind_configmap && str_is(r->name, "kube-root-ca.crt"))
        return;
    if (body.type == MP_END) report_missing(c, kind, r->name, STR(""));
    if (key.n && !may_have_key(body, "data", key)) report_missing(c, kind, r->name, key);
    mp_each(it, mp_get(r->source, "items")) {
        key = mp_str(mp_get(it.value, "key"));
        if (!may_have_key(body, "data", key) && !may_have_key(body, "binaryData", key))
            report_missing(c, kind, r->name, key);
    }
}

/* The downward API can name the resources of another container, and validation does not check that it exists. */
static void check_container_names(struct start_check *c, struct mp list, const char *path)
{
    mp_each(it, list) {
        struct str name = mp_str(mp_get(mp_path(it.value, path), "containerName"));
        if (name.n && named_container(c->spec, name).type == MP_END && begin_obstacle(c))
            buf_printf(&c->out->message, "container %.*s not found", STR_ARGS(name));
    }
}

static void check_mounts(struct start_check *c)
{
    mp_each(it, mp_get(c->container, "volumeMounts")) {
        c->volume = mp_str(mp_get(it.value, "name"));
        struct mp volume = named_item(mp_get(c->spec, "volumes"), c->volume);
        references_in_volume(volume, check_reference, c);
        check_container_names(c, mp_path(volume, "downwardAPI.items"), "resourceFieldRef");
        mp_each(s, mp_path(volume, "projected.sources"))
            check_container_names(c, mp_path(s.value, "downwardAPI.items"), "resourceFieldRef");
    }
    c->volume = STR("");
}

bool pod_start_next_variable(struct str *text, struct str *name)
{
    for (size_t i = 0; i + 2 < text->n; i++) {
        if (text->p[i] != '$') continue;
        const char *open = text->p + ++i, *end = memchr(open, ')', text->n - i);
        if (*open != '(' || !end) continue;
        *name = (struct str){open + 1, (size_t)(end - open) - 1};
        *text = (struct str){end + 1, text->n - i - name->n - 2};
        return true;
    }
    return false;
}

static bool may_have_value(struct start_check *c, struct str name)
{
    struct mp entry = {0}; /* A later variable replaces an earlier one. */
    mp_each(it, mp_get(c->container, "env"))
        if (str_eq(mp_str(mp_get(it.value, "name")), name)) entry = it.value;
    if (entry.type == MP_MAP)
        return mp_str(mp_get(entry, "value")).n || mp_get(entry, "valueFrom").type == MP_MAP;
    mp_each(it, mp_get(c->container, "envFrom")) {
        struct str prefix = mp_str(mp_get(it.value, "prefix")),
                   secret = mp_str(mp_path(it.value, "secretRef.name")),
                   source = secret.n ? secret : mp_str(mp_path(it.value, "configMapRef.name"));
        if (prefix.n < name.n && str_eq(prefix, (struct str){name.p, prefix.n}) &&
            may_have_key(c->lookup(c->ctx, secret.n ? kind_secret : kind_configmap, source), "data",
                         (struct str){name.p + prefix.n, name.n - prefix.n}))
            return true;
    }
    /* Services add variables with such names. */
    return memmem(name.p, name.n, "_PORT", 5) || memmem(name.p, name.n, "_SERVICE_HOST", 13);
}

static struct mp effective(const struct start_check *c, const char *path)
{
    struct mp own = mp_path(c->container, path);
    return own.type == MP_END || own.type == MP_NIL ? mp_path(c->spec, path) : own;
}

static void check_container(struct start_check *c)
{
    c->use = REFERENCE_ENV_FROM;
    references_in_container(c->container, check_reference, c);
    c->use = REFERENCE_ENV;
    references_in_container(c->container, check_reference, c);
    check_container_names(c, mp_get(c->container, "env"), "valueFrom.resourceFieldRef");
    mp_each(it, mp_get(c->container, "volumeMounts")) {
        struct str text = mp_str(mp_get(it.value, "subPathExpr")), name;
        while (pod_start_next_variable(&text, &name))
            if (!may_have_value(c, name) && begin_obstacle(c))
                buf_printf(&c->out->message, "missing value for %.*s", STR_ARGS(name));
    }
    if (mp_bool(effective(c, "securityContext.runAsNonRoot"), false) &&
        !mp_i64(effective(c, "securityContext.runAsUser"), 1) && begin_obstacle(c))
        buf_puts(&c->out->message, "container's runAsUser breaks non-root policy");
}

static void check_each(struct start_check *c, void (*check)(struct start_check *))
{
    pod_each_container(it, c->spec) {
        c->container = it.value;
        check(c);
    }
}

bool pod_start_obstacle(struct mp spec, start_lookup_fn *lookup, void *ctx,
                        struct start_obstacle *out)
{
    struct start_check c = {.spec = spec, .lookup = lookup, .ctx = ctx, .out = out};
    *out = (struct start_obstacle){0};
    /* A kubelet mounts the volumes of all containers before it starts one, and ignores those that none uses. */
    check_each(&c, check_mounts);
    check_each(&c, check_container);
    return out->reason != NULL;
}
