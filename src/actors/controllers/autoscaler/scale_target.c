#include "actors/controllers/autoscaler/scale_target.h"

#include "actors/controllers/common/commands.h"
#include "kube/apply/managed_scale.h"
#include "proto/object/edit.h"

#include <stdio.h>

#define SCALE "spec.replicas"

/* --- kinds --- */

static bool has_scale(const struct kind *kind)
{
    for (unsigned i = 0; i < kind->subresource_count; i++)
        if (kind->subresources[i].target == TARGET_SCALE) return true;
    return false;
}

static const struct kind *find_built_in(struct str group, struct str name)
{
    for (unsigned i = 0; i < kind_builtin_count(); i++)
        if (str_is(group, kind_at(i)->group) && str_is(name, kind_at(i)->kind)) return kind_at(i);
    return NULL;
}

/* The name of a CRD ends with its group, which spares reading the large bodies of all the others. */
static const struct object *find_definition(struct world *w, struct str group, struct str name)
{
    for (struct actor *a = world_first(w, kind_crd, NULL); a; a = world_next(a, NULL)) {
        struct str rest = actor_name(a), plural;
        str_split(&rest, '.', &plural);
        if (str_eq(rest, group) &&
            str_eq(mp_str(doc_path(a->object->body, "spec.names.kind")), name))
            return a->object;
    }
    return NULL;
}

/* Returns the CRD's scale subresource definition for *version, or for another version if that one has none. Sets
 * *version to the version that was used. */
static struct mp definition_scale(const struct object *crd, struct str *version)
{
    struct mp any = {0};
    struct mp versions = doc_path(crd->body, "spec.versions");
    mp_each(it, versions) {
        if (mp_path(it.value, "subresources.scale").type != MP_MAP) continue;
        if (any.type != MP_MAP || str_eq(mp_str(mp_get(it.value, "name")), *version))
            any = it.value;
    }
    *version = mp_str(mp_get(any, "name"));
    return mp_path(any, "subresources.scale");
}

/* --- custom resources --- */

/* Copies a path such as ".spec.replicas" into `out` as a C string, without its leading dot. */
static void read_path(struct mp scale, const char *field, char out[128])
{
    struct str path = mp_str(mp_get(scale, field));
    if (path.n && path.p[0] == '.') path = (struct str){path.p + 1, path.n - 1};
    snprintf(out, 128, "%.*s", STR_ARGS(path));
}

/* Looks in both the body and the status, because a custom resource without the status subresource keeps its status in
 * the body. */
static struct mp field_at(const struct object *o, const char *path)
{
    static const char status[] = "status.";
    struct mp value = doc_path(o->body, path);
    bool in_status = strncmp(path, status, sizeof status - 1) == 0;
    if (value.type != MP_END || !in_status) return value;
    return status_path(o->status, path + sizeof status - 1);
}

static int read_custom(struct mp scale, struct scale_target *out, struct error *err)
{
    char selector[128];
    read_path(scale, "specReplicasPath", out->replicas_path);
    read_path(scale, "labelSelectorPath", selector);
    struct str text = mp_str(field_at(out->object, selector));
    return text.n ? selector_parse(text, &out->selector, err) : 0;
}

static int read_built_in(struct scale_target *out, struct error *err)
{
    struct mp selector = doc_path(out->object->body, "spec.selector");
    snprintf(out->replicas_path, sizeof out->replicas_path, "%s", SCALE);
    snprintf(out->api_version, sizeof out->api_version, "%s",
             out->object->id->kind->versions[0].api_version);
    if (selector.type != MP_MAP || !selector.count) return 0;
    return out->object->id->kind == kind_rc ? selector_from_map(selector, &out->selector, err)
                                            : selector_from_doc(selector, &out->selector, err);
}

/* --- targets --- */

