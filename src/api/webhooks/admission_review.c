#include "api/webhooks/admission_review.h"

#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"
#include "proto/record/record.h"

#include <sodium.h>

void admission_review_uid(char out[UID_TEXT])
{
    struct uid uid;
    randombytes_buf(&uid, sizeof uid);
    /* Mark the UID as an RFC 4122 version 4 UUID. */
    uid.bytes[6] = (uid.bytes[6] & 0x0f) | 0x40;
    uid.bytes[8] = (uid.bytes[8] & 0x3f) | 0x80;
    uid_text(&uid, out);
}

const char *admission_review_version(struct mp versions)
{
    mp_each(it, versions) {
        if (mp_is(it.value, "v1")) return "v1";
        if (mp_is(it.value, "v1beta1")) return "v1beta1";
    }
    return NULL;
}

/* --- the request --- */

#define FIELD_NAMES(key, group, version, last)                                                     \
    FIELD_MAP(key, FIELD_TEXT("group", group), FIELD_TEXT("version", version), last)

static void put_kind(const struct subject *s, const struct kind_version *v, struct buf *out)
{
    const struct subresource_kind *k = s->own_kind;
    record_write(out, FIELD_NAMES(NULL, k ? k->group : v->group, k ? "v1" : v->version,
                                  FIELD_TEXT("kind", k ? k->kind : s->kind->kind)));
}

static bool deletes_collection(const struct review *r)
{
    return mp_bool(doc_path(r->requester, "ofCollection"), false);
}

static void put_options(const struct review *r, struct buf *out)
{
    const char *kind = r->operation == RULE_CREATE   ? "CreateOptions"
                       : r->operation == RULE_UPDATE ? "UpdateOptions"
                                                     : "DeleteOptions";
    if (r->operation == RULE_CONNECT) return;
    const struct mp options = doc_path(r->requester, "options");
    /* Kubernetes ties the deletion of a single namespace or CRD to the object that it has read. */
    bool names_uid = r->operation == RULE_DELETE && r->old && !deletes_collection(r) &&
                     (r->kind == kind_namespace || r->kind == kind_crd);
    buf_auto struct buf tied = BUF_INIT;
    if (names_uid)
        record_write(&tied, FIELD_EDIT(NULL, mp_get(options, "preconditions"),
                                       FIELD_UID("uid", &r->old->id->uid)));
    record_write(out, RECORD(FIELD_TEXT("kind", kind), FIELD_TEXT("apiVersion", "meta.k8s.io/v1"),
                             FIELD_IF(r->dry_run, FIELD_ARRAY("dryRun", FIELD_TEXT(NULL, "All"))),
                             FIELD_IF(names_uid, FIELD_VALUE("preconditions", &tied)),
                             FIELD_OTHERS(options)));
}

void admission_request_put(const struct subject *s, const struct kind_version *shown,
                           struct buf *out)
{
    const struct review *r = s->review;
    buf_auto struct buf kind = BUF_INIT, used_kind = BUF_INIT, options = BUF_INIT;
    put_kind(s, shown, &kind);
    put_kind(s, s->used, &used_kind);
    put_options(r, &options);
    struct record_field resource =
        FIELD_TEXT("resource", r->posts_bindings ? "bindings" : s->kind->resource);
    const char *subresource = r->posts_bindings ? NULL : r->subresource;
    /* Only the name that is shown is empty, so a policy's resourceNames still protect each object of a collection. */
    bool has_name = r->has_legacy_behavior || !deletes_collection(r);
    record_write(
        out,
        RECORD(FIELD_VALUE("kind", &kind),
               FIELD_NAMES("resource", shown->group, shown->version, resource),
               FIELD_VALUE("requestKind", &used_kind),
               FIELD_NAMES("requestResource", s->used->group, s->used->version, resource),
               OMIT_EMPTY(FIELD_TEXT("subResource", subresource)),
               OMIT_EMPTY(FIELD_TEXT("requestSubResource", subresource)),
               OMIT_EMPTY(FIELD_TEXT("name", has_name ? subject_name(s) : STR(""))),
               OMIT_EMPTY(FIELD_TEXT("namespace", r->kind == kind_namespace ? r->name : r->ns)),
               FIELD_TEXT("operation", rule_operation_name(r->operation)),
               FIELD_VALUE("userInfo", doc_path(r->requester, "user")),
               FIELD_BOOL("dryRun", r->dry_run), FIELD_VALUE("options", &options)));
}

