#include "kube/validation/validate.h"

#include "base/map.h"
#include "base/mem.h"
#include "kube/cel/rules/rules.h"
#include "kube/crd/definition.h"
#include "kube/defaults/defaults.h"
#include "kube/validation/checker.h"
#include "kube/validation/ratchet.h"
#include "kube/validation/structural_validate.h"
#include "proto/record/record.h"
#include "proto/schema/schema_plain.h"
#include "proto/schema/schema_prune.h"

#include <assert.h>

static void validate_object(struct checker *c, const struct check_scope *outer,
                            const struct type *type, struct mp v, struct mp old);

struct mp check_get(const struct check_scope *at, const char *field)
{
    const struct field *f = type_field(at->type, str_of(field));
    assert(f);
    return at->values[f - at->type->fields];
}

bool check_is_in(const struct check_scope *at, const char *type)
{
    while (at && strcmp(at->type->name, type) != 0) at = at->outer;
    return at != NULL;
}

struct str check_object_name(const struct check_scope *at)
{
    while (at->outer) at = at->outer;
    return mp_str(mp_get(check_get(at, "metadata"), "name"));
}

struct mp check_root_metadata(struct checker *c)
{
    c->has_read_metadata = true;
    return mp_get(c->root, "metadata");
}

static bool validate_applies(const struct checker *c, const struct type *type)
{
    return c->checks == CHECK_SUPPORTED ? type->unsupported_below : type->rules_below;
}

bool validate_supports_everything;

static bool validate_wants(const struct checker *c, const struct type_rule *r)
{
    if (r->newer && c->inherited) return false;
    if (r->of_nodes && validate_supports_everything) return false;
    return c->checks != (r->of_nodes ? CHECK_VALID : CHECK_SUPPORTED);
}

static void validate_field(struct checker *c, const struct check_scope *at, const struct field *f,
                           struct mp v)
{
    const char *name = f->cause_name ? f->cause_name : f->name;
    size_t mark = *name ? path_field(&c->path, str_of(name)) : c->path.len;
    unsigned i = 0;
    if (f->cause_name && f->shape != SHAPE_OBJECT)
        mp_each(it, v) validate_object(c, at, f->type, it.value, (struct mp){0});
    else if (f->shape == SHAPE_OBJECT)
        validate_object(c, at, f->type, v, mp_get(at->old, f->name));
    else
        for (struct mp_iter it = mp_items(v); mp_iter_next(&it); i++) {
            size_t inner = it.map ? path_key(&c->path, it.key) : path_index(&c->path, i);
            uint64_t place = ratchet_enter(c->ratchet, it.value);
            validate_object(c, at, f->type, it.value, (struct mp){0});
            ratchet_leave(c->ratchet, place);
            path_cut(&c->path, inner);
        }
    path_cut(&c->path, mark);
}

static void validate_object(struct checker *c, const struct check_scope *outer,
                            const struct type *type, struct mp v, struct mp old)
{
    if (!validate_applies(c, type) || v.type != MP_MAP) return;
    /* The field values are collected in one pass and shared by all rules. */
    struct mp values[SCHEMA_FIELDS_MAX];
    struct check_scope at = {outer, type, v, old, v, values};
    memset(values, 0, type->field_count * sizeof *values);
    mp_each(it, v) {
        const struct field *f = type_field(type, it.key);
        if (f) values[f - type->fields] = it.value;
    }
    for (unsigned i = 0; i < type->rule_count; i++) {
        const struct field *f = type->rules[i].field;
        if (!validate_wants(c, &type->rules[i])) continue;
        at.value = f ? values[f - type->fields] : v;
        check_rule(c, &type->rules[i], &at);
    }
    for (unsigned i = 0; i < type->field_count; i++) {
        const struct field *f = &type->fields[i];
        if (f->type && values[i].type != MP_END && f != c->known_valid &&
            validate_applies(c, f->type) && (!f->unchecked || c->checks == CHECK_SUPPORTED))
            validate_field(c, &at, f, values[i]);
    }
}

