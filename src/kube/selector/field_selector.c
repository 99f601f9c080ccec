#include "kube/selector/field_selector.h"

#include "base/mem.h"
#include "kube/selector/selector.h"
#include "proto/node/local_path.h"
#include "proto/object/pod.h"
#include "proto/schema/selectable_fields.h"

#include <stdio.h>

struct field_term {
    struct selectable_field row;
    struct str value; /* The unescaped value, which points into the selector's `text`. */
    bool negated;     /* The operator is !=. */
};

struct field_selector {
    char *text;
    struct field_term *terms;
    size_t count, cap;
    field_default_fn *find_default; /* The callback that looks up schema defaults, or NULL. */
    const void *schema;
};

/* `field` must be NUL-terminated and must outlive *out, which may point to it. */
static bool field_find(const struct kind *kind, const char *const *own, const char *field,
                       struct selectable_field *out)
{
    for (size_t i = 0; i < schema_selectable_field_count; i++) {
        *out = schema_selectable_fields[i];
        if (strcmp(field, out->field) == 0 && (!out->kind || out->kind == kind)) return true;
    }
    *out = (struct selectable_field){kind, field, FROM_CUSTOM, field, "", NULL};
    for (; own && *own; own++)
        if (strcmp(field, *own) == 0) return true;
    return false;
}

/* Kubernetes uses a different error message for kinds that support only metadata.name and metadata.namespace. */
static int field_unknown(const struct kind *kind, struct str field, struct error *err)
{
    bool own = kind->custom;
    for (size_t i = 0; i < schema_selectable_field_count && !own; i++)
        own = schema_selectable_fields[i].kind == kind &&
              schema_selectable_fields[i].from != FROM_VOLUME;
    if (own)
        return error_set(err, E_INVALID, "field label not supported: %.*s", (int)field.n, field.p);
    return error_set(err, E_INVALID,
                     "\"%.*s\" is not a known field selector: only \"metadata.name\", "
                     "\"metadata.namespace\"",
                     (int)field.n, field.p);
}

/* Consumes and returns the next term, which ends at the first comma that is not escaped by a backslash. */
static struct str field_cut(char **rest, char *end)
{
    char *p = *rest;
    while (p < end && *p != ',') p += *p == '\\' && p + 1 < end ? 2 : 1;
    struct str term = {*rest, (size_t)(p - *rest)};
    *rest = p < end ? p + 1 : end;
    return term;
}

/* Unescapes backslashes, commas and equals signs in place. */
static int field_unescape(char *p, size_t n, struct str *out, struct error *err)
{
    size_t kept = 0;
    for (size_t i = 0; i < n; i++) {
        if (p[i] == '\\') {
            if (++i == n || (p[i] != '\\' && p[i] != ',' && p[i] != '='))
                return error_set(err, E_INVALID,
                                 "invalid field selector: invalid escape sequence: %.*s",
                                 i == n ? 1 : 2, p + i - 1);
        } else if (p[i] == '=') {
            return error_set(err, E_INVALID,
                             "invalid field selector: unescaped character in value: '='");
        }
        p[kept++] = p[i];
    }
    *out = (struct str){p, kept};
    return 0;
}

static int field_add(struct field_selector *s, const struct kind *kind, const char *const *own,
                     struct str term, struct str whole, struct error *err)
{
    char *equals = memchr(term.p, '=', term.n), *value = equals ? equals + 1 : NULL;
    if (!equals)
        return error_set(err, E_INVALID, "invalid selector: '%.*s'; can't understand '%.*s'",
                         (int)whole.n, whole.p, (int)term.n, term.p);
    if (s->count == SELECTOR_REQUIREMENTS_MAX)
        return error_set(err, E_INVALID, "a field selector may have at most %d requirements",
                         SELECTOR_REQUIREMENTS_MAX);
    bool negated = equals > term.p && equals[-1] == '!';
    struct str field = {term.p, (size_t)(equals - term.p) - negated};
    if (!negated && value < term.p + term.n && *value == '=') value++;
    struct field_term t = {.negated = negated};
    s->text[field.p + field.n - s->text] = '\0';
    if (!field_find(kind, own, field.p, &t.row)) return field_unknown(kind, field, err);
    int rc = field_unescape(value, (size_t)(term.p + term.n - value), &t.value, err);
    if (rc) return rc;
    mem_grow(s->terms, s->count, s->cap, 4);
    s->terms[s->count++] = t;
    return 0;
}

