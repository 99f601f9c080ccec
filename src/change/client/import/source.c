#include "change/client/import/source.h"

#include "base/mem.h"
#include "change/client/import/omit.h"
#include "kube/crd/definition.h"

/* With more namespaces than this, one list of the whole cluster is cheaper than a list for each. */
enum { SEPARATE_LISTS_MAX = 5 };

/* --- types --- */

static void release_catalog(void *catalog)
{
    catalog_free(catalog);
}

/* Only an aggregated API responds to discovery with 503, and its objects would not be copied anyway. */
static void note_discovery_failure(struct import_plan *p, struct str version,
                                   const struct session_answer *answer)
{
    bool is_down = answer->status == 503;
    import_note(is_down ? &p->advice : &p->unread, NULL,
                import_text(p, "the %sAPI %.*s: %s", is_down ? "aggregated " : "",
                            STR_ARGS(version),
                            is_down ? "is down in the source, and was skipped"
                                    : import_rejection(p, NULL, answer)));
}

/* Unlike catalog_load, this function continues after an API group that fails. The catalog belongs to the plan. */
static int load_catalog(struct import_plan *p, struct session *s, bool is_source,
                        struct catalog **out, struct error *err)
{
    session_answer_auto struct session_answer groups = {0}, types = {0};
    *out = arena_new_of(p->memory, struct catalog);
    arena_on_free(p->memory, *out, release_catalog);
    int rc = import_get(s, "/api/v1", &types, err);
    if (!rc) rc = import_get(s, "/apis", &groups, err);
    if (rc) return rc;
    if (types.status != 200 || groups.status != 200)
        return session_refusal(s, types.status != 200 ? &types : &groups, NULL, err);
    catalog_add(*out, mp_read_buf(&types.packed));
    struct mp list = mp_get(mp_read_buf(&groups.packed), "groups");
    for (struct mp_iter group = mp_items(list); !rc && mp_iter_next(&group);)
        for (struct mp_iter it = mp_items(mp_get(group.value, "versions"));
             !rc && mp_iter_next(&it);) {
            struct str version = mp_str(mp_get(it.value, "groupVersion"));
            rc = import_get(s, import_text(p, "/apis/%.*s", STR_ARGS(version)), &types, err);
            if (!rc && types.status == 200)
                catalog_add(*out, mp_read_buf(&types.packed));
            else if (!rc && is_source)
                note_discovery_failure(p, version, &types);
        }
    return rc;
}

static const char *version_name(const struct api_type *t)
{
    const char *slash = strchr(t->api_version, '/');
    return slash ? slash + 1 : t->api_version;
}

static bool is_storage_version(const struct import_plan *p, const struct api_type *t)
{
    const struct import_item *crd = import_find(p, kind_crd->key, STR(""), str_of(t->key));
    if (!crd) return false;
    mp_each(it, mp_path(crd->source, "spec.versions"))
        if (mp_is(mp_get(it.value, "name"), version_name(t)))
            return mp_bool(mp_get(it.value, "storage"), false);
    return false;
}

/* The storage version of a custom resource needs no conversion webhook, which does not run in the target yet. */
static bool is_better(const struct import_plan *p, const struct api_type *t, bool is_served,
                      const struct import_type *chosen)
{
    if (is_served != chosen->is_served) return is_served;
    if (is_storage_version(p, t) != is_storage_version(p, &chosen->api))
        return is_storage_version(p, t);
    return definition_version_compare(version_name(t), version_name(&chosen->api)) < 0;
}

static void choose_versions(struct import_plan *p, const struct catalog *source,
                            const struct catalog *target)
{
    struct map served = {0};
    for (size_t k = 0; k < target->count; k++) {
        const struct api_type *t = &target->types[k];
        const char *key = import_text(p, "%s %s", t->api_version, t->resource);
        map_put(&served, key, strlen(key), p);
    }
    for (size_t k = 0; k < source->count; k++) {
        const struct api_type *t = &source->types[k];
        mem_auto char *key = mem_printf("%s %s", t->api_version, t->resource);
        bool is_served = map_get(&served, key, strlen(key));
        const struct import_type *chosen = map_get(&p->types, t->key, strlen(t->key));
        if (t->listed && t->created && (!chosen || is_better(p, t, is_served, chosen)))
            import_add_type(p, t)->is_served = is_served;
    }
    map_free(&served);
}

/* Objects of these types are not even read. The Ingresses of "extensions" are also served in a newer group. */
static bool is_never_imported(const struct import_type *t)
{
    return t->info->traits & KIND_LOCAL || !strcmp(t->api.key, "ingresses.extensions");
}

