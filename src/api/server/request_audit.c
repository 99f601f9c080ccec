#include "api/server/request_audit.h"

#include "api/audit/audit_event.h"
#include "api/audit/audit_trail.h"
#include "base/arena.h"
#include "base/mem.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

enum {
    AGENT_MAX = 1024, /* The length limit of the User-Agent in bytes, as in Kubernetes. */
    NAMELESS_URI_MAX = 32 << 10, /* The length limit of the URI of a client without an identity. */
    DOCUMENT_MAX = 10 << 20,     /* The size limit of the response in an event, in bytes. */
    ANNOTATIONS_MAX = 256 << 10, /* The limit on the total size of the annotations, in bytes. */
    ANNOTATION_COUNT_MAX = 500,
};

struct request_audit {
    struct http_observer observer;
    unsigned refs; /* The request and the exchange each hold a reference. */
    struct audit_trail *trail;
    struct gate *gate; /* The gate is needed only for its clock. */
    struct audit_verdict how;
    struct audit_event event;
    /* The memory for the event's strings, except for those in the buffers below. */
    struct arena *texts;
    struct buf request, answer, status, annotations, reason;
    bool is_long, decided, allowed, too_long, failed;
    bool is_answered; /* `answer` holds a complete document. */
    bool lacks_annotations, is_uri_cut;
    unsigned annotation_count;
    bool is_stranger; /* The client could not be authenticated. */
};

void request_audit_unref(struct request_audit *a)
{
    if (!a || --a->refs) return;
    arena_free(a->texts);
    buf_free(&a->request);
    buf_free(&a->answer);
    buf_free(&a->status);
    buf_free(&a->annotations);
    buf_free(&a->reason);
    mem_free(a);
}

/* --- events --- */

static void put_annotation(struct buf *out, const char *key, struct str value)
{
    mp_put_z(out, key);
    mp_put_str(out, value);
}

/* Adds the response to the event, without the fields that the policy omits. An incomplete response is left out. */
static void add_answer(struct request_audit *a, struct buf *reduced)
{
    buf_auto struct buf document = BUF_INIT;
    if (!a->is_answered) return;
    a->event.response = buf_str(&a->answer);
    /* The event must be a single line. */
    while (a->event.response.n && a->event.response.p[a->event.response.n - 1] == '\n')
        a->event.response.n--;
    if (!a->how.omits_managed_fields || !a->answer.len) return;
    if (json_parse(a->answer.data, a->answer.len, &document, NULL)) return;
    audit_put_document(mp_read_buf(&document), true, reduced);
    a->event.response = buf_str(reduced);
}

static void send_event(struct request_audit *a, enum audit_stage stage)
{
    buf_auto struct buf line = BUF_INIT, notes = BUF_INIT, reduced = BUF_INIT;
    if (a->how.omitted & stage) return;
    buf_reserve(&line, 2048 + a->request.len + a->answer.len);
    a->event.stage = stage;
    a->event.stage_us =
        stage == AUDIT_STAGE_RECEIVED ? a->event.received_us : gate_wall_us(a->gate);
    if (a->decided) {
        put_annotation(&notes, "authorization.k8s.io/decision",
                       a->allowed ? STR("allow") : STR("forbid"));
        put_annotation(&notes, "authorization.k8s.io/reason", buf_str(&a->reason));
    }
    if (a->too_long || a->lacks_annotations || a->is_uri_cut || (a->answer.len && !a->is_answered))
        put_annotation(&notes, "audit.k8s.io/truncated", STR("true"));
    buf_append(&notes, a->annotations.data, a->annotations.len);
    a->event.annotations = buf_str(&notes);
    a->event.status = buf_str(&a->status);
    a->event.request = buf_str(&a->request);
    if (stage & (AUDIT_STAGE_COMPLETE | AUDIT_STAGE_PANIC)) add_answer(a, &reduced);
    audit_event_put(&a->event, &line);
    audit_trail_send(a->trail, buf_str(&line));
}

/* Sets the event's responseStatus from the HTTP code, unless the Status that was sent to the client is already
 * recorded. */
static void set_status(struct request_audit *a, int code)
{
    if (a->status.len) return;
    record_write_json(
        &a->status,
        RECORD(FIELD_MAP("metadata", FIELD_NONE),
               FIELD_IF(!code, FIELD_GROUP(FIELD_TEXT("status", "Success"),
                                           FIELD_TEXT("message", "Connection closed early"))),
               FIELD_INT("code", code ? code : 200)));
}

static void answer_begun(struct http_observer *o, int status)
{
    struct request_audit *a = container_of(o, struct request_audit, observer);
    if (!a->is_long) return;
    set_status(a, status);
    send_event(a, AUDIT_STAGE_STARTED);
}