int field_selector_parse(const struct kind *kind, const char *const *own, struct str text,
                         struct field_selector **out, struct error *err)
{
    struct field_selector *s = mem_new(struct field_selector);
    s->text = mem_strndup(text.n ? text.p : "", text.n);
    char *rest = s->text, *end = s->text + text.n;
    while (rest < end) {
        struct str term = field_cut(&rest, end);
        int rc = term.n ? field_add(s, kind, own, term, text, err) : 0;
        if (!rc) continue;
        field_selector_free(s);
        return rc;
    }
    *out = s;
    return 0;
}

void field_selector_free(struct field_selector *s)
{
    if (!s) return;
    mem_free(s->terms);
    mem_free(s->text);
    mem_free(s);
}

static bool field_equals(struct mp v, const struct selectable_field *row, struct str wanted)
{
    char number[24];
    switch (v.type) {
    case MP_STR:
        return str_eq(v.s, wanted);
    case MP_BOOL:
        return str_is(wanted, v.b ? "true" : "false");
    case MP_INT:
        snprintf(number, sizeof number, "%lld", (long long)v.i);
        return str_is(wanted, number);
    case MP_UINT:
        snprintf(number, sizeof number, "%llu", (unsigned long long)v.u);
        return str_is(wanted, number);
    default:
        return str_is(wanted, row->missing);
    }
}

static struct mp field_value(const struct selectable_field *row, const struct object *o)
{
    struct mp v = doc_path(o->body, row->path);
    return row->fallback && !mp_str(v).n ? doc_path(o->body, row->fallback) : v;
}

/* The status of a custom resource with a status subresource is stored separately from the body, so both are
 * searched. */
static struct mp field_custom_value(const struct field_selector *s, const char *path,
                                    const struct object *o)
{
    struct mp v = doc_path(o->body, path);
    bool apart = v.type == MP_END && strncmp(path, "status.", 7) == 0;
    if (apart) v = status_path(o->status, path + 7);
    if (v.type != MP_END || !s->find_default) return v;
    struct mp status = doc_root(status_doc(o->status));
    return apart && status.count ? s->find_default(s->schema, true, status, path + 7)
                                 : s->find_default(s->schema, false, doc_root(o->body), path);
}

void field_selector_use_defaults(struct field_selector *s, field_default_fn *find,
                                 const void *schema)
{
    s->find_default = find;
    s->schema = schema;
}

static bool field_term_matches(const struct field_selector *s, const struct field_term *t,
                               const struct object *o)
{
    const struct selectable_field *row = &t->row;
    switch (row->from) {
    case FROM_NAME:
        return str_eq(object_name(o), t->value);
    case FROM_NAMESPACE:
        return str_eq(istr_str(o->id->ns), t->value);
    case FROM_NODE:
        return str_eq(istr_str(o->node), t->value);
    case FROM_PHASE: {
        struct str phase = pod_phase(o);
        return str_eq(phase.p ? phase : str_of(row->missing), t->value);
    }
    case FROM_BODY:
        return field_equals(field_value(row, o), row, t->value);
    case FROM_STATUS:
        return field_equals(status_path(o->status, row->path), row, t->value);
    case FROM_VOLUME:
        return str_eq(local_path_node(doc_root(o->body)), t->value);
    case FROM_CUSTOM:
        return field_equals(field_custom_value(s, row->path, o), row, t->value);
    }
    return false;
}

bool field_selector_matches(const struct field_selector *s, const struct object *o)
{
    for (size_t i = 0; s && i < s->count; i++)
        if (field_term_matches(s, &s->terms[i], o) == s->terms[i].negated) return false;
    return true;
}

bool field_selector_uses(const struct field_selector *s, const char *field)
{
    for (size_t i = 0; s && i < s->count; i++)
        if (strcmp(s->terms[i].row.field, field) == 0) return true;
    return false;
}

struct str field_selector_required_value(const struct field_selector *s, const char *field)
{
    for (size_t i = 0; s && i < s->count; i++)
        if (!s->terms[i].negated && strcmp(s->terms[i].row.field, field) == 0)
            return s->terms[i].value;
    return (struct str){0};
}