static struct str reference_version(struct mp reference, struct str *group)
{
    struct str version = mp_str(mp_get(reference, "apiVersion"));
    *group = STR("");
    if (version.n && memchr(version.p, '/', version.n)) str_split(&version, '/', group);
    return version;
}

const struct kind *scale_reference_kind(struct world *w, struct mp reference, struct error *err)
{
    struct str group, name = mp_str(mp_get(reference, "kind"));
    reference_version(reference, &group);
    const struct kind *kind = find_built_in(group, name);
    const struct object *crd = kind ? NULL : find_definition(w, group, name);
    if (crd) kind = world_kind(w, object_name(crd));
    if (!kind)
        error_set(err, E_NOTFOUND, "no matches for kind \"%.*s\" in group \"%.*s\"", STR_ARGS(name),
                  STR_ARGS(group));
    return kind;
}

int scale_target_find(struct world *w, istr ns, struct mp reference, struct scale_target *out,
                      struct error *err)
{
    struct str group, version = reference_version(reference, &group);
    struct str name = mp_str(mp_get(reference, "name"));
    const struct kind *kind = scale_reference_kind(w, reference, err);
    *out = (struct scale_target){0};
    if (!kind) return E_NOTFOUND;
    const struct object *crd =
        kind->custom ? world_get(w, kind_crd, NULL, str_of(kind->key)) : NULL;
    out->object = world_get(w, kind, ns, name);
    /* An object that a conversion webhook converts records its stored version in apiVersion, so the scale paths of that
     * version apply. */
    if (crd && out->object && doc_path(out->object->body, "apiVersion").type == MP_STR)
        version = reference_version(doc_root(out->object->body), &group);
    struct mp scale = crd ? definition_scale(crd, &version) : (struct mp){0};
    if (crd ? scale.type != MP_MAP : !has_scale(kind))
        return error_set(err, E_NOTFOUND, "%s has no scale subresource", kind->key);
    if (!out->object)
        return error_set(err, E_NOTFOUND, "%s \"%.*s\" not found", kind->key, STR_ARGS(name));
    if (crd)
        snprintf(out->api_version, sizeof out->api_version, "%s/%.*s", kind->group,
                 STR_ARGS(version));
    int rc = crd ? read_custom(scale, out, err) : read_built_in(out, err);
    out->replicas = (int32_t)mp_i64(doc_path(out->object->body, out->replicas_path), crd ? 0 : 1);
    return rc;
}

bool scale_custom_replicas(struct world *w, const struct object *o, int64_t *out)
{
    char path[128];
    const struct object *crd = world_get(w, kind_crd, NULL, str_of(o->id->kind->key));
    struct str group, version = reference_version(doc_root(o->body), &group);
    struct mp scale = crd ? definition_scale(crd, &version) : (struct mp){0};
    if (scale.type != MP_MAP) return false;
    read_path(scale, "specReplicasPath", path);
    int64_t replicas = mp_i64(doc_path(o->body, path), 0);
    *out = replicas < 0 ? 0 : replicas > INT32_MAX ? INT32_MAX : replicas;
    return true;
}

struct doc *scale_target_body(const struct scale_target *t, int32_t replicas)
{
    buf_auto struct buf number = BUF_INIT, managed = BUF_INIT, scaled = BUF_INIT, owned = BUF_INIT;
    struct scaled_object o = {.writer = {.manager = STR(CONTROLLER_FIELD_MANAGER),
                                         .api_version = str_of(t->api_version),
                                         .subresource = STR("scale")},
                              .doc = doc_root(t->object->body),
                              .replicas_path = t->replicas_path};
    managed_track_scale(&o, replicas, &managed);
    mp_put_int(&number, replicas);
    edit_put(&scaled, o.doc, t->replicas_path, buf_str(&number));
    if (!mp_path(o.doc, "metadata.managedFields").count) return doc_from_buf(&scaled);
    edit_put(&owned, mp_read_buf(&scaled), "metadata.managedFields", buf_str(&managed));
    return doc_from_buf(&owned);
}
