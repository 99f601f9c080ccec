/* Serves POST serviceaccounts/NAME/token, which issues a bound token. Such a token expires and is not stored in a
 * Secret. */
#include "actors/objects/world/node_revocation.h"
#include "api/admission/admit.h"
#include "api/auth/access_events.h"
#include "api/auth/authorize.h"
#include "api/auth/credentials/account_claims.h"
#include "api/auth/endpoints/handlers.h"
#include "api/auth/nodes/token_audiences.h"
#include "api/server/body.h"
#include "api/server/core_access.h"
#include "api/server/reply.h"
#include "api/server/request_audit.h"
#include "base/mem.h"
#include "net/tls/jwt.h"
#include "proto/codec/json.h"
#include "proto/object/object_fields.h"

#include <inttypes.h>

#define TOKEN_GROUP "authentication.k8s.io"
#define TOKEN_KIND  "TokenRequest"

enum { DEFAULT_S = 3600, MIN_S = 600 };
/* The token volume that every pod gets requests exactly ODD_S seconds (admission/plugins/account_volume.c). Programs
 * that predate bound tokens read their token only once, so such a token is extended to EXTENDED_S. It still becomes
 * invalid when the pod is deleted. */
enum { ODD_S = 3607, EXTENDED_S = 365 * 24 * 3600 };
static const int64_t max_s = (int64_t)1 << 32;

struct token_request {
    struct buf doc; /* The TokenRequest as it was posted, and later as it was admitted. */
    bool dry_run;
    struct object *account;
    /* The pod that the token is bound to, and that pod's node. Either may be NULL. */
    struct object *pod, *node;
    struct gate_query query; /* Reads the node, and the next three fields. */
    uint64_t node_epoch;
    bool pod_needs_audience;
    struct buf missing;        /* The object without which the pod's audiences are not all known. */
    bool has_default_audience; /* The client named no audience. */
    struct request *request;
    struct buf answer;
};

static void token_request_free(void *state)
{
    struct token_request *t = state;
    buf_free(&t->doc);
    buf_free(&t->answer);
    buf_free(&t->missing);
    object_unref(t->account);
    object_unref(t->pod);
    object_unref(t->node);
    mem_free(t);
}

static int64_t seconds_of(struct mp doc)
{
    return mp_i64(mp_path(doc, "spec.expirationSeconds"), DEFAULT_S);
}

/* Returns false, after sending an error response, if the requested duration is out of range. */
static bool token_check_duration(struct request *r, struct mp doc)
{
    int64_t seconds = seconds_of(doc);
    const char *limit = seconds < MIN_S   ? "less than 10 minutes"
                        : seconds > max_s ? "larger than 2^32 seconds"
                                          : NULL;
    if (!limit) return true;
    buf_auto struct buf why = BUF_INIT;
    buf_printf(&why, "Invalid value: %" PRId64 ": may not specify a duration %s", seconds, limit);
    reply_invalid_field(r, TOKEN_GROUP, TOKEN_KIND, (struct str){0}, "FieldValueInvalid",
                        "spec.expirationSeconds", why.data);
    return false;
}

/* Another service does not learn that the pod is gone, so a token that it accepts is never extended. */
static bool audiences_are_all_ours(struct mp audiences)
{
    mp_each(it, audiences)
        if (!account_audience_denotes_us(mp_str(it.value))) return false;
    return true;
}

