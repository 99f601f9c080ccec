#include "kube/crd/conversion.h"

#include "base/mem.h"
#include "kube/crd/served.h"
#include "kube/structural/structural.h"
#include "proto/codec/json.h"
#include "proto/object/edit.h"
#include "proto/scalar/names.h"

/* --- the version of an object --- */

static const struct definition_version *version_named(const struct definition *d,
                                                      struct str api_version)
{
    for (unsigned i = 0; i < d->version_count; i++)
        if (str_is(api_version, d->versions[i].served.api_version)) return &d->versions[i];
    return NULL;
}

/* Returns the version that the body's last writer used, or NULL if managedFields name no version of the CRD. */
static const struct definition_version *version_last_written(const struct definition *d,
                                                             const struct doc *body)
{
    const struct definition_version *last = NULL;
    struct str latest = {0};
    mp_each(it, doc_path(body, "metadata.managedFields")) {
        struct str at = mp_str(mp_get(it.value, "time"));
        if (mp_str(mp_get(it.value, "subresource")).n || str_cmp(at, latest) < 0) continue;
        const struct definition_version *used =
            version_named(d, mp_str(mp_get(it.value, "apiVersion")));
        if (!used) continue;
        last = used;
        latest = at;
    }
    return last;
}

struct str conversion_source(const struct definition *d, const struct object *o)
{
    struct str named = mp_str(doc_path(o->body, "apiVersion"));
    if (named.n) return named;
    const struct definition_version *last = version_last_written(d, o->body);
    return str_of((last ? last : d->first_stored)->served.api_version);
}

struct doc *conversion_note_storage(struct doc *body, const struct definition *d)
{
    if (d->version_count == 1) return body;
    const struct definition_version *last = version_last_written(d, body);
    bool is_assumed_well =
        last ? last->is_served || last == d->storage : d->first_stored == d->storage;
    return is_assumed_well ? body : conversion_set_api_version(body, d->storage);
}

const struct definition_version *conversion_version_of(const struct definition *d,
                                                       const struct object *o)
{
    return version_named(d, conversion_source(d, o));
}

struct doc *conversion_set_api_version(struct doc *body, const struct definition_version *v)
{
    buf_auto struct buf name = BUF_INIT;
    mp_put_z(&name, v->served.api_version);
    struct doc *named = edit_doc(body, "apiVersion", buf_str(&name));
    doc_unref(body);
    return named;
}

struct object *object_with_documents(const struct object *o, struct doc *body, struct doc *status)
{
    struct object *next = object_next(o);
    doc_unref(next->body);
    next->body = body;
    status_replace(&next->status, status);
    next->revision = o->revision;
    return next;
}

/* --- the request --- */

/* An object that is still being created has no UID and no creation time yet. */
static bool is_new(const struct object *o)
{
    return uid_equal(&o->id->uid, &(struct uid){{0}});
}

static void put_object(const struct definition_version *to, const struct object *o,
                       struct buf *json)
{
    static const struct edit unborn[] = {{"uid", {0}}, {"creationTimestamp", {0}}};
    const struct definition_version *from = conversion_version_of(to->definition, o);
    buf_auto struct buf whole = BUF_INIT, name = BUF_INIT, metadata = BUF_INIT, sent = BUF_INIT;
    if (from)
        served_put_doc(o, &from->served, &whole);
    else
        object_put_doc(o, &to->served, &whole);
    mp_put_str(&name, conversion_source(to->definition, o));
    edit_map(mp_get(mp_read_buf(&whole), "metadata"), unborn, is_new(o) ? 2 : 0, &metadata);
    const struct edit edits[] = {{"apiVersion", buf_str(&name)}, {"metadata", buf_str(&metadata)}};
    edit_map(mp_read_buf(&whole), edits, 2, &sent);
    json_write(mp_read_buf(&sent), json);
}

void conversion_review_put(const struct conversion_review *c, struct buf *json)
{
    buf_printf(json,
               "{\"kind\":\"ConversionReview\",\"apiVersion\":\"apiextensions.k8s.io/%s\","
               "\"request\":{\"uid\":\"%s\",\"desiredAPIVersion\":\"%s\",\"objects\":[",
               c->version, c->uid, c->to->served.api_version);
    for (size_t i = 0; i < c->count; i++) {
        if (i) buf_putc(json, ',');
        put_object(c->to, c->objects[i], json);
    }
    buf_puts(json, "]}}");
}

/* --- the response --- */

static int check_field(struct mp doc, const char *path, const char *wanted, struct error *err)
{
    struct str given = mp_str(mp_path(doc, path));
    if (str_is(given, wanted)) return 0;
    return error_set(err, E_INVALID, "must have %s \"%s\", not \"%.*s\"", path, wanted,
                     STR_ARGS(given));
}