static int resolve_patterns(struct import_plan *p, const struct catalog *source, struct error *err)
{
    for (size_t k = 0; k < p->options.pattern_count; k++) {
        struct import_pattern *pattern = &p->options.patterns[k];
        const struct api_type *api = catalog_find_by_name(source, pattern->type);
        if (!api)
            return error_set(err, E_NOTFOUND,
                             "'%s': the source has no type '%s'; write TYPE, TYPE/NAME or "
                             "NAMESPACE/TYPE/NAME",
                             pattern->text, pattern->type);
        const struct import_type *t = map_get(&p->types, api->key, strlen(api->key));
        if (!pattern->excludes && (!t || is_never_imported(t)))
            return error_set(err, E_INVALID,
                             "'%s': %s are specific to their cluster, and cannot be imported",
                             pattern->text, api->key);
        pattern->type = api->key;
    }
    return 0;
}

/* --- lists --- */

struct type_reader {
    struct import_plan *plan;
    struct session *session;
    struct import_type *type;
    bool filters; /* The list spans all namespaces, and only the relevant objects are kept. */
    struct session_answer answer;
};

static int take_object(void *ctx, struct mp object, struct error *err)
{
    (void)err;
    const struct type_reader *r = ctx;
    if (!r->filters || import_is_released(r->plan, object) ||
        import_has_namespace(r->plan, mp_str(mp_path(object, "metadata.namespace"))))
        import_add(r->plan, r->type, object);
    return 0;
}

/* Reads the objects of one namespace, or of all if `ns` is NULL. */
static int read_list(struct type_reader *r, const char *ns, const char *selector, struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    type_path(&r->type->api, ns, NULL, &path);
    r->filters = r->type->api.namespaced && !ns;
    return import_list(r->session, path.data, selector, take_object, r, &r->answer, err);
}

/* Returns whether --exclude names the whole type, or else whether --include names any of its objects. */
static bool has_pattern(const struct type_reader *r, bool excludes)
{
    for (size_t k = 0; k < r->plan->options.pattern_count; k++) {
        const struct import_pattern *pattern = &r->plan->options.patterns[k];
        if (pattern->excludes == excludes && !strcmp(pattern->type, r->type->api.key) &&
            !(excludes && pattern->name))
            return true;
    }
    return false;
}

static int read_required(struct type_reader *r, const char *ns, struct error *err)
{
    int rc = read_list(r, ns, NULL, err);
    if (rc || r->answer.status == 200 || has_pattern(r, true)) return rc;
    const char *why = r->answer.status == 403 ? "you may not list them"
                                              : import_rejection(r->plan, NULL, &r->answer);
    import_note(
        &r->plan->unread, NULL,
        import_text(r->plan, "%s%s%s: %s", r->type->api.key, ns ? " in " : "", ns ? ns : "", why));
    return 0;
}

/* Helm releases such as cert-manager also have objects in other namespaces, and roles in kube-system. */
static int read_elsewhere(struct type_reader *r, bool has_read_all, struct error *err)
{
    const char *key = r->type->api.key;
    int rc = has_read_all ? 0 : read_list(r, NULL, "app.kubernetes.io/managed-by=Helm", err);
    if (!rc && (!strcmp(key, kind_role->key) || !strcmp(key, kind_binding->key)))
        rc = read_list(r, "kube-system", NULL, err);
    for (size_t k = 0; !rc && k < r->plan->options.pattern_count; k++) {
        const struct import_pattern *pattern = &r->plan->options.patterns[k];
        if (!pattern->excludes && pattern->ns && !strcmp(pattern->type, key))
            rc = read_required(r, pattern->ns, err);
    }
    return rc;
}

static int read_namespaced(struct type_reader *r, struct error *err)
{
    const char *ns;
    bool reads_all = r->plan->namespaces.count > SEPARATE_LISTS_MAX;
    int rc = reads_all ? read_list(r, NULL, NULL, err) : 0;
    reads_all = reads_all && r->answer.status == 200;
    for (size_t at = 0; !rc && !reads_all && (ns = map_next(&r->plan->namespaces, &at));)
        rc = read_required(r, ns, err);
    return rc ? rc : read_elsewhere(r, reads_all, err);
}

/* The administrator of a namespace may list no cluster-scoped type, and often needs none. */
static int read_cluster_scoped(struct type_reader *r, unsigned *hidden, struct error *err)
{
    if (has_pattern(r, false)) return read_required(r, NULL, err);
    if (!strcmp(r->type->api.key, "nodes")) return 0;
    int rc = read_list(r, NULL, NULL, err);
    if (rc || r->answer.status == 200) return rc;
    if (r->answer.status != 403) return read_required(r, NULL, err);
    ++*hidden;
    return 0;
}

static bool is_aggregated(const struct import_plan *p, const struct import_type *t)
{
    mem_auto char *name = mem_printf("%s.%s", version_name(&t->api), t->api.group);
    const struct import_item *service = import_find(p, kind_apiservice->key, STR(""), str_of(name));
    return service && mp_path(service->source, "spec.service").type == MP_MAP;
}