static void answer_ended(struct http_observer *o, int status)
{
    struct request_audit *a = container_of(o, struct request_audit, observer);
    set_status(a, status);
    send_event(a, a->failed        ? AUDIT_STAGE_PANIC
                  : a->is_stranger ? AUDIT_STAGE_STARTED /* Kubernetes logs a 401 at this stage. */
                                   : AUDIT_STAGE_COMPLETE);
    a->trail = NULL;
    request_audit_unref(a);
}

/* --- the start of a request --- */

static struct str keep(struct request_audit *a, struct str text)
{
    return text.n ? (struct str){arena_text(a->texts, text), text.n} : (struct str){0};
}

/* Copies the text, and replaces its non-ASCII bytes if it is not valid UTF-8. Headers and request targets may contain
 * any bytes, but JSON may not. */
static struct str keep_foreign(struct request_audit *a, struct str text)
{
    struct str kept = keep(a, text);
    if (str_is_utf8(kept)) return kept;
    for (char *c = (char *)kept.p; c < kept.p + kept.n; c++)
        if (*c & 0x80) *c = '?';
    return kept;
}

static struct str keep_agent(struct request_audit *a, struct str agent)
{
    if (agent.n <= AGENT_MAX) return keep_foreign(a, agent);
    mem_auto char *cut = mem_printf("%.*s...TRUNCATED", AGENT_MAX, agent.p);
    return keep_foreign(a, str_of(cut));
}

/* Anyone who reaches the port could otherwise fill the audit log a megabyte at a time. */
static struct str keep_uri(struct request_audit *a, struct str uri, struct str user)
{
    a->is_uri_cut = uri.n > NAMELESS_URI_MAX && (!user.n || str_is(user, "system:anonymous"));
    return keep_foreign(a, a->is_uri_cut ? (struct str){uri.p, NAMELESS_URI_MAX} : uri);
}

static struct str keep_document(struct request_audit *a, struct mp document)
{
    buf_auto struct buf json = BUF_INIT;
    if (document.type == MP_END) return STR("{}");
    json_write(document, &json);
    return keep(a, buf_str(&json));
}

static struct str keep_addresses(struct request_audit *a, struct http_exchange *x)
{
    buf_auto struct buf json = BUF_INIT;
    audit_put_addresses(http_header(x, "X-Forwarded-For"), http_header(x, "X-Real-Ip"),
                        str_of(http_peer_address(x)), &json);
    return keep(a, buf_str(&json));
}

static struct audit_object keep_object(struct request_audit *a, const struct audit_subject *s,
                                       struct str version)
{
    if (s->path.p) return (struct audit_object){.resource = {0}};
    return (struct audit_object){.resource = keep(a, s->resource),
                                 .ns = keep(a, s->ns),
                                 .name = keep(a, s->name),
                                 .group = keep(a, s->group),
                                 .version = keep(a, version),
                                 .subresource = keep(a, s->subresource)};
}

static bool lasts_long(const struct request *r, struct str verb)
{
    return r->route.connect.n || (r->route.sub && r->route.sub->streams) || str_is(verb, "watch");
}

void request_audit_begin(struct request *r, struct audit_subject *s, struct mp user)
{
    struct audit_trail *trail = r->api->options.audit_trail;
    if (!trail || r->audited) return;
    s->user = mp_str(mp_get(user, "username"));
    s->groups = mp_get(user, "groups");
    struct audit_verdict how = audit_trail_decide(trail, s);
    if (how.level == AUDIT_LEVEL_NONE) return;
    struct request_audit *a = mem_new(struct request_audit);
    *a = (struct request_audit){.observer = {answer_begun, answer_ended},
                                .refs = 2,
                                .trail = trail,
                                .gate = r->api->options.gate,
                                .how = how,
                                .texts = arena_new(),
                                .is_long = lasts_long(r, s->verb),
                                .is_stranger = user.type == MP_END};
    char id[UID_TEXT];
    request_id_text(r, id);
    a->event = (struct audit_event){.level = how.level,
                                    .id = keep(a, str_of(id)),
                                    .uri = keep_uri(a, http_target(r->x), s->user),
                                    .verb = keep(a, s->verb),
                                    .agent = keep_agent(a, http_header(r->x, "User-Agent")),
                                    .user = keep_document(a, user),
                                    .addresses = keep_addresses(a, r->x),
                                    .object = keep_object(a, s, r->route.version),
                                    .received_us = gate_wall_us(a->gate)};
    r->audited = a;
    http_observe(r->x, &a->observer);
    if (!a->is_stranger) send_event(a, AUDIT_STAGE_RECEIVED);
}

/* --- during a request --- */

/* Returns NULL if the request is not audited, or if its last event has been sent. */
static struct request_audit *audit_of(const struct request *r)
{
    return r->audited && r->audited->trail ? r->audited : NULL;
}

