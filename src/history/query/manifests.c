#include "history/query/manifests.h"

#include "api/encoding/seal.h"
#include "api/encoding/versions.h"
#include "kube/crd/conversion.h"
#include "kube/crd/served.h"
#include "proto/log/erased_entry.h"
#include "proto/record/record.h"

/* Chooses the CRD version to output. Without a conversion webhook, the versions differ only in name. */
static const struct definition_version *version_for(const struct definition *d,
                                                    const struct object *o)
{
    if (d->webhook.type != MP_END) return conversion_version_of(d, o);
    for (unsigned i = 0; !d->storage->is_served && i < d->version_count; i++)
        if (d->versions[i].is_served) return &d->versions[i];
    return d->storage;
}

int past_form_open(struct past_form *f, struct past_question *q, struct object_states *states,
                   const struct object *o)
{
    const struct kind *kind = o->id->kind;
    struct object *crd = NULL;
    struct str name = str_of(kind->key), no_ns = {0};
    *f = (struct past_form){.version = kind->custom ? NULL : &kind->versions[0],
                            .seal_key = q->reader->seal_key};
    if (!kind->custom) return 0;
    uint64_t now = states->log->last_revision, base = states->log->base_revision;
    int rc = object_states_at(states, kind_crd, no_ns, name, now, &crd, &q->err);
    if (!rc && !crd)
        rc = object_states_at(states, kind_crd, no_ns, name,
                              o->revision > base ? o->revision : base, &crd, &q->err);
    if (crd && !definition_share(crd, &f->definition, NULL)) {
        const struct definition_version *v = version_for(f->definition, o);
        f->version = v ? &v->served : NULL;
    }
    object_unref(crd);
    return rc;
}

void past_form_close(struct past_form *f)
{
    definition_unref(f->definition);
    *f = (struct past_form){0};
}

bool past_form_fits(const struct past_form *f, const struct object *o)
{
    if (!f->version) return false;
    return !f->definition || f->definition->webhook.type == MP_END ||
           !conversion_is_needed(definition_of(f->version->kind), o);
}

static void put_built_in(const struct object *o, const struct kind_version *version,
                         struct buf *out)
{
    buf_auto struct buf stored = BUF_INIT, converted = BUF_INIT;
    object_put_doc(o, version, &stored);
    mp_put(out, version_from_stored(version, mp_read_buf(&stored), &converted));
}

int past_form_put(const struct past_form *f, struct object *o, struct buf *out, struct error *err)
{
    struct object *open = seal_decrypt(f->seal_key, o, err);
    if (!open) return E_CORRUPT;
    if (f->version && !f->version->kind->custom)
        put_built_in(open, f->version, out);
    else if (past_form_fits(f, o))
        served_put_doc(open, f->version, out);
    else
        object_put_doc(open, f->version, out);
    object_unref(open);
    return 0;
}

int past_form_put_manifest(const struct past_form *f, const struct object *o, struct buf *out,
                           struct error *err)
{
    buf_auto struct buf whole = BUF_INIT;
    struct object *bare = object_new(ident_ref(o->id), doc_ref(o->body), NULL);
    bare->node = o->node;
    int rc = past_form_put(f, bare, &whole, err);
    object_unref(bare);
    if (rc) return rc;
    struct mp root = mp_read_buf(&whole);
    record_write(
        out,
        FIELD_EDIT(NULL, root,
                   FIELD_EDIT("metadata", mp_get(root, "metadata"), FIELD_REMOVED("uid"),
                              FIELD_REMOVED("resourceVersion"), FIELD_REMOVED("generation"),
                              FIELD_REMOVED("creationTimestamp"), FIELD_REMOVED("managedFields"))));
    return 0;
}

bool past_version_is_erased(const struct object *o)
{
    return o &&
           (body_has_expired(o->body) ||
            mp_get(doc_path(o->body, "metadata.annotations"), ERASED_ANNOTATION).type != MP_END);
}

int past_moment_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out)
{
    const struct past_params asked = q->params;
    q->params.since = NULL;
    q->params.until = (char *)moment;
    int rc = past_filter_read(q, log, out);
    q->params = asked;
    q->not_kept = false;
    return !rc && out->until < log->base_revision ? kept_past_set_error(log->store, &q->err) : rc;
}

int past_object_filter(struct past_question *q, struct past_log *log, const char *moment,
                       struct past_filter *out)
{
    if (!str_of(q->params.resource).n || !str_of(q->params.name).n)
        return error_set(&q->err, E_INVALID,
                         "name an object with the parameters resource, name and namespace");
    int rc = past_moment_filter(q, log, moment, out);
    if (rc) return rc;
    if (!out->kind->namespaced) out->ns = (struct str){0};
    if (!out->ns.n && out->kind->namespaced && !out->kind->custom)
        return error_set(&q->err, E_INVALID, "name the object's namespace");
    if (!q->reader->may(q->reader, PAST_RIGHT_LIST, out->kind, out->ns, out->name))
        return error_set(&q->err, E_DENIED, "you may not list %s", out->kind->key);
    out->terms[0] = term_of_object(out->kind, out->ns, out->name);
    out->term_count = 1;
    return 0;
}
