#include "api/server/body.h"

#include "api/server/field_faults.h"
#include "api/server/legacy_setting.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "base/mem.h"
#include "base/utf8_cut.h"
#include "kube/crd/served.h"
#include "kube/protobuf/protobuf.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/record/record.h"

static void options_refuse(struct request *r, const char *param, struct str value,
                           const char *supported)
{
    buf_auto struct buf message = BUF_INIT;
    buf_puts(&message, "Unsupported value: ");
    json_write_str(value, &message);
    buf_printf(&message, ": supported values: %s", supported);
    reply_invalid_param(r, "FieldValueNotSupported", param, message.data);
}

bool write_options_parse(struct request *r, struct write_options *out)
{
    struct write_options o = {.dry_run = false};
    struct str dry_run, fields = http_param(r->x, "fieldValidation");
    for (unsigned i = 0; (dry_run = http_param_at(r->x, "dryRun", i)).p; i++) {
        if (!str_is(dry_run, "All")) {
            options_refuse(r, "dryRun", dry_run, "\"All\"");
            return false;
        }
        o.dry_run = true;
    }
    if (str_is(fields, "Ignore"))
        o.unknown_fields = FIELDS_IGNORE;
    else if (str_is(fields, "Strict"))
        o.unknown_fields = FIELDS_STRICT;
    else if (fields.n && !str_is(fields, "Warn")) {
        options_refuse(r, "fieldValidation", fields, "\"Ignore\", \"Strict\", \"Warn\"");
        return false;
    }
    *out = o;
    return true;
}

int body_parse(struct request *r, bool yaml, struct buf *out, struct error *err)
{
    struct str body = http_body(r->x);
    struct yaml_source source = {.text = body, .repeated = &r->repeated};
    buf_clear(&r->repeated);
    return yaml ? yaml_parse_source(&source, out, err)
                : json_parse_noting(body.p, body.n, out, &r->repeated, err);
}

static struct str body_media(struct request *r)
{
    struct str header = http_header(r->x, "Content-Type");
    /* Some clients send no Content-Type. */
    struct media media = {STR("application/json"), {0}};
    media_next(&header, &media);
    return media.type;
}

static int body_decode(struct request *r, struct str body, const struct type *type, struct buf *out,
                       struct error *err)
{
    struct str media = body_media(r);
    if (str_is(media, "application/json")) return body_parse(r, false, out, err);
    /* Custom resources have no protobuf field numbers. */
    bool numbered = !r->route.kind->custom || type != r->route.served->type;
    if (numbered && str_is(media, "application/vnd.kubernetes.protobuf"))
        return protobuf_decode(body, type, out, err);
    if (str_is(media, "application/yaml")) return body_parse(r, true, out, err);
    return error_set(err, E_UNSUPPORTED,
                     "the body of the request was in an unknown format - accepted media types "
                     "include: application/json, application/yaml%s",
                     numbered ? ", application/vnd.kubernetes.protobuf" : "");
}

/* Returns the name of the body's format for error messages. */
static const char *body_format(struct request *r)
{
    struct str media = body_media(r);
    return str_is(media, "application/json")   ? "json"
           : str_is(media, "application/yaml") ? "yaml"
                                               : "protobuf";
}

bool body_read(struct request *r, const struct type *type, bool may_be_empty, struct buf *out)
{
    struct error err = {0};
    struct str body = http_body(r->x);
    if (body.n == 0 && may_be_empty) return true;
    int rc = body_decode(r, body, type, out, &err);
    if (rc == 0 && mp_whole(out->data, out->len).type == MP_NIL) {
        buf_clear(out);
        record_write(out, RECORD(FIELD_NONE)); /* A null body counts as an empty object. */
    }
    if (rc == 0 && mp_whole(out->data, out->len).type == MP_MAP) {
        request_audit_body(r, mp_whole(out->data, out->len), true);
        return true;
    }
    if (rc == E_UNSUPPORTED)
        reply_error(r, 415, NULL, "%s", err.text);
    else if (rc == E_TOOBIG)
        reply_error(r, 413, NULL, "%s", err.text);
    else if (rc)
        reply_error(r, 400, NULL,
                    "the object provided is unrecognized (must be of type %s): couldn't get "
                    "version/kind; %s parse error: %s",
                    r->route.kind->kind, body_format(r), err.text);
    else
        reply_error(r, 400, NULL, "the object provided is unrecognized (must be of type %s)",
                    r->route.kind->kind);
    return false;
}