void check_as_type(struct checker *c, const struct check_scope *at, const char *sub,
                   const char *type, struct mp value)
{
    size_t mark = path_field(&c->path, str_of(sub));
    validate_object(c, at, type_by_name(type), value, (struct mp){0});
    path_cut(&c->path, mark);
}

static void validate_by_definition(struct checker *c)
{
    const struct definition_version *v = definition_of(c->kind);
    bool fits = structural_validate_write(v->structural, c->root, c->old_root,
                                          check_writes_status(c), c->causes);
    check_custom_scale(c);
    if (!v->rules || !c->warnings) return;
    if (fits)
        cel_rules_check(v->rules, c->root, c->old_root, c->causes, c->warnings);
    else
        causes_add(c->causes, "FieldValueInvalid", "<nil>",
                   "Invalid value: null: some validation rules were not checked because the object "
                   "was invalid; correct the existing errors to complete validation");
}

static void checker_free(struct checker *c)
{
    buf_free(&c->path);
    buf_free(&c->quoted);
    map_free(&c->labels);
    map_free(&c->old_texts);
}

/* Checks the metadata of any kind, and applies rules.tsv to a built-in kind. The schema of a custom resource is not
 * checked here, because structural_validate has its own handling of existing errors. */
static void validate_built_in_rules(struct checker *c)
{
    check_metadata(c);
    if (!c->kind->custom) validate_object(c, NULL, c->kind->versions[0].type, c->root, c->old_root);
}

/* Counts the errors of the stored object by validating an update that changes nothing. Only the status subresource is
 * passed on, because the rules of other subresources concern the request itself. */
static void validate_stored(const struct checker *update, struct mp stored, struct ratchet *ratchet)
{
    struct causes unused = {0};
    struct checker c = {.kind = update->kind,
                        .subresource = check_writes_status(update) ? "status" : NULL,
                        .beta = update->beta,
                        .causes = &unused,
                        .root = stored,
                        .old_root = stored,
                        .ratchet = ratchet};
    validate_built_in_rules(&c);
    checker_free(&c);
    causes_free(&unused);
}

/* Reports only the errors that the update introduces. It validates the update again instead of filtering the causes,
 * because their number is limited and existing errors could have crowded out a new one. */
static void validate_new_mistakes(struct checker *c, struct mp old)
{
    buf_auto struct buf stored = BUF_INIT;
    /* The stored object gets its defaults again, because a default may have been introduced after it was stored. */
    defaults_apply(c->kind, old, &stored);
    c->ratchet = ratchet_new(mp_read_buf(&stored), c->root);
    validate_stored(c, mp_read_buf(&stored), c->ratchet);
    ratchet_begin_update(c->ratchet);
    validate_built_in_rules(c);
    ratchet_free(c->ratchet);
    c->ratchet = NULL;
}

/* Appends the form that all spellings of a document have in common. */
static void put_normal_form(const struct kind *kind, struct mp doc, struct buf *out)
{
    const struct type *type = kind->versions[0].type;
    buf_auto struct buf defaulted = BUF_INIT, plain = BUF_INIT;
    defaults_apply(kind, doc, &defaulted);
    schema_plain(type, mp_read_buf(&defaulted), PLAIN_CURRENT, &plain);
    if (!schema_prune(type, mp_read_buf(&plain), out, NULL, NULL)) return;
    buf_clear(out);
    mp_put(out, doc);
}

/* Returns whether a change from `before` to `next` has no errors apart from those of `stored`. */
static bool adds_no_error(const struct checker *update, struct mp next, struct mp before,
                          struct mp stored)
{
    struct causes causes = {0};
    struct checker c = {.kind = update->kind,
                        .subresource = update->subresource,
                        .beta = update->beta,
                        .is_legacy = update->is_legacy,
                        .causes = &causes,
                        .root = next,
                        .old_root = before};
    validate_new_mistakes(&c, stored);
    bool is_valid = !causes.count;
    checker_free(&c);
    causes_free(&causes);
    return is_valid;
}

/* An immutable field may look changed although it means the same: a Go client adds zero values such as `metadata: {}`
 * to what it has read, and the stored object may be older than a default. So the values are checked as they were sent,
 * and the changes in the normal form. That is slow, and is done only before an update is rejected. */