/* Signs the token and appends the TokenRequest's status. `bound` is the object that the token is bound to, or NULL. */
static void put_status(struct request *r, const struct object *bound, struct mp doc,
                       struct buf *out)
{
    const struct token_request *t = r->state;
    const struct object *account = t->account;
    char uid[UID_TEXT], bound_uid[UID_TEXT], node_uid[UID_TEXT], id[UID_TEXT];
    int64_t now_s = gate_wall_s(r->api->options.gate);
    struct uid request;
    memcpy(request.bytes, r->id.bytes, sizeof request.bytes);
    /* Using the request ID lets a token be traced to the request that issued it. */
    uid_text(&request, id);
    mem_auto char *credential = mem_printf("JTI=%s", id);
    request_annotate(r, "authentication.kubernetes.io/issued-credential-id", str_of(credential));
    uid_text(&account->id->uid, uid);
    struct account_claims claims = {.ns = istr_str(account->id->ns),
                                    .name = object_name(account),
                                    .uid = str_of(uid),
                                    .id = str_of(id),
                                    .issued_s = now_s,
                                    .expires_s = now_s + seconds_of(doc),
                                    .audiences = mp_path(doc, "spec.audiences")};
    if (bound && bound->id->kind == kind_pod && seconds_of(doc) == ODD_S &&
        audiences_are_all_ours(claims.audiences)) {
        claims.warn_after_s = claims.expires_s;
        claims.expires_s = now_s + EXTENDED_S;
    }
    if (bound) {
        uid_text(&bound->id->uid, bound_uid);
        claims.bound = bound->id->kind;
        claims.bound_name = object_name(bound);
        claims.bound_uid = str_of(bound_uid);
    }
    if (t->pod) claims.node = istr_str(t->pod->node);
    /* A node passes on its own epoch, because it may have been revoked since it was authenticated. */
    claims.node_epoch =
        r->sender == SENDER_NODE && !r->impersonates ? r->revocable.epoch : t->node_epoch;
    if (t->node) {
        uid_text(&t->node->id->uid, node_uid);
        claims.node_uid = str_of(node_uid);
    }
    buf_auto struct buf json = BUF_INIT, token = BUF_INIT;
    account_claims_write(&claims, &json);
    jwt_sign(r->api->options.account_key, buf_str(&json), &token);
    record_write(out, RECORD(FIELD_TEXT("token", &token),
                             FIELD_TIME("expirationTimestamp", now_s + seconds_of(doc))));
}

static struct mp token_audiences(const struct token_request *t)
{
    return t->has_default_audience ? (struct mp){0}
                                   : mp_path(mp_read_buf(&t->doc), "spec.audiences");
}

/* Appends the reason for a rejection to `why`, unless the node may request a token for this audience. */
static void token_check_audience(struct request *r, struct buf *why)
{
    const struct token_request *t = r->state;
    const struct rbac_access any = {.verb = STR("request-serviceaccounts-token-audience"),
                                    .resource = mp_str(mp_at(token_audiences(t), 0)),
                                    .ns = r->route.ns,
                                    .name = r->route.name};
    if (token_audiences(t).count > 1) {
        buf_puts(why, "node may only request 0 or 1 audiences");
    } else if (t->pod_needs_audience || !authorize_is_denied(r, &any)) {
        return;
    } else if (t->missing.len) {
        buf_printf(why, "error validating audience \"%.*s\": %s not found", STR_ARGS(any.resource),
                   t->missing.data);
    } else {
        buf_printf(why,
                   "audience \"%.*s\" not found in pod spec volume, %s is not authorized to "
                   "request tokens for this audience",
                   STR_ARGS(any.resource), r->user);
    }
}

/* A node may only request tokens that are bound to its own pods, so that they become invalid with the pod. Returns the
 * reason for a rejection that the reference alone gives, or NULL. */
static const char *token_node_objection(struct mp reference)
{
    struct str version = mp_str(mp_get(reference, "apiVersion"));
    if (account_bound_kind(version, mp_str(mp_get(reference, "kind"))) != kind_pod ||
        !mp_str(mp_get(reference, "name")).n)
        return "node requested token not bound to a pod";
    if (!mp_str(mp_get(reference, "uid")).n)
        return "node requested token with a pod binding without a uid";
    return NULL;
}

static void token_answer(struct request *r)
{
    const struct token_request *t = r->state;
    reply_doc(r, 201, mp_read_buf(&t->answer));
}

static void token_issue(struct request *r, const struct object *bound)
{
    struct token_request *t = r->state;
    struct mp doc = mp_read_buf(&t->doc);
    buf_auto struct buf why = BUF_INIT;
    struct str node = authorize_node(r);
    if (node.n && !(t->pod && str_eq(istr_str(t->pod->node), node)))
        buf_puts(&why, "node requested token bound to a pod scheduled on a different node");
    else if (r->sender == SENDER_NODE)
        token_check_audience(r, &why);
    if (why.len) {
        authorize_refuse(r, r->route.name, why.data);
        return;
    }
    if (!t->account) {
        reply_not_found(r);
        return;
    }
    buf_auto struct buf status = BUF_INIT;
    put_status(r, bound, doc, &status);
    record_write(&t->answer, FIELD_EDIT(NULL, doc, FIELD_VALUE("status", &status)));
    access_note_token(r, t->account, token_answer);
}

