/* The validation rules for the metadata of every object. */
#include "kube/validation/checker.h"

#include "base/map.h"
#include "base/mem.h"

enum { ANNOTATIONS_MAX = 256 * 1024 };

/* Kubernetes checks the prefix only in a new object, and for two kinds only the name that results from it. */
static void metadata_generate_name(struct checker *c, struct str prefix)
{
    if (!prefix.n || check_is_update(c) || c->kind == kind_rc || c->kind == kind_deviceclass)
        return;
    const char *wrong = check_name_prefix(c->kind->name_check, prefix);
    if (wrong) check_invalid_str(c, "generateName", prefix, wrong);
}

static void metadata_names(struct checker *c, struct mp meta)
{
    struct str name = mp_str(mp_get(meta, "name")), ns = mp_str(mp_get(meta, "namespace"));
    struct str prefix = mp_str(mp_get(meta, "generateName"));
    metadata_generate_name(c, prefix);
    const char *wrong = name.n ? c->kind->name_check(name) : NULL;
    if (wrong) check_invalid_str(c, "name", name, wrong);
    /* This is true for an embedded object, which may be a template without a name. */
    bool within = !c->kind->resource;
    if (!name.n && !prefix.n && !within)
        check_required(c, "name", "name or generateName is required");
    if (!c->kind->namespaced) {
        if (ns.n) check_forbidden(c, "namespace", "not allowed on this type");
        return;
    }
    wrong = ns.n ? name_check_dns_label(ns) : NULL;
    if (wrong) check_invalid_str(c, "namespace", ns, wrong);
}

void check_labels(struct checker *c, const char *sub, struct mp labels)
{
    mp_each(it, labels) {
        const char *wrong = name_check_qualified(it.key);
        if (wrong) check_invalid_str(c, sub, it.key, wrong);
        wrong = name_check_label_value(mp_str(it.value));
        if (wrong) check_invalid(c, sub, it.value, wrong);
    }
}

void check_annotations(struct checker *c, struct mp annotations)
{
    size_t total = 0;
    mp_each(it, annotations) {
        /* Kubernetes allows uppercase letters in the prefix of an annotation key. */
        mem_auto char *lower = mem_strndup(it.key.n ? it.key.p : "", it.key.n);
        for (char *p = lower; *p; p++)
            if (*p >= 'A' && *p <= 'Z') *p = (char)(*p - 'A' + 'a');
        const char *wrong = name_check_qualified((struct str){lower, it.key.n});
        if (wrong) check_invalid_str(c, "annotations", it.key, wrong);
        total += it.key.n + mp_str(it.value).n;
    }
    if (total > ANNOTATIONS_MAX)
        check_add(c, "FieldValueTooLong", "annotations", "Too long: may not be more than %d bytes",
                  ANNOTATIONS_MAX);
}

static void metadata_owner_version(struct checker *c, struct str api_version)
{
    struct str version = api_version, group;
    if (!version.n || !memchr(version.p, '/', version.n)) return;
    str_split(&version, '/', &group);
    if (!version.n || memchr(version.p, '/', version.n))
        check_invalid_str(c, "ownerReferences.apiVersion", api_version,
                          "version must not be empty");
}

static void metadata_owners(struct checker *c, struct mp owners)
{
    static const char *const needed[][2] = {{"apiVersion", "version must not be empty"},
                                            {"kind", "must not be empty"},
                                            {"name", "must not be empty"},
                                            {"uid", "must not be empty"}};
    struct str controller = {0};
    mp_each(it, owners) {
        if (mp_is(mp_get(it.value, "kind"), "Event") && mp_is(mp_get(it.value, "apiVersion"), "v1"))
            check_invalid(c, "ownerReferences", it.value,
                          "/v1, Kind=Event is disallowed from being an owner");
        for (size_t k = 0; k < COUNT_OF(needed); k++) {
            if (mp_str(mp_get(it.value, needed[k][0])).n) continue;
            mem_auto char *at = mem_printf("ownerReferences.%s", needed[k][0]);
            check_invalid_str(c, at, STR(""), needed[k][1]);
        }
        metadata_owner_version(c, mp_str(mp_get(it.value, "apiVersion")));
        if (!mp_bool(mp_get(it.value, "controller"), false)) continue;
        struct str name = mp_str(mp_get(it.value, "name"));
        if (controller.p)
            check_add(c, "FieldValueInvalid", "ownerReferences",
                      "Invalid value: %s: Only one reference can have Controller set to true. "
                      "Found \"true\" in references for %.*s and %.*s",
                      check_format_value(c, owners), (int)controller.n, controller.p,
                      STR_ARGS(name));
        controller = name.p ? name : STR("");
    }
}