static int read_type(struct import_plan *p, struct session *source, struct import_type *t,
                     unsigned *hidden, struct error *err)
{
    struct type_reader r = {.plan = p, .session = source, .type = t};
    if (!t || is_never_imported(t)) return 0;
    if (is_aggregated(p, t)) {
        import_note(&p->advice, NULL,
                    import_text(p, "%s are stored by an aggregated API server, and are not copied",
                                t->api.key));
        return 0;
    }
    int rc = t->api.namespaced ? read_namespaced(&r, err) : read_cluster_scoped(&r, hidden, err);
    session_answer_free(&r.answer);
    return rc;
}

static struct import_type *type_called(const struct import_plan *p, const char *key)
{
    return map_get(&p->types, key, strlen(key));
}

int import_read_types(struct import_plan *p, struct session *source, struct session *target,
                      struct error *err)
{
    struct catalog *of_source = NULL, *of_target = NULL;
    unsigned hidden = 0;
    int rc = load_catalog(p, source, true, &of_source, err);
    if (rc) return error_wrap(err, rc, "the source");
    rc = load_catalog(p, target, false, &of_target, err);
    if (rc) return error_wrap(err, rc, "the target");
    choose_versions(p, of_source, of_target);
    rc = resolve_patterns(p, of_source, err);
    if (!rc) rc = read_type(p, source, type_called(p, kind_apiservice->key), &hidden, err);
    if (!rc) rc = read_type(p, source, type_called(p, kind_crd->key), &hidden, err);
    /* The CRDs are known now, and with them the storage versions. */
    if (!rc) choose_versions(p, of_source, of_target);
    if (!rc && !type_called(p, kind_namespace->key))
        return error_set(err, E_INVALID, "the source serves no namespaces");
    return rc;
}

/* --- namespaces --- */

static int take_namespace(void *plan, struct mp object, struct error *err)
{
    (void)err;
    struct str name = mp_str(mp_path(object, "metadata.name"));
    if (!str_is(name, "kube-system") && !str_is(name, "kube-public") &&
        !str_is(name, "kube-node-lease") && !mp_path(object, "metadata.deletionTimestamp").type)
        import_add_namespace(plan, name);
    return 0;
}

int import_read_namespaces(struct import_plan *p, struct session *source, struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    int rc = import_list(source, "/api/v1/namespaces", NULL, take_namespace, p, &answer, err);
    return rc || answer.status == 200 ? rc : session_refusal(source, &answer, NULL, err);
}

static int read_namespace(struct import_plan *p, struct session *source, const char *name,
                          struct error *err)
{
    session_answer_auto struct session_answer answer = {0};
    buf_auto struct buf path = BUF_INIT;
    struct import_type *t = type_called(p, kind_namespace->key);
    type_path(&t->api, NULL, name, &path);
    int rc = import_get(source, path.data, &answer, err);
    if (rc) return rc;
    if (answer.status == 404)
        return error_set(err, E_NOTFOUND, "the source, %s, has no namespace '%s'",
                         session_server(source), name);
    if (answer.status != 200) return session_refusal(source, &answer, NULL, err);
    if (mp_path(mp_read_buf(&answer.packed), "metadata.deletionTimestamp").type == MP_STR)
        return error_set(err, E_INVALID, "the namespace '%s' is being deleted in the source", name);
    import_add(p, t, mp_read_buf(&answer.packed));
    return 0;
}

/* --exclude namespace/NAME removes a namespace with all of its contents. */
static void drop_excluded_namespaces(struct import_plan *p)
{
    for (size_t k = 0; k < p->options.pattern_count; k++) {
        struct import_pattern *pattern = &p->options.patterns[k];
        if (pattern->excludes && pattern->name && !strcmp(pattern->type, "namespaces") &&
            map_del(&p->namespaces, pattern->name, strlen(pattern->name)))
            pattern->has_matched = true;
    }
}

int import_read_objects(struct import_plan *p, struct session *source, struct error *err)
{
    const char *name;
    struct import_type *t;
    unsigned hidden = 0;
    int rc = 0;
    drop_excluded_namespaces(p);
    for (size_t at = 0; !rc && (name = map_next(&p->namespaces, &at));)
        rc = read_namespace(p, source, name, err);
    for (size_t at = 0; !rc && (t = map_next(&p->types, &at));)
        if (strcmp(t->api.key, kind_crd->key) != 0 && strcmp(t->api.key, kind_apiservice->key) != 0)
            rc = read_type(p, source, t, &hidden, err);
    if (hidden)
        import_note(
            &p->advice, NULL,
            "you may not list all cluster-scoped types in the source, so CRDs, roles, "
            "classes or volumes that these namespaces need may be missing; an administrator "
            "can repeat the import");
    return rc;
}
