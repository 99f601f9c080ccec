#include "api/write/policy_types.h"

#include "api/routing/definitions.h"
#include "api/server/api_internal.h"
#include "kube/admission/policy/types/type_check.h"
#include "proto/object/object_fields.h"

static const struct kind_version *find_custom(void *context, struct str group, struct str version,
                                              struct str name, bool by_kind)
{
    const struct definitions *all = context;
    const struct definition_version *v =
        by_kind ? NULL : definitions_find(all, group, version, name);
    for (size_t i = 0; by_kind && !v && i < definitions_count(all); i++) {
        const struct definition *d = definitions_at(all, i);
        if (!str_is(group, d->identity->group)) continue;
        v = definition_version(d, version);
        if (v && (!v->is_served || !str_is(name, v->kind.kind))) v = NULL;
    }
    return v ? &v->served : NULL;
}

/* Returns whether the write starts a new generation, which it does if the object is new or its spec differs. */
static bool is_new_spec(const struct object *old, const struct doc *body)
{
    return !old || !mp_same(doc_path(old->body, "spec"), doc_path(body, "spec"));
}

void policy_types_check(struct request *r, struct command *c, const struct object *old)
{
    static const char key[] = "validatingadmissionpolicies.admissionregistration.k8s.io";
    const struct type_check_kinds custom = {r->api->definitions, find_custom};
    buf_auto struct buf checked = BUF_INIT;
    if (!c->body || strcmp(r->route.kind->key, key) != 0 || (old && old->deleted_s)) return;
    bool changed = is_new_spec(old, c->body);
    if (!changed && status_path(old->status, "observedGeneration").type != MP_END) return;
    type_check(doc_path(c->body, "spec"), &custom, &checked);
    doc_unref(c->status);
    c->status = RECORD_DOC(
        FIELD_INT("observedGeneration", old ? (int64_t)object_generation(old) + changed : 1),
        FIELD_VALUE("typeChecking", &checked));
}