/* An object that is being deleted can lose finalizers, but cannot gain new ones. */
static void metadata_no_new_finalizers(struct checker *c, struct mp now, struct mp before)
{
    struct map old = {0};
    mp_each(it, before)
        if (mp_str(it.value).n) map_put(&old, it.value.s.p, it.value.s.n, &old);
    mp_each(it, now)
        if (!mp_str(it.value).n || !map_get(&old, it.value.s.p, it.value.s.n))
            check_add(c, "FieldValueForbidden", "finalizers",
                      "Forbidden: no new finalizers can be added if the object is being deleted, "
                      "found new finalizers []string{%s}",
                      check_quote(c, mp_str(it.value)));
    map_free(&old);
}

/* Returns whether the kind allows finalizers without a domain prefix, as custom resources and a few built-in groups
 * do. */
static bool metadata_any_finalizer(const struct kind *kind)
{
    static const char *const groups[] = {
        "admissionregistration.k8s.io", "apiextensions.k8s.io", "apiregistration.k8s.io",
        "coordination.k8s.io",          "node.k8s.io",          "policy"};
    for (size_t i = 0; i < COUNT_OF(groups); i++)
        if (strcmp(kind->group, groups[i]) == 0) return true;
    return kind->custom || kind == kind_event;
}

static void metadata_finalizers(struct checker *c, struct mp finalizers, struct mp old_meta)
{
    static const char *const standard[] = {"kubernetes", "orphan", "foregroundDeletion"};
    unsigned i = 0;
    bool orphans = false, waits = false;
    for (struct mp_iter it = mp_items(finalizers); mp_iter_next(&it); i++) {
        struct str name = mp_str(it.value);
        mem_auto char *at = mem_printf("finalizers[%u]", i);
        orphans |= str_is(name, "orphan");
        waits |= str_is(name, "foregroundDeletion");
        const char *wrong = name_check_qualified(name);
        bool known = metadata_any_finalizer(c->kind);
        for (size_t k = 0; k < COUNT_OF(standard); k++) known |= str_is(name, standard[k]);
        if (wrong) check_invalid_str(c, "finalizers", name, wrong);
        if (!known && !(name.n && memchr(name.p, '/', name.n)))
            check_invalid_str(
                c, at, name, "name is neither a standard finalizer name nor is it fully qualified");
    }
    if (orphans && waits)
        check_invalid(c, "finalizers", finalizers,
                      "finalizer orphan and foregroundDeletion cannot be both set");
    if (mp_get(old_meta, "deletionTimestamp").type == MP_STR)
        metadata_no_new_finalizers(c, finalizers, mp_get(old_meta, "finalizers"));
}

static void metadata_immutable(struct checker *c, struct mp meta, struct mp old)
{
    static const char *const fields[] = {"name", "namespace", "uid", "deletionTimestamp",
                                         "deletionGracePeriodSeconds"};
    /* The first three fields may be set if they were empty. The deletion fields can never be set by a write. */
    enum { IDENTITY_FIELDS = 3 };
    for (size_t i = 0; i < COUNT_OF(fields); i++) {
        struct mp before = mp_get(old, fields[i]), now = mp_get(meta, fields[i]);
        /* An omitted field keeps its value, because object_put_doc takes it from the object's identity. */
        if (check_empty(now) || mp_same(before, now)) continue;
        if (i < IDENTITY_FIELDS && check_empty(before)) continue;
        check_invalid(c, fields[i], now, "field is immutable");
    }
}

void check_metadata(struct checker *c)
{
    struct mp meta = mp_get(c->root, "metadata"), old = mp_get(c->old_root, "metadata");
    size_t mark = path_field(&c->path, STR("metadata"));
    metadata_names(c, meta);
    check_labels(c, "labels", mp_get(meta, "labels"));
    check_annotations(c, mp_get(meta, "annotations"));
    metadata_owners(c, mp_get(meta, "ownerReferences"));
    metadata_finalizers(c, mp_get(meta, "finalizers"), old);
    if (check_is_update(c)) metadata_immutable(c, meta, old);
    path_cut(&c->path, mark);
}