void admission_review_put(const struct subject *s, const struct kind_version *shown,
                          const char *review_version, const char *uid, struct buf *out)
{
    buf_auto struct buf version = BUF_INIT, info = BUF_INIT, object = BUF_INIT, old = BUF_INIT;
    buf_printf(&version, "admission.k8s.io/%s", review_version);
    admission_request_put(s, shown, &info);
    subject_put(s, shown, false, &object);
    subject_put(s, shown, true, &old);
    record_write_json(
        out, RECORD(FIELD_TEXT("kind", "AdmissionReview"), FIELD_TEXT("apiVersion", &version),
                    FIELD_MAP("request", FIELD_TEXT("uid", uid), FIELD_ITEMS_OF(&info),
                              FIELD_VALUE("object", &object), FIELD_VALUE("oldObject", &old))));
}

/* --- the response --- */

void admission_answer_free(struct admission_answer *a)
{
    buf_free(&a->patch);
    buf_free(&a->text);
}

/* Only v1 responses are checked strictly. In v1beta1, Kubernetes ignores the uid, the kind, the patchType, and a patch
 * from a validating webhook. */
static bool is_strict(const char *review_version)
{
    return strcmp(review_version, "v1") == 0;
}

static int check_names(struct mp doc, const char *review_version, const char *uid,
                       struct error *err)
{
    buf_auto struct buf version = BUF_INIT;
    struct str given = mp_str(mp_path(doc, "response.uid"));
    if (!is_strict(review_version)) return 0;
    if (!str_is(given, uid))
        return error_set(err, E_INVALID, "expected response.uid=\"%s\", got \"%.*s\"", uid,
                         STR_ARGS(given));
    buf_printf(&version, "admission.k8s.io/%s", review_version);
    if (mp_is(mp_get(doc, "kind"), "AdmissionReview") &&
        str_eq(mp_str(mp_get(doc, "apiVersion")), buf_str(&version)))
        return 0;
    return error_set(err, E_INVALID,
                     "expected webhook response of %s, Kind=AdmissionReview, got another one",
                     version.data);
}

static int read_patch(struct mp response, const char *review_version, struct admission_answer *out,
                      struct error *err)
{
    struct mp patch = mp_get(response, "patch"), type = mp_get(response, "patchType");
    buf_auto struct buf json = BUF_INIT;
    bool has = mp_str(patch).n > 0, typed = mp_str(type).n > 0;
    bool strict = is_strict(review_version);
    if (!has && !(strict && typed)) return 0;
    if (strict && has != typed)
        return error_set(err, E_INVALID,
                         "response.patch and response.patchType must come together");
    if (strict && !mp_is(type, "JSONPatch"))
        return error_set(err, E_INVALID,
                         "webhook returned response.patchType of \"%.*s\", must be "
                         "\"JSONPatch\"",
                         STR_ARGS(mp_str(type)));
    /* A denial takes effect even if its patch is malformed. */
    if (!mp_bool(mp_get(response, "allowed"), false)) return 0;
    if (!base64_decode(mp_str(patch), &json))
        return error_set(err, E_INVALID, "response.patch is not valid base64");
    int rc = json_parse(json.data, json.len, &out->patch, err);
    enum mp_type parsed = mp_read_buf(&out->patch).type; /* Go writes an empty list as null. */
    if (rc || parsed == MP_ARRAY || parsed == MP_NIL) return rc;
    return error_set(err, E_INVALID, "response.patch is not a list of operations");
}

int admission_answer_read(struct str json, const char *review_version, const char *uid,
                          bool may_patch, struct admission_answer *out, struct error *err)
{
    *out = (struct admission_answer){0};
    int rc = json_parse(json.p, json.n, &out->text, err);
    struct mp doc = mp_read_buf(&out->text), response = mp_get(doc, "response");
    if (!rc && response.type != MP_MAP)
        rc = error_set(err, E_INVALID, "webhook response was absent");
    if (!rc) rc = check_names(doc, review_version, uid, err);
    if (!rc && may_patch) rc = read_patch(response, review_version, out, err);
    if (!rc && !may_patch && is_strict(review_version) && mp_str(mp_get(response, "patch")).n)
        rc = error_set(err, E_INVALID, "validating webhook may not return response.patch");
    if (rc) return rc;
    struct mp status = mp_get(response, "status");
    out->allowed = mp_bool(mp_get(response, "allowed"), false);
    out->code = (int)mp_i64(mp_get(status, "code"), 0);
    out->reason = mp_str(mp_get(status, "reason"));
    out->message = mp_str(mp_get(status, "message"));
    out->details = mp_get(status, "details");
    out->warnings = mp_get(response, "warnings");
    out->annotations = mp_get(response, "auditAnnotations");
    return 0;
}
