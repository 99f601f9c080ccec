#include "recorder/audit/audit_record.h"

#include "base/mem.h"
#include "base/utf8_cut.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "proto/scalar/timefmt.h"

#include <sodium.h>

/* GKE gives one time for a request, so the request may have run this long before or after it. */
enum { GKE_DURATION_MS = 1000 };
enum { CALLER_TEXT_MAX = 200, CALLER_GROUPS_MAX = 1024, USER_NAME_MAX = 1024 };

static struct str text_at(struct mp v, const char *path)
{
    return mp_str(mp_path(v, path));
}

static uint64_t version_at(struct mp v, const char *path)
{
    uint64_t version;
    return str_to_u64(text_at(v, path), &version) ? version : 0;
}

/* Some log pipelines turn numbers into strings. */
static int64_t code_at(struct mp v, const char *path)
{
    int64_t code;
    return str_to_i64(text_at(v, path), &code) ? code : mp_i64(mp_path(v, path), 0);
}

static int64_t time_at(struct mp v, const char *path)
{
    int64_t us;
    return time_parse(text_at(v, path), &us) ? us / 1000 : 0;
}

/* A client may choose any text as the ID. */
static void read_audit_id(struct str text, struct request_id *out)
{
    struct uid uid;
    if (uid_parse(text, &uid))
        memcpy(out->bytes, uid.bytes, sizeof out->bytes);
    else
        crypto_generichash(out->bytes, sizeof out->bytes, (const void *)text.p, text.n, NULL, 0);
}

bool audit_record_param(const struct audit_record *r, const char *name, struct buf *out)
{
    struct str rest = r->uri, value, key;
    str_split(&rest, '?', &key);
    while (str_split(&rest, '&', &value)) {
        if (!str_split(&value, '=', &key) || !str_is(key, name) || !value.p) continue;
        for (size_t i = 0; i < value.n; i++) {
            unsigned char c = value.p[i] == '+' ? ' ' : (unsigned char)value.p[i];
            if (c == '%' && i + 2 < value.n &&
                !sodium_hex2bin(&c, 1, value.p + i + 1, 2, NULL, NULL, NULL))
                i += 2;
            buf_putc(out, (char)c);
        }
        return value.n > 0;
    }
    return false;
}

struct str audit_record_kind_key(const struct audit_record *r, struct buf *out)
{
    buf_printf(out, "%.*s", STR_ARGS(r->resource));
    if (r->group.n && !str_is(r->group, "events.k8s.io"))
        buf_printf(out, ".%.*s", STR_ARGS(r->group));
    return buf_str(out);
}

bool audit_record_may_select(const struct audit_record *r)
{
    buf_auto struct buf selector = BUF_INIT;
    if (!r->uri.n)
        return !str_is(r->user, "system:serviceaccount:kube-system:namespace-controller");
    return audit_record_param(r, "labelSelector", &selector) ||
           audit_record_param(r, "fieldSelector", &selector);
}

static void read_bodies(struct audit_record *r, struct mp request, struct mp response,
                        bool is_dry_run)
{
    struct mp metadata = mp_get(response, "metadata");
    bool is_update = str_is(r->verb, "update");
    r->request = request;
    r->response = response;
    if (str_is(r->verb, "deletecollection"))
        r->items = mp_get(response, "items");
    else
        r->result = version_at(metadata, "resourceVersion");
    r->is_terminating = text_at(metadata, "deletionTimestamp").n;
    if (!r->name.n) r->name = text_at(metadata, "name");
    if (!is_update) r->precondition = 0;
    if (is_update && !r->precondition)
        r->precondition = version_at(request, "metadata.resourceVersion");
    if (str_is(r->resource, "namespaces") && !r->group.n) r->ns = (struct str){0};
    if (str_is(r->subresource, "eviction"))
        is_dry_run |= mp_at(mp_path(request, "deleteOptions.dryRun"), 0).type == MP_STR;
    else if (str_starts(r->verb, "delete"))
        is_dry_run |= mp_at(mp_get(request, "dryRun"), 0).type == MP_STR;
    else if (text_at(metadata, "uid").n && !r->subresource.n)
        is_dry_run |= !text_at(metadata, "resourceVersion").n;
    if (is_dry_run && r->outcome != OUTCOME_DENIED) r->outcome = OUTCOME_NO_EFFECT;
}