void request_audit_acts_as(struct request *r, struct mp user, const char *constraint)
{
    struct request_audit *a = audit_of(r);
    if (!a) return;
    a->event.acting_user = keep_document(a, user);
    a->event.constraint = str_of(constraint);
}

void request_audit_decided(struct request *r, bool allowed, struct str reason)
{
    struct request_audit *a = audit_of(r);
    if (!a) return;
    a->decided = true;
    a->allowed = allowed;
    buf_clear(&a->reason);
    buf_append(&a->reason, reason.p, reason.n);
}

static bool has_annotation(const struct request_audit *a, const char *key)
{
    struct mp_cursor c = {a->annotations.data, a->annotations.data + a->annotations.len};
    for (struct mp known, value; mp_next(&c, &known) && mp_next(&c, &value);)
        if (mp_is(known, key)) return true;
    return false;
}

/* Returns whether an annotation with this key is recorded. Keys with the prefixes that Kubernetes uses itself are
 * rejected, because a webhook's keys start with its name and could otherwise overwrite those annotations. Annotations
 * that contain a patch are recorded only at audit level Request or higher. */
static bool takes_annotation(const struct request_audit *a, struct str key)
{
    if (str_starts(key, "authorization.k8s.io/") || str_starts(key, "audit.k8s.io/")) return false;
    return a->how.level >= AUDIT_LEVEL_REQUEST || !str_starts(key, AUDIT_PATCH_ANNOTATION);
}

void request_annotate(struct request *r, const char *key, struct str value)
{
    struct request_audit *a = audit_of(r);
    if (!a || !takes_annotation(a, str_of(key))) return;
    if (a->annotation_count == ANNOTATION_COUNT_MAX ||
        a->annotations.len + strlen(key) + value.n > ANNOTATIONS_MAX) {
        a->lacks_annotations = true;
    } else if (!a->annotations.len || !has_annotation(a, key)) {
        put_annotation(&a->annotations, key, value);
        a->annotation_count++;
    }
}

void request_audit_body(struct request *r, struct mp document, bool is_object)
{
    struct request_audit *a = audit_of(r);
    if (!a || !a->event.object.resource.n) return;
    struct audit_object *o = &a->event.object;
    struct mp metadata = is_object ? mp_get(document, "metadata") : (struct mp){.type = MP_END};
    if (!o->name.n) o->name = keep(a, mp_str(mp_get(metadata, "name")));
    if (!o->ns.n) o->ns = keep(a, mp_str(mp_get(metadata, "namespace")));
    if (!o->uid.n) o->uid = keep(a, mp_str(mp_get(metadata, "uid")));
    if (!o->revision.n) o->revision = keep(a, mp_str(mp_get(metadata, "resourceVersion")));
    if (a->how.level < AUDIT_LEVEL_REQUEST) return;
    buf_clear(&a->request);
    audit_put_document(document, a->how.omits_managed_fields, &a->request);
}

void request_audit_name(struct request *r, struct str name)
{
    struct request_audit *a = audit_of(r);
    if (a && !a->event.object.name.n) a->event.object.name = keep(a, name);
}

bool request_audit_is_detailed(const struct request *r)
{
    const struct request_audit *a = audit_of(r);
    return a && (a->how.level >= AUDIT_LEVEL_REQUEST ||
                 (a->annotations.len &&
                  has_annotation(a, "pod-security.kubernetes.io/audit-violations")));
}

void request_audit_answer(struct request *r, struct str json, bool last)
{
    struct request_audit *a = audit_of(r);
    if (!a || a->how.level < AUDIT_LEVEL_REQUEST_RESPONSE || !a->event.object.resource.n) return;
    a->is_answered = last;
    a->too_long |= a->answer.len + json.n > DOCUMENT_MAX;
    if (a->too_long)
        buf_free(&a->answer);
    else
        buf_append(&a->answer, json.p, json.n);
}

void request_audit_status(struct request *r, const struct status *s)
{
    static const char type[] = "\"kind\":\"Status\",\"apiVersion\":\"v1\",";
    struct request_audit *a = audit_of(r);
    if (!a) return;
    buf_auto struct buf json = BUF_INIT;
    status_put(s, &json);
    buf_clear(&a->status);
    buf_puts(&a->status, "{");
    buf_append(&a->status, json.data + sizeof type, json.len - sizeof type);
    if (s->code != 200) return;
    /* Reopen the JSON object to add the code, which a Status with 200 omits. */
    a->status.data[--a->status.len] = '\0';
    buf_puts(&a->status, ",\"code\":200}");
}

void request_audit_failed(struct request *r, const char *why)
{
    struct request_audit *a = audit_of(r);
    if (!a) return;
    a->failed = true;
    request_audit_status(r, &(struct status){.code = 500, .message = why});
}