static void token_read_node(struct gate_query *q, struct system *s)
{
    struct token_request *t = container_of(q, struct token_request, query);
    struct world *w = system_world(s);
    t->node = object_ref(world_get(w, kind_node, NULL, istr_str(t->pod->node)));
    t->node_epoch = node_epoch(w, istr_str(t->pod->node));
    t->pod_needs_audience =
        pod_needs_audience(w, t->pod, mp_str(mp_at(token_audiences(t), 0)), &t->missing);
}

static void token_node_found(struct gate_query *q, int status)
{
    struct token_request *t = container_of(q, struct token_request, query);
    struct request *r = t->request;
    if (r->x && status) reply_error(r, 503, NULL, "this master is stopping");
    if (r->x && !status) token_issue(r, t->pod);
    request_unref(r);
}

static void token_find_node(struct request *r, struct object *pod)
{
    struct token_request *t = r->state;
    t->pod = object_ref(pod);
    t->request = request_ref(r);
    t->query = (struct gate_query){.on_core = token_read_node, .done = token_node_found};
    api_query(r->api, &t->query, FRESH_ANY);
}

static struct mp token_reference(struct request *r)
{
    struct token_request *t = r->state;
    return mp_path(mp_read_buf(&t->doc), "spec.boundObjectRef");
}

/* The bound object must have the given UID, if there is one, and a bound pod must run as this service account. */
static void token_bound_found(struct request *r, struct fetch *f)
{
    const struct token_request *t = r->state;
    struct mp ref = token_reference(r);
    struct str wanted = mp_str(mp_get(ref, "uid")), name = mp_str(mp_get(ref, "name"));
    struct object *o = f->count ? f->objects[0] : NULL;
    struct uid uid;
    bool is_other = o && wanted.n && !(uid_parse(wanted, &uid) && uid_equal(&uid, &o->id->uid));
    mem_auto char *why =
        is_other ? mem_printf("the UID in the bound object reference (%.*s) does not match the UID "
                              "in record. The object might have been deleted and then recreated",
                              STR_ARGS(wanted))
                 : NULL;
    if (!o)
        reply_missing(r, f->kind->resource, name);
    else if (is_other && r->sender == SENDER_NODE)
        authorize_refuse(r, r->route.name, why);
    else if (t->account && o->id->kind == kind_pod &&
             !str_eq(mp_str(doc_path(o->body, "spec.serviceAccountName")), r->route.name))
        reply_error(r, 400, NULL,
                    "cannot bind token for serviceaccount \"%s\" to pod running with different "
                    "serviceaccount name.",
                    t->account->id->name);
    else if (is_other)
        reply_error(r, 409, NULL, "Operation cannot be fulfilled on %s \"%.*s\": %s",
                    f->kind->resource, STR_ARGS(name), why);
    else if (o->id->kind == kind_pod && o->node)
        token_find_node(r, o);
    else
        token_issue(r, o);
}

static void token_validated(struct request *r, struct mp doc)
{
    struct mp ref = mp_path(doc, "spec.boundObjectRef");
    struct str version = mp_str(mp_get(ref, "apiVersion")), kind = mp_str(mp_get(ref, "kind"));
    struct str name = mp_str(mp_get(ref, "name"));
    const struct kind *bound = account_bound_kind(version, kind);
    const char *objection = r->sender == SENDER_NODE ? token_node_objection(ref) : NULL;
    if (objection)
        authorize_refuse(r, r->route.name, objection);
    else if (ref.type != MP_MAP)
        token_issue(r, NULL);
    else if (!bound)
        reply_error(r, 400, NULL, "cannot bind token to object of type %.*s, Kind=%.*s",
                    STR_ARGS(version), STR_ARGS(kind));
    else
        fetch_start(r, bound, bound->namespaced ? r->route.ns : (struct str){0},
                    name.n ? name : STR(""), FRESH_LINEARIZABLE, token_bound_found);
}

/* Fills in kind and apiVersion, which some clients omit, and the default duration. As in Kubernetes, the default
 * audience and the server-generated metadata are added only after the mutating phase. */