static void read_kubernetes(struct mp v, struct audit_record *r)
{
    struct mp object = mp_get(v, "objectRef"), user = mp_get(v, "user"),
              acting = mp_get(v, "impersonatedUser");
    struct mp ids = mp_get(mp_get(user, "extra"), "authentication.kubernetes.io/credential-id");
    int64_t code = code_at(v, "responseStatus.code");
    *r = (struct audit_record){.verb = text_at(v, "verb"),
                               .group = text_at(object, "apiGroup"),
                               .resource = text_at(object, "resource"),
                               .subresource = text_at(object, "subresource"),
                               .ns = text_at(object, "namespace"),
                               .name = text_at(object, "name"),
                               .user = text_at(acting, "username"),
                               .own_user = text_at(user, "username"),
                               .groups = mp_get(user, "groups"),
                               .acting_groups = mp_get(acting, "groups"),
                               .credential = mp_str(mp_at(ids, 0)),
                               .session = mp_str(mp_at(mp_path(user, "extra.sessionName"), 0)),
                               .agent = text_at(v, "userAgent"),
                               .uri = text_at(v, "requestURI"),
                               .code = code > 0 && code < 600 ? (int)code : 0,
                               .start_ms = time_at(v, "requestReceivedTimestamp"),
                               .end_ms = time_at(v, "stageTimestamp"),
                               .precondition = version_at(object, "resourceVersion")};
    r->time_ms = r->start_ms;
    /* A client can forge all addresses except the last. */
    mp_each(it, mp_get(v, "sourceIPs")) r->address = mp_str(it.value);
    read_audit_id(text_at(v, "auditID"), &r->id);
    if (r->code && r->code < 300) r->outcome = OUTCOME_SUCCEEDED;
    if (r->code >= 500) r->outcome = OUTCOME_UNCERTAIN;
    if (r->code == 403 &&
        !mp_is(mp_get(mp_get(v, "annotations"), "authorization.k8s.io/decision"), "allow"))
        r->outcome = OUTCOME_DENIED;
    buf_auto struct buf dry_run = BUF_INIT;
    read_bodies(r, mp_get(v, "requestObject"), mp_get(v, "responseObject"),
                audit_record_param(r, "dryRun", &dry_run));
}

int audit_record_from_columns(struct mp row, struct buf *out)
{
    static const struct {
        const char *name, *member;
        bool is_json; /* Queries return the value as text, and exports as it is. */
    } columns[] = {
        {.name = "AuditId", .member = "auditID"},
        {.name = "Verb", .member = "verb"},
        {.name = "RequestUri", .member = "requestURI"},
        {.name = "UserAgent", .member = "userAgent"},
        {.name = "RequestReceivedTime", .member = "requestReceivedTimestamp"},
        {.name = "StageReceivedTime", .member = "stageTimestamp"},
        {.name = "User", .member = "user", .is_json = true},
        {.name = "SourceIps", .member = "sourceIPs", .is_json = true},
        {.name = "ObjectRef", .member = "objectRef", .is_json = true},
        {.name = "ResponseStatus", .member = "responseStatus", .is_json = true},
        {.name = "Annotations", .member = "annotations", .is_json = true},
        {.name = "RequestObject", .member = "requestObject", .is_json = true},
        {.name = "ResponseObject", .member = "responseObject", .is_json = true},
    };
    record_list_auto struct record_list members = {0};
    for (size_t i = 0; i < COUNT_OF(columns); i++) {
        buf_auto struct buf packed = BUF_INIT;
        struct mp value = mp_get(row, columns[i].name);
        struct str text = mp_str(value);
        if (columns[i].is_json && (str_starts(text, "{") || str_starts(text, "["))) {
            if (json_parse_response(text, &packed, NULL)) return E_INVALID;
            value = mp_read_buf(&packed);
        }
        if (value.type)
            record_list_add_pair(&members, str_of(columns[i].member), FIELD_VALUE(NULL, value));
    }
    record_write(out, RECORD(FIELD_PAIRS(&members)));
    return 0;
}

/* Parses a name such as "core/v1/namespaces/shop/pods/web/eviction". */
static void read_gke_resource(struct str path, struct audit_record *r)
{
    struct str parts[7] = {{0}}, *at = parts + 2;
    for (int i = 0; i < 7 && str_split(&path, '/', &parts[i]);) i++;
    if (!str_is(parts[0], "core")) r->group = parts[0];
    if (str_is(at[0], "namespaces") && at[2].n && !str_is(at[2], "status") &&
        !str_is(at[2], "finalize")) {
        r->ns = at[1];
        at += 2;
    }
    r->resource = at[0];
    r->name = at[1];
    r->subresource = at[2];
}

