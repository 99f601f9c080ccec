#include "kube/admission/policy/types/type_check.h"

#include "base/mem.h"
#include "kube/admission/policy/types/document_type.h"
#include "kube/admission/policy/variables.h"
#include "proto/record/record.h"

#include <stdlib.h>

enum { KINDS_MAX = 10 };

struct type_checker {
    const struct type_check_kinds *custom;
    const struct kind_version *kinds[KINDS_MAX]; /* The kinds that the policy's rules match. */
    unsigned count;
    struct document_types types;
    /* The compilation options for each entry of `kinds`. */
    struct expression_options terms[KINDS_MAX];
};

/* --- the kinds --- */

static const struct kind_version *find_kind(struct type_checker *c, struct str group,
                                            struct str version, struct str name, bool by_kind)
{
    const struct kind_version *v = NULL;
    struct buf api_version buf_auto = BUF_INIT;
    buf_printf(&api_version, "%.*s%s%.*s", STR_ARGS(group), group.n ? "/" : "", STR_ARGS(version));
    const struct kind *k = by_kind ? kind_by_gvk(buf_str(&api_version), name, &v)
                                   : kind_by_path(group, version, name, &v);
    if (k && v && !k->custom) return v;
    return c->custom ? c->custom->find(c->custom->context, group, version, name, by_kind) : NULL;
}

static void add_kind(struct type_checker *c, const struct kind_version *v)
{
    for (unsigned i = 0; i < c->count; i++)
        if (c->kinds[i] == v) return;
    if (v && c->count < KINDS_MAX) c->kinds[c->count++] = v;
}

static bool has_wildcard(struct mp list)
{
    mp_each(it, list)
        if (mp_is(it.value, "*")) return true;
    return false;
}

/* Adds the kinds that a rule names. Wildcards are skipped, because they may match kinds that do not exist yet. */
static void add_rule(struct type_checker *c, struct mp rule)
{
    struct mp groups = mp_get(rule, "apiGroups"), versions = mp_get(rule, "apiVersions");
    if (has_wildcard(groups) || has_wildcard(versions)) return;
    mp_each(g, groups)
        mp_each(v, versions)
            mp_each(r, mp_get(rule, "resources")) {
                struct str name = mp_str(r.value);
                bool plain = name.n && !memchr(name.p, '/', name.n) && !memchr(name.p, '*', name.n);
                if (c->count == KINDS_MAX) return;
                if (plain) add_kind(c, find_kind(c, mp_str(g.value), mp_str(v.value), name, false));
            }
}

static int by_name(const void *a, const void *b)
{
    const struct kind_version *x = *(const struct kind_version *const *)a,
                              *y = *(const struct kind_version *const *)b;
    int order = strcmp(x->group, y->group);
    if (!order) order = strcmp(x->version, y->version);
    return order ? order : strcmp(x->kind->kind, y->kind->kind);
}

static const struct cel_type *params_type(struct type_checker *c, struct mp param_kind)
{
    struct str version = mp_str(mp_get(param_kind, "apiVersion")), group = {0};
    if (version.n && memchr(version.p, '/', version.n)) str_split(&version, '/', &group);
    const struct kind_version *v =
        find_kind(c, group, version, mp_str(mp_get(param_kind, "kind")), true);
    return v ? document_type(&c->types, v->type) : NULL;
}

/* --- the expressions --- */

/* Adds a warning for the field to `out` if its expression fails to compile for any of the kinds. */
static void check(struct type_checker *c, const char *at, unsigned index, const char *field,
                  struct mp text, struct record_list *out)
{
    struct buf warning buf_auto = BUF_INIT, path buf_auto = BUF_INIT;
    if (!mp_str(text).n) return;
    for (unsigned i = 0; i < c->count; i++) {
        const struct kind_version *v = c->kinds[i];
        struct cel_program *p;
        struct error err = {0};
        if (!expression_compile(&c->terms[i], text.s, &p, &err)) {
            cel_program_free(p);
            continue;
        }
        const char *error = strstr(err.text, "ERROR: ");
        buf_printf(&warning, "%s%s/%s, Kind=%s: %s\n", warning.len ? "\n" : "", v->group,
                   v->version, v->kind->kind, error ? error : err.text);
    }
    if (!warning.len) return;
    buf_printf(&path, "%s[%u].%s", at, index, field);
    record_list_add(out, RECORD(FIELD_TEXT("fieldRef", &path), FIELD_TEXT("warning", &warning)));
}

static void prepare(struct type_checker *c, struct mp spec)
{
    struct mp param_kind = mp_get(spec, "paramKind");
    bool has_params = param_kind.type == MP_MAP;
    mp_each(it, mp_path(spec, "matchConstraints.resourceRules")) add_rule(c, it.value);
    qsort(c->kinds, c->count, sizeof(struct kind_version *), by_name);
    for (unsigned i = 0; i < c->count; i++) {
        struct variables variables;
        c->terms[i] = (struct expression_options){
            .authorizer = true,
            .params = has_params,
            .object_type = document_type(&c->types, c->kinds[i]->type),
            .params_type = has_params ? params_type(c, param_kind) : NULL};
        variables_compile(c->types.memory, mp_get(spec, "variables"), &c->terms[i], &variables);
    }
}

void type_check(struct mp spec, const struct type_check_kinds *custom, struct buf *out)
{
    struct type_checker c = {.custom = custom, .types.memory = arena_new()};
    record_list_auto struct record_list warnings = {0};
    unsigned i = 0;
    prepare(&c, spec);
    for (struct mp_iter it = mp_items(mp_get(spec, "validations")); mp_iter_next(&it); i++) {
        static const char *const fields[] = {"expression", "messageExpression"};
        for (int f = 0; f < 2; f++)
            check(&c, "spec.validations", i, fields[f], mp_get(it.value, fields[f]), &warnings);
    }
    record_write(out, RECORD(OMIT_EMPTY(FIELD_LIST("expressionWarnings", &warnings))));
    map_free(&c.types.made);
    arena_free(c.types.memory);
}