static void token_complete(struct request *r, struct mp doc, bool is_mutated)
{
    struct token_request *t = r->state;
    struct buf complete = BUF_INIT;
    struct mp spec = mp_get(doc, "spec");
    buf_auto struct buf audiences = BUF_INIT;
    account_put_our_audience(&audiences);
    struct record_field ours = FIELD_VALUE("audiences", &audiences);
    struct record_field metadata = FIELD_EDIT(
        "metadata", mp_get(doc, "metadata"), FIELD_TEXT("namespace", r->route.ns),
        FIELD_IF(is_mutated, FIELD_TEXT("name", r->route.name)),
        FIELD_IF(is_mutated, FIELD_TIME("creationTimestamp", gate_wall_s(r->api->options.gate))),
        FIELD_IF(is_mutated && t->account, FIELD_UID("uid", &t->account->id->uid)));
    record_write(
        &complete,
        FIELD_EDIT(NULL, doc, FIELD_TEXT("kind", TOKEN_KIND),
                   FIELD_TEXT("apiVersion", TOKEN_GROUP "/v1"), metadata,
                   FIELD_EDIT("spec", spec, FIELD_INT("expirationSeconds", seconds_of(doc)),
                              FIELD_IF(is_mutated && !mp_get(spec, "audiences").count, ours))));
    buf_free(&t->doc);
    t->doc = complete;
}

static void token_admit(struct request *r, enum review_phase phase, admit_fn *then)
{
    const struct token_request *t = r->state;
    const struct admit a = {RULE_CREATE, r->route.name, mp_read_buf(&t->doc),
                            .dry_run = t->dry_run};
    admit_request(r, &a, phase, then);
}

/* Returns false, after sending an error response, if the request's metadata names another account than its path. */
static bool token_check_name(struct request *r, struct mp doc)
{
    struct str given = mp_str(mp_path(doc, "metadata.name"));
    if (!given.n || str_eq(given, r->route.name)) return true;
    buf_auto struct buf why = BUF_INIT;
    buf_puts(&why, "Invalid value: ");
    json_write_str(given, &why);
    buf_puts(&why, ": must match the service account name if specified");
    reply_invalid_field(r, TOKEN_GROUP, TOKEN_KIND, r->route.name, "FieldValueInvalid",
                        "metadata.name", why.data);
    return false;
}

/* With a UID, a client makes sure that it gets no token of a recreated account. */
static bool token_check_uid(struct request *r, struct mp doc)
{
    const struct token_request *t = r->state;
    struct str given = mp_str(mp_path(doc, "metadata.uid"));
    char uid[UID_TEXT];
    uid_text(&t->account->id->uid, uid);
    if (!given.n || str_is(given, uid)) return true;
    reply_error(r, 409, NULL,
                "Operation cannot be fulfilled on " TOKEN_KIND "." TOKEN_GROUP
                " \"%s\": the UID in the token "
                "request (%.*s) does not match the UID of the service account (%s)",
                t->account->id->name, STR_ARGS(given), uid);
    return false;
}

static void token_mutated(struct request *r, struct mp doc)
{
    struct token_request *t = r->state;
    if (!token_check_name(r, doc) || !token_check_duration(r, doc)) return;
    /* A node is refused before it learns whether an account exists. */
    if (!t->account && r->sender != SENDER_NODE) {
        reply_not_found(r);
        return;
    }
    if (t->account && !token_check_uid(r, doc)) return;
    t->has_default_audience = !mp_path(doc, "spec.audiences").count;
    token_complete(r, doc, true);
    if (t->account)
        token_admit(r, REVIEW_VALIDATE, token_validated);
    else
        token_validated(r, mp_read_buf(&t->doc));
}

static void token_found(struct request *r, struct fetch *f)
{
    struct token_request *t = r->state;
    if (f->count) t->account = object_ref(f->objects[0]);
    token_admit(r, REVIEW_MUTATE, token_mutated);
}

void serve_token(struct request *r)
{
    struct write_options options;
    buf_auto struct buf body = BUF_INIT;
    struct token_request *t = mem_new(struct token_request);
    r->state = t;
    r->state_free = token_request_free;
    if (!r->api->options.account_key) {
        reply_no_such_method(r);
        return;
    }
    if (!write_options_parse(r, &options)) return;
    if (!body_read(r, r->route.sub->type, false, &body)) return;
    struct mp doc = mp_read_buf(&body);
    if (!body_check_type(r, doc, TOKEN_GROUP "/v1", TOKEN_KIND)) return;
    if (!body_check_namespace(r, doc, false)) return;
    t->dry_run = options.dry_run;
    token_complete(r, doc, false);
    fetch_start(r, kind_serviceaccount, r->route.ns, r->route.name, FRESH_LINEARIZABLE,
                token_found);
}