/* The codes are those of gRPC. */
static enum audit_outcome gke_outcome(int64_t code, struct mp labels)
{
    enum { CANCELED = 1, UNKNOWN = 2, DEADLINE = 4, DENIED = 7, INTERNAL = 13, UNAVAILABLE = 14 };
    if (code == DENIED && !mp_is(mp_get(labels, "authorization.k8s.io/decision"), "allow"))
        return OUTCOME_DENIED;
    if (code == CANCELED || code == UNKNOWN || code == DEADLINE || code == INTERNAL ||
        code == UNAVAILABLE)
        return OUTCOME_UNCERTAIN;
    return code ? OUTCOME_NO_EFFECT : OUTCOME_SUCCEEDED;
}

static void read_gke(struct mp v, struct mp payload, struct audit_record *r)
{
    struct mp labels = mp_get(v, "labels");
    struct str method = text_at(payload, "methodName"), id = text_at(v, "operation.id"), word;
    int64_t time_ms = time_at(v, "timestamp");
    *r = (struct audit_record){.own_user = text_at(payload, "authenticationInfo.principalEmail"),
                               .address = text_at(payload, "requestMetadata.callerIp"),
                               .agent = text_at(payload, "requestMetadata.callerSuppliedUserAgent"),
                               .cluster = mp_path(v, "resource.labels"),
                               .outcome = gke_outcome(code_at(payload, "status.code"), labels),
                               .time_ms = time_ms,
                               .start_ms = time_ms - GKE_DURATION_MS,
                               .end_ms = time_ms + GKE_DURATION_MS};
    if (!r->own_user.n) r->own_user = text_at(payload, "authenticationInfo.principalSubject");
    while (str_split(&method, '.', &word)) r->verb = word;
    read_audit_id(id.n ? id : text_at(v, "insertId"), &r->id);
    read_gke_resource(text_at(payload, "resourceName"), r);
    read_bodies(r, mp_get(payload, "request"), mp_get(payload, "response"),
                mp_get(labels, "command.gke.io/dryRun").type != MP_END);
}

bool audit_record_read(struct mp value, struct audit_record *out)
{
    if (mp_get(value, "auditID").type == MP_STR)
        read_kubernetes(value, out);
    else if (mp_is(mp_path(value, "protoPayload.serviceName"), "k8s.io"))
        read_gke(value, mp_get(value, "protoPayload"), out);
    else
        return false;
    if (!out->user.n) out->user = out->own_user;
    /* A request whose user cannot be stored still competes with those of others. */
    if (!out->own_user.n || out->own_user.n > USER_NAME_MAX || out->user.n > USER_NAME_MAX ||
        memchr(out->user.p, 0, out->user.n)) {
        out->user = out->own_user = STR("");
        if (out->outcome == OUTCOME_SUCCEEDED) out->outcome = OUTCOME_UNCERTAIN;
    }
    if (out->end_ms < out->start_ms) out->end_ms = out->start_ms;
    return out->verb.n && out->start_ms > 0;
}

static struct record_field caller_text(const char *name, struct str text)
{
    if (text.n > CALLER_TEXT_MAX) text.n = utf8_whole_length(text.p, CALLER_TEXT_MAX);
    return OMIT_EMPTY(FIELD_TEXT(name, text));
}

static struct record_field caller_groups(const char *name, struct mp groups,
                                         struct record_list *list)
{
    for (struct mp_iter it = mp_items(groups);
         list->items.len < CALLER_GROUPS_MAX && mp_iter_next(&it);)
        record_list_add(list, caller_text(NULL, mp_str(it.value)));
    return OMIT_EMPTY(FIELD_LIST(name, list));
}

void audit_record_put_caller(const struct audit_record *r, struct buf *out)
{
    record_list_auto struct record_list own = {0}, acting = {0};
    record_write(
        out, RECORD(caller_text("verb", r->verb), caller_text("subresource", r->subresource),
                    FIELD_TEXT("user", r->own_user), caller_groups("groups", r->groups, &own),
                    caller_groups("actingGroups", r->acting_groups, &acting),
                    caller_text("credential", r->credential), caller_text("session", r->session),
                    caller_text("address", r->address), caller_text("agent", r->agent)));
}
