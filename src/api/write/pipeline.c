#include "api/write/pipeline.h"

#include "api/encoding/versions.h"
#include "api/write/prepare.h"
#include "kube/crd/definition.h"
#include "kube/defaults/adjust.h"
#include "kube/defaults/data_source.h"
#include "kube/defaults/defaults.h"
#include "kube/structural/structural.h"
#include "kube/validation/advisory.h"
#include "kube/validation/validate.h"
#include "proto/object/edit.h"

/* Reads a document that an earlier step wrote. */
static struct mp pipeline_read(const struct buf *b)
{
    return mp_whole(b->data, b->len);
}

void pipeline_default(const struct pipeline *p, struct mp doc, struct mp old, struct buf *out)
{
    if (p->is_legacy)
        defaults_apply_legacy(p->kind, doc, old, out);
    else
        defaults_apply(p->kind, doc, out);
}

void pipeline_validate(const struct pipeline *p, struct mp doc, struct mp old,
                       struct causes *errors, struct causes *warnings)
{
    if (p->kind == kind_pod && old.type == MP_END)
        validate_new_pod(doc, false, errors);
    else if (p->kind->custom && !p->skips_crd_rules)
        validate_custom(p->kind, doc, old, p->subresource, errors, warnings);
    else if (p->is_legacy)
        validate_legacy(p->kind, doc, old, p->subresource, errors);
    else
        validate_document(p->kind, doc, old, p->subresource, errors);
    version_rename_fields(p->served, errors);
}

/* A client can be configured to fail on warnings, so legacy behavior omits these. */
static void pipeline_advise(const struct pipeline *p, struct mp doc, struct mp old,
                            const struct causes *errors, struct causes *warnings)
{
    if (!p->is_legacy && !errors->count && warnings)
        advisory_find(p->kind, doc, old, str_is(str_of(p->subresource), "status"), warnings);
}

static void pipeline_default_new(const struct pipeline *p, struct mp doc, struct str known_spec,
                                 struct buf *out)
{
    buf_auto struct buf rest = BUF_INIT;
    pipeline_default(p, doc, (struct mp){0}, known_spec.n ? &rest : out);
    if (!known_spec.n) return;
    buf_reserve(out, rest.len + known_spec.n + sizeof "spec");
    edit_put(out, pipeline_read(&rest), "spec", known_spec);
}

void pipeline_create(const struct pipeline *p, const struct pipeline_creation *c,
                     struct pipeline_created *out, struct causes *errors)
{
    buf_auto struct buf named = BUF_INIT, initial = BUF_INIT;
    const struct mp none = {0};
    prepare_metadata(p->kind, c->doc, c->name, c->ns, &named);
    /* The client does not own the requester that prepare_new fills in. */
    if (prepare_is_signing_request(p->kind))
        pipeline_default(p, pipeline_read(&named), none, &out->requested);
    prepare_new(p->kind, pipeline_read(&named), c->user, c->now_s, &initial);
    pipeline_default_new(p, pipeline_read(&initial), c->known_spec, &out->defaulted);
    /* The result depends on the namespace, so such a spec must not be reused in another one. */
    bool is_localized = data_source_drop_namespaces(p->kind, &out->defaulted, none, &out->warnings);
    bool is_adjusted = adjust_write(p->kind, pipeline_read(&out->defaulted), none, &out->adjusted);
    out->doc = pipeline_read(is_adjusted ? &out->adjusted : &out->defaulted);
    out->sent = pipeline_read(out->requested.len ? &out->requested : &out->defaulted);
    if (p->kind == kind_pod)
        out->is_spec_reusable =
            validate_new_pod(out->doc, c->known_spec.n > 0, errors) && !is_localized;
    else
        pipeline_validate(p, out->doc, none, errors, &out->warnings);
    pipeline_advise(p, out->doc, none, errors, &out->warnings);
}

void pipeline_created_free(struct pipeline_created *c)
{
    causes_free(&c->warnings);
    buf_free(&c->defaulted);
    buf_free(&c->adjusted);
    buf_free(&c->requested);
}

void pipeline_begin_update(const struct pipeline *p, struct mp doc, struct mp old, struct str ns,
                           struct str name, struct buf *out)
{
    buf_auto struct buf named = BUF_INIT;
    prepare_metadata(p->kind, doc, name, ns, &named);
    if (!p->conforming.n) {
        pipeline_default(p, pipeline_read(&named), old, out);
        return;
    }
    structural_defaulted(definition_of(p->kind)->structural, pipeline_read(&named), p->conforming,
                         out);
    if (out->len) return;
    buf_free(out);
    *out = named;
    named = BUF_INIT;
}

void pipeline_finish_update(const struct pipeline *p, struct buf *doc, struct mp old,
                            struct causes *errors, struct causes *warnings)
{
    buf_auto struct buf adjusted = BUF_INIT;
    data_source_drop_namespaces(p->kind, doc, old, warnings);
    if ((p->is_legacy ? adjust_write_legacy : adjust_write)(p->kind, pipeline_read(doc), old,
                                                            &adjusted)) {
        struct buf given = *doc;
        *doc = adjusted;
        adjusted = given;
    }
    pipeline_validate(p, pipeline_read(doc), old, errors, warnings);
    pipeline_advise(p, pipeline_read(doc), old, errors, warnings);
}