bool body_version_is(struct str given, const char *api_version)
{
    if (str_starts(given, "/") && !strchr(api_version, '/')) given.p++, given.n--;
    return str_is(given, api_version);
}

bool body_check_type(struct request *r, struct mp doc, const char *api_version, const char *name)
{
    struct str version = mp_str(mp_get(doc, "apiVersion")), kind = mp_str(mp_get(doc, "kind"));
    if (kind.n && !str_is(kind, name)) {
        reply_error(r, 400, NULL, "%.*s in version \"%.*s\" cannot be handled as a %s",
                    STR_ARGS(kind), STR_ARGS(version), name);
        return false;
    }
    if (version.n && !body_version_is(version, api_version)) {
        reply_error(r, 400, NULL,
                    "the API version in the data (%.*s) does not match the expected API version "
                    "(%s)",
                    STR_ARGS(version), api_version);
        return false;
    }
    return true;
}

bool body_check_kind(struct request *r, struct mp doc)
{
    const struct kind_version *served = r->route.served;
    struct str kind = mp_str(mp_get(doc, "kind"));
    if (served->kind->custom && !(kind.n && mp_str(mp_get(doc, "apiVersion")).n) &&
        !legacy_setting_is_enabled(r->api)) {
        reply_error(r, 400, NULL, "Object '%s' is missing: set apiVersion to %s and kind to %s",
                    kind.n ? "apiVersion" : "Kind", served->api_version, served->kind->kind);
        return false;
    }
    if (!served->kind->custom || !kind.n || str_is(kind, served->kind->kind))
        return body_check_type(r, doc, served->api_version, served->kind->kind);
    /* Kubernetes decodes a body of any kind as a custom resource, so it reports a wrong kind as a validation error. */
    buf_auto struct buf message = BUF_INIT;
    mem_auto char *given = mem_strndup(kind.p, kind.n);
    buf_puts(&message, "Invalid value: ");
    json_write_str(kind, &message);
    buf_printf(&message, ": must be %s", served->kind->kind);
    reply_invalid_field(r, served->group, given, mp_str(mp_path(doc, "metadata.name")),
                        "FieldValueInvalid", "kind", message.data);
    return false;
}

bool body_check_named(struct request *r, struct mp doc)
{
    if (mp_str(mp_path(doc, "metadata.name")).n) return true;
    reply_error(r, 400, NULL,
                "the name of the object (%.*s based on URL) was undeterminable: name must be "
                "provided",
                STR_ARGS(r->route.name));
    return false;
}

bool body_check_scope(struct request *r)
{
    if (!r->route.kind->namespaced || r->route.ns.p) return true;
    (r->route.kind->custom ? reply_no_such_path : reply_no_such_method)(r);
    return false;
}

bool body_check_path(struct request *r, struct mp doc)
{
    struct str name = mp_str(mp_path(doc, "metadata.name"));
    if (r->route.name.p && name.n && !str_eq(name, r->route.name)) {
        reply_error(r, 400, NULL,
                    "the name of the object (%.*s) does not match the name on the URL (%.*s)",
                    STR_ARGS(name), STR_ARGS(r->route.name));
        return false;
    }
    return body_check_namespace(r, doc, r->route.name.p != NULL);
}