static bool is_only_respelled(const struct checker *c)
{
    buf_auto struct buf next = BUF_INIT, stored = BUF_INIT;
    if (c->kind->custom || !adds_no_error(c, c->root, c->root, c->old_root)) return false;
    put_normal_form(c->kind, c->root, &next);
    put_normal_form(c->kind, c->old_root, &stored);
    return adds_no_error(c, mp_read_buf(&next), mp_read_buf(&stored), mp_read_buf(&stored));
}

static void validate_all(struct checker *c)
{
    size_t earlier = c->causes->count;
    validate_built_in_rules(c);
    if (c->causes->count > earlier && check_is_update(c)) {
        causes_cut(c->causes, earlier);
        validate_new_mistakes(c, c->old_root);
        if (c->causes->count > earlier && is_only_respelled(c)) causes_cut(c->causes, earlier);
        /* An empty list of causes must not own memory. */
        if (!c->causes->count) causes_free(c->causes);
    }
    if (c->kind->custom) validate_by_definition(c);
    checker_free(c);
}

static void validate_built_in(const struct kind *kind, struct mp doc, struct mp old,
                              const char *subresource, bool is_legacy, struct causes *causes)
{
    struct checker c = {.kind = kind,
                        .is_legacy = is_legacy,
                        .subresource = subresource,
                        .beta = str_ends(mp_str(mp_get(doc, "apiVersion")), "/v1beta1"),
                        .causes = causes,
                        .root = doc,
                        .old_root = old};
    validate_all(&c);
}

void validate_document(const struct kind *kind, struct mp doc, struct mp old,
                       const char *subresource, struct causes *causes)
{
    validate_built_in(kind, doc, old, subresource, false, causes);
}

void validate_pod_status(struct mp spec, struct str node, struct mp status, struct mp old,
                         struct causes *causes)
{
    const struct type *pod = kind_pod->versions[0].type;
    const struct field *field = type_field(pod, STR("status"));
    struct checker c = {
        .kind = kind_pod, .subresource = "status", .is_report = true, .causes = causes};
    struct mp values[SCHEMA_FIELDS_MAX];
    buf_auto struct buf bound = BUF_INIT;
    /* Only a nomination depends on the pod's node. */
    if (mp_get(status, "nominatedNodeName").type != MP_END) {
        record_write(&bound, FIELD_EDIT(NULL, spec, FIELD_TEXT("nodeName", node)));
        spec = mp_read_buf(&bound);
    }
    memset(values, 0, pod->field_count * sizeof *values);
    values[type_field(pod, STR("spec")) - pod->fields] = spec;
    path_field(&c.path, STR("status"));
    validate_object(&c, &(struct check_scope){.type = pod, .values = values}, field->type, status,
                    old);
    checker_free(&c);
}

void validate_legacy(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes)
{
    validate_built_in(kind, doc, old, subresource, true, causes);
}

void validate_custom(const struct kind *kind, struct mp doc, struct mp old, const char *subresource,
                     struct causes *causes, struct causes *warnings)
{
    struct checker c = {.kind = kind,
                        .subresource = subresource,
                        .causes = causes,
                        .warnings = warnings,
                        .root = doc,
                        .old_root = old};
    validate_all(&c);
}

bool validate_new_pod(struct mp doc, bool is_spec_valid, struct causes *causes)
{
    struct checker c = {.kind = kind_pod, .causes = causes, .root = doc, .checks = CHECK_BOTH};
    if (is_spec_valid) c.known_valid = type_field(kind_pod->versions[0].type, STR("spec"));
    validate_all(&c);
    return !c.has_read_metadata;
}

void validate_inherited(const struct kind *kind, struct mp doc, struct causes *causes)
{
    struct checker c = {.kind = kind, .causes = causes, .root = doc, .inherited = true};
    validate_all(&c);
}

void validate_support(const struct kind *kind, struct mp doc, struct causes *causes)
{
    struct checker c = {.kind = kind, .causes = causes, .root = doc, .checks = CHECK_SUPPORTED};
    if (!kind->custom) validate_object(&c, NULL, kind->versions[0].type, doc, (struct mp){0});
    checker_free(&c);
}