static int check_identity(const struct definition_version *to, const struct object *o,
                          struct mp doc, struct error *err)
{
    char uid[UID_TEXT] = "";
    if (!is_new(o)) uid_text(&o->id->uid, uid);
    const struct {
        const char *name, *path, *wanted;
    } fixed[] = {
        {.name = "kind", .path = "kind", .wanted = to->kind.kind},
        {.name = "name", .path = "metadata.name", .wanted = o->id->name},
        {.name = "namespace", .path = "metadata.namespace", .wanted = o->id->ns ? o->id->ns : ""},
        {.name = "UID", .path = "metadata.uid", .wanted = uid},
    };
    int rc = check_field(doc, "apiVersion", to->served.api_version, err);
    for (size_t i = 0; !rc && i < COUNT_OF(fixed); i++) {
        struct str given = mp_str(mp_path(doc, fixed[i].path));
        if (!str_is(given, fixed[i].wanted))
            rc = error_set(err, E_INVALID, "must have the same %s: %s != %.*s", fixed[i].name,
                           fixed[i].wanted, STR_ARGS(given));
    }
    return rc;
}

static int check_texts(struct mp doc, const char *path, bool labels, struct error *err)
{
    struct mp map = mp_path(doc, path);
    bool good = map.type <= MP_NIL || map.type == MP_MAP;
    for (struct mp_iter it = mp_items(map); good && mp_iter_next(&it);)
        good = it.value.type == MP_STR &&
               (!labels || (!name_check_qualified(it.key) && !name_check_label_value(it.value.s)));
    return good ? 0 : error_set(err, E_INVALID, "%s are invalid", path);
}

static int read_object(const struct definition_version *to, const struct object *o, struct mp doc,
                       struct object **out, struct error *err)
{
    buf_auto struct buf metadata = BUF_INIT, whole = BUF_INIT, pruned = BUF_INIT;
    struct object_parts parts;
    int rc = check_identity(to, o, doc, err);
    if (!rc) rc = check_texts(doc, "metadata.labels", true, err);
    if (!rc) rc = check_texts(doc, "metadata.annotations", false, err);
    if (rc) return rc;
    const struct edit taken[] = {{"labels", mp_path(doc, "metadata.labels").raw},
                                 {"annotations", mp_path(doc, "metadata.annotations").raw}};
    edit_map(doc_path(o->body, "metadata"), taken, 2, &metadata);
    edit_put(&whole, doc, "metadata", buf_str(&metadata));
    structural_prune(to->structural, mp_read_buf(&whole), PRUNE_OBJECT, NULL, &pruned);
    if (!mp_valid(pruned.data, pruned.len)) return error_set(err, E_INVALID, "it is too deep");
    rc = object_split(&to->kind, mp_read_buf(&pruned), &parts, err);
    if (rc) return rc;
    *out = object_with_documents(o, conversion_set_api_version(parts.body, to), parts.status);
    return 0;
}

static int check_response(const struct conversion_review *c, struct mp review, struct error *err)
{
    struct mp response = mp_get(review, "response"), list = mp_get(response, "convertedObjects");
    struct str message = mp_str(mp_path(response, "result.message"));
    bool strict = strcmp(c->version, "v1") == 0;
    if (response.type != MP_MAP) return error_set(err, E_INVALID, "failed: no response provided");
    if (strict && (check_field(review, "apiVersion", "apiextensions.k8s.io/v1", err) ||
                   check_field(review, "kind", "ConversionReview", err) ||
                   check_field(review, "response.uid", c->uid, err)))
        return error_wrap(err, E_INVALID, "failed: the answer");
    if (!mp_is(mp_path(response, "result.status"), "Success")) {
        if (!message.n) message = STR("response.result.status was not 'Success'");
        return error_set(err, E_INVALID, "failed: %.*s", STR_ARGS(message));
    }
    uint32_t count = list.type == MP_ARRAY ? list.count : 0;
    if (count == c->count) return 0;
    return error_set(err, E_INVALID, "returned %u objects, expected %zu", count, c->count);
}

int conversion_review_read(const struct conversion_review *c, struct str json, struct object **out,
                           struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    size_t n = 0;
    if (json_parse(json.p, json.n, &text, err)) return error_wrap(err, E_INVALID, "failed");
    int rc = check_response(c, mp_read_buf(&text), err);
    if (rc) return rc;
    for (struct mp_iter it = mp_items(mp_path(mp_read_buf(&text), "response.convertedObjects"));
         mp_iter_next(&it); n++) {
        rc = read_object(c->to, c->objects[n], it.value, &out[n], err);
        if (!rc) continue;
        rc = error_wrap(err, rc, "returned invalid converted object at index %zu", n);
        while (n) object_unref(out[--n]);
        break;
    }
    return rc;
}