bool body_check_namespace(struct request *r, struct mp doc, bool is_update)
{
    struct str ns = mp_str(mp_path(doc, "metadata.namespace"));
    if (!ns.n || !r->route.kind->namespaced || str_eq(ns, r->route.ns)) return true;
    if (is_update)
        reply_error(
            r, 400, NULL,
            "the namespace of the object (%.*s) does not match the namespace on the request "
            "(%.*s)",
            STR_ARGS(ns), STR_ARGS(r->route.ns));
    else
        reply_error(r, 400, NULL,
                    "the namespace of the provided object does not match the namespace sent on "
                    "the request");
    return false;
}

void body_refuse_config(struct request *r, const char *why)
{
    buf_auto struct buf message = BUF_INIT;
    buf_printf(&message, "failed to create typed patch object: %s", why);
    reply_status(r, &(struct status){.code = 500, .reason = "", .message = message.data});
}

static void body_refuse_undeclared(struct request *r, const struct causes *unknown)
{
    buf_auto struct buf why = BUF_INIT;
    bool many = unknown->count > 1;
    if (many) buf_puts(&why, "errors:");
    for (size_t i = 0; i < unknown->count; i++)
        buf_printf(&why, "%s.%s: field not declared in schema", many ? "\n  " : "",
                   unknown->items[i].field);
    body_refuse_config(r, why.data);
}

static bool body_report_faults(struct request *r, const struct write_options *o,
                               const struct causes *faults)
{
    enum strictness how = o->unknown_fields;
    if (how == FIELDS_OWNED && faults->count) {
        body_refuse_undeclared(r, faults);
        return false;
    }
    if (how == FIELDS_STRICT && faults->count) {
        buf_auto struct buf message = BUF_INIT;
        field_faults_put_all(faults, &message);
        if (o->applied && r->repeated.len)
            reply_error(r, 400, NULL,
                        "error strict decoding YAML: error converting YAML to JSON: %s",
                        message.data);
        else
            reply_error(r, 400, NULL,
                        "%s in version \"%s\" cannot be handled as a %s: strict decoding error: %s",
                        r->route.kind->kind, r->route.served->version, r->route.kind->kind,
                        message.data);
        return false;
    }
    for (size_t i = 0; i < faults->count && how == FIELDS_WARN && i < 16; i++) {
        buf_auto struct buf quoted = BUF_INIT;
        field_fault_put(&faults->items[i], 200, &quoted);
        reply_warn(r, buf_str(&quoted));
    }
    return true;
}

/* Reports a field of the wrong type. As in Kubernetes, the error blames the patch if one was sent, and the object
 * otherwise. */
static void body_refuse_structure(struct request *r, bool patched, const char *why)
{
    enum { SHOWN_MAX = 1000 };
    const struct kind_version *served = r->route.served;
    if (!patched) {
        reply_error(r, 400, NULL, "%s in version \"%s\" cannot be handled as a %s: %s",
                    served->kind->kind, served->version, served->kind->kind, why);
        return;
    }
    buf_auto struct buf message = BUF_INIT;
    struct str body = http_body(r->x);
    buf_puts(&message, "Invalid value: ");
    if (body.n > SHOWN_MAX) body.n = utf8_whole_length(body.p, SHOWN_MAX);
    json_write_str(body, &message);
    buf_printf(&message, ": %s", why);
    reply_invalid_field(r, "", "", (struct str){0}, "FieldValueInvalid", "patch", message.data);
}

bool body_check_structure(struct request *r, const struct write_options *o, struct mp doc,
                          struct buf *out)
{
    struct causes unknown = {0};
    struct error err = {0};
    int rc =
        served_prune_changes(r->route.served, doc, o->conforming, o->applied, out, &unknown, &err);
    if (o->unknown_fields != FIELDS_OWNED && (unknown.count || r->repeated.len)) {
        bool is_typed_json = !r->route.kind->custom && str_is(body_media(r), "application/json");
        field_faults_complete(&unknown, buf_str(&r->repeated),
                              is_typed_json ? doc : (struct mp){0});
    }
    bool good = rc == 0;
    if (rc)
        body_refuse_structure(r, o->patched, err.text);
    else
        good = body_report_faults(r, o, &unknown);
    causes_free(&unknown);
    return good;
}
