#include "api/server/reply.h"

#include "api/encoding/gzip.h"
#include "api/encoding/scale.h"
#include "api/server/conversion.h"
#include "api/server/reply_withheld.h"
#include "api/server/request_audit.h"
#include "base/mem.h"
#include "base/wipe.h"
#include "kube/protobuf/protobuf.h"
#include "proto/codec/json.h"
#include "proto/codec/json_forget.h"
#include "proto/codec/json_indent.h"
#include "proto/codec/yaml_write.h"

#include <inttypes.h>

const char *reply_headers(struct request *r)
{
    buf_puts(&r->headers, "Cache-Control: no-cache, private\r\n");
    return r->headers.data;
}

bool reply_may_compress(const struct request *r)
{
    return accept_gzip(http_header(r->x, "Accept-Encoding"));
}

struct gzip *reply_compress(struct request *r)
{
    if (!reply_may_compress(r)) return NULL;
    buf_puts(&r->headers, GZIP_HEADERS);
    return gzip_new();
}

size_t reply_piece(struct request *r, struct gzip *g, struct str piece, bool last)
{
    buf_auto struct buf packed = BUF_INIT;
    if (g) {
        gzip_put(g, piece, last, &packed);
        piece = buf_str(&packed);
    }
    return http_stream_write(r->x, piece.p, piece.n);
}

void reply_bytes(struct request *r, int code, const char *content_type, struct str body)
{
    buf_auto struct buf packed = BUF_INIT;
    struct gzip *g = body.n > GZIP_ABOVE ? reply_compress(r) : NULL;
    if (g) {
        gzip_put(g, body, true, &packed);
        gzip_free(g);
        body = buf_str(&packed);
    }
    http_reply(r->x, code, content_type, reply_headers(r), body.p, body.n);
}

/* Converts JSON to the requested form, and returns the media type. *body then points into `json` or `converted`. A
 * value without a protobuf encoding stays JSON. Converting the finished JSON is slow but simple. */
static const char *reply_convert(struct form form, struct buf *json, struct buf *converted,
                                 struct str *body)
{
    buf_auto struct buf doc = BUF_INIT;
    const char *type = "application/json";
    bool is_parsed = (form.yaml || form.protobuf) && !json_parse(json->data, json->len, &doc, NULL);
    if (is_parsed && form.yaml && !yaml_write(mp_read_buf(&doc), converted)) {
        type = "application/yaml";
    } else if (is_parsed && !form.yaml && protobuf_encode(mp_read_buf(&doc), converted)) {
        type = "application/vnd.kubernetes.protobuf";
    } else if (form.pretty) {
        buf_clear(converted);
        json_indent(&(struct json_indent){.depth = 0}, buf_str(json), converted);
    } else {
        /* Go's encoder also ends a value with a newline, and some clients read by line. */
        buf_putc(json, '\n');
        converted = json;
    }
    *body = buf_str(converted);
    return type;
}

void reply_json(struct request *r, int code, struct buf *json)
{
    buf_auto struct buf converted = BUF_INIT;
    struct str body;
    request_audit_answer(r, buf_str(json), true);
    const char *type = reply_convert(r->form, json, &converted, &body);
    reply_bytes(r, code, type, body);
}

struct large_reply {
    uv_work_t work;
    struct request *request;
    struct form form;
    bool compresses;
    struct buf json, body;
    const char *type;
};

/* Runs on a bulk thread, which must keep no copy of the objects (base/wipe.h). */
static void large_reply_encode(uv_work_t *work)
{
    struct large_reply *l = container_of(work, struct large_reply, work);
    buf_auto struct buf converted = BUF_INIT;
    struct str body;
    l->type = reply_convert(l->form, &l->json, &converted, &body);
    l->compresses &= body.n > GZIP_ABOVE;
    if (l->compresses) {
        struct gzip *g = gzip_new();
        gzip_put(g, body, true, &l->body);
        gzip_free(g);
    } else {
        buf_append(&l->body, body.p, body.n);
    }
    buf_free(&l->json);
    json_forget();
    wipe_stack();
}

static void large_reply_send(uv_work_t *work, int status)
{
    (void)status;
    struct large_reply *l = container_of(work, struct large_reply, work);
    struct request *r = l->request;
    if (l->compresses) buf_puts(&r->headers, GZIP_HEADERS);
    if (r->x) http_reply(r->x, 200, l->type, reply_headers(r), l->body.data, l->body.len);
    buf_free(&l->body);
    mem_free(l);
    request_unref(r);
}

void reply_large_json(struct request *r, struct buf *json)
{
    enum { ON_LOOP_MAX = 256 * 1024 };
    if (json->len <= ON_LOOP_MAX || !(r->form.yaml || r->form.protobuf || reply_may_compress(r))) {
        reply_json(r, 200, json);
        return;
    }
    request_audit_answer(r, buf_str(json), true);
    struct large_reply *l = mem_new(struct large_reply);
    *l = (struct large_reply){.request = request_ref(r),
                              .form = r->form,
                              .compresses = reply_may_compress(r),
                              .json = *json};
    *json = BUF_INIT;
    uv_queue_work(r->api->options.loop, &l->work, large_reply_encode, large_reply_send);
}

void reply_doc(struct request *r, int code, struct mp doc)
{
    buf_auto struct buf json = BUF_INIT;
    json_write(doc, &json);
    reply_json(r, code, &json);
}

void reply_text(struct request *r, int code, const char *text)
{
    http_reply(r->x, code, "text/plain; charset=utf-8", reply_headers(r), text, strlen(text));
}

static void reply_converted(struct conversion *c)
{
    mem_auto int *code = c->data;
    if (request_is_converted(c)) reply_object(c->request, *code, c->objects[0]);
    conversion_free(c);
}

void reply_object(struct request *r, int code, struct object *o)
{
    if (request_must_convert(r, o)) {
        request_start_conversion(r, conversion_new(definition_of(r->route.kind), &o, 1,
                                                   reply_converted, mem_copy(&code, sizeof code)));
        return;
    }
    buf_auto struct buf json = BUF_INIT;
    struct encoder e = request_encoder(r);
    struct error err = {0};
    if (encode_object(&e, o, true, &json, &err))
        reply_error(r, 500, NULL, "%s", err.text);
    else
        reply_json(r, code, &json);
}

static void reply_converted_scale(struct request *r, struct conversion *c)
{
    reply_scale(r, c->objects[0]);
}

void reply_scale(struct request *r, struct object *o)
{
    buf_auto struct buf doc = BUF_INIT, json = BUF_INIT;
    if (request_must_convert(r, o)) {
        request_convert(r, &o, 1, reply_converted_scale);
        return;
    }
    scale_put_doc(r->route.served, o, &doc);
    struct encoder e = request_encoder(r);
    if (r->form.kind == FORM_TABLE)
        encode_scale_table(&e, o, mp_read_buf(&doc), &json);
    else
        json_write(mp_read_buf(&doc), &json);
    reply_json(r, 200, &json);
}

static thread_local struct {
    const struct request *request;
    bool has_status;
} reply_withheld;

void reply_withheld_begin(const struct request *r)
{
    reply_withheld.request = r;
    reply_withheld.has_status = false;
}

bool reply_withheld_end(void)
{
    reply_withheld.request = NULL;
    return reply_withheld.has_status;
}

void reply_status(struct request *r, const struct status *s)
{
    if (r == reply_withheld.request) {
        reply_withheld.has_status = true;
        return;
    }
    buf_auto struct buf json = BUF_INIT;
    status_put(s, &json);
    request_audit_status(r, s);
    if (s->retry_after_s) buf_printf(&r->headers, "Retry-After: %u\r\n", s->retry_after_s);
    reply_json(r, s->code, &json);
}

/* Returns a status whose details name the route's resource. */
static struct status reply_about_route(const struct request *r, int code, const char *reason)
{
    struct status s = {.code = code, .reason = reason};
    if (r->route.type == ROUTE_RESOURCE) {
        s.name = r->route.name;
        s.group = r->route.served->group;
        s.kind = r->route.kind->resource;
    }
    return s;
}

void reply_error(struct request *r, int code, const char *reason, const char *format, ...)
{
    buf_auto struct buf message = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&message, format, args);
    va_end(args);
    struct status s = {.code = code, .reason = reason};
    if (code == 404 || code == 409 || code == 403 || code == 429 || code >= 500)
        s = reply_about_route(r, code, reason);
    s.message = message.data;
    s.detailed = code == 404 || code == 405;
    if (code == 429 || code == 503 || code == 504) s.retry_after_s = 1;
    reply_status(r, &s);
}

void reply_not_found(struct request *r)
{
    buf_auto struct buf resource = BUF_INIT;
    status_resource(r->route.served, &resource);
    reply_error(r, 404, NULL, "%s \"%.*s\" not found", resource.data, STR_ARGS(r->route.name));
}

void reply_missing(struct request *r, const char *resource, struct str name)
{
    buf_auto struct buf message = BUF_INIT;
    buf_printf(&message, "%s \"%.*s\" not found", resource, STR_ARGS(name));
    reply_status(
        r, &(struct status){.code = 404, .message = message.data, .name = name, .kind = resource});
}

void reply_version_too_large(struct request *r, uint64_t wanted, uint64_t current)
{
    buf_auto struct buf message = BUF_INIT;
    buf_printf(&message, "Timeout: Too large resource version: %" PRIu64 ", current: %" PRIu64,
               wanted, current);
    struct cause cause = {"ResourceVersionTooLarge", "", "Too large resource version"};
    struct causes causes = {&cause, 1, 1};
    reply_status(r,
                 &(struct status){
                     .code = 504, .message = message.data, .causes = &causes, .retry_after_s = 1});
}

void reply_no_such_path(struct request *r)
{
    reply_error(r, 404, NULL, "the server could not find the requested resource");
}

void reply_no_such_method(struct request *r)
{
    reply_error(r, 405, NULL, "the server does not allow this method on the requested resource");
}

void reply_invalid_as(struct request *r, const char *group, const char *kind, struct str name,
                      const struct causes *causes)
{
    buf_auto struct buf message = BUF_INIT;
    causes_put_message(causes, group, kind, name, &message);
    reply_status(r, &(struct status){.code = 422,
                                     .message = message.data,
                                     .name = name,
                                     .group = group,
                                     .kind = kind,
                                     .causes = causes});
}

void reply_invalid(struct request *r, struct str name, const struct causes *causes)
{
    reply_invalid_as(r, r->route.served->group, r->route.kind->kind, name, causes);
}

void reply_invalid_field(struct request *r, const char *group, const char *kind, struct str name,
                         const char *reason, const char *field, const char *message)
{
    struct cause cause = {reason, (char *)field, (char *)message};
    reply_invalid_as(r, group, kind, name, &(struct causes){&cause, 1, 1});
}

void reply_invalid_param(struct request *r, const char *reason, const char *param,
                         const char *message)
{
    static const char *const kinds[][2] = {{"POST", "CreateOptions"},
                                           {"PUT", "UpdateOptions"},
                                           {"PATCH", "PatchOptions"},
                                           {"DELETE", "DeleteOptions"}};
    size_t i = 0;
    while (i + 1 < COUNT_OF(kinds) && !str_is(http_method(r->x), kinds[i][0])) i++;
    reply_invalid_field(r, "meta.k8s.io", kinds[i][1], (struct str){0}, reason, param, message);
}

void reply_result(struct request *r, int code, const struct result *result)
{
    if (result->object)
        reply_object(r, code, result->object);
    else /* The object was removed before this master folded the result. */
        reply_status(r, &(struct status){.code = code,
                                         .name = r->route.name,
                                         .group = r->route.served->group,
                                         .kind = r->route.kind->resource});
}

/* A denial carries only the reason and details that its webhook or policy gave. The exception is an Invalid status, for
 * which kubectl prints the details instead of the message. */
static bool reply_needs_details(const struct result *denial)
{
    return denial->http == 422 || str_is(str_of(denial->reason), "Invalid");
}

void reply_refusal(struct request *r, struct str name, const struct result *result)
{
    struct status s = reply_about_route(
        r, result->http, result->reason && result->reason[0] ? result->reason : NULL);
    if (name.p) s.name = name;
    /* A 422 names the kind instead of the resource, as its message does. */
    if (result->http == 422) s.kind = r->route.kind->kind;
    if (result_is_denial(result) && !reply_needs_details(result))
        s = (struct status){.code = result->http, .reason = s.reason ? s.reason : ""};
    s.message = result->message;
    s.retry_after_s = result->retry_after_s;
    struct cause cause = {result->cause.reason, (char *)result->cause.field,
                          (char *)result->cause.message};
    struct causes causes = {&cause, 1, 1};
    /* A cause message that fills its array was truncated. It is left out, and the status derives a cause from the full
     * message. */
    bool cut = result->http == 422 && strlen(cause.message) + 1 == sizeof result->cause.message;
    if (cause.reason && !cut) s.causes = &causes;
    struct mp refusal = doc_path(result->notes, "refusal");
    struct str whole = mp_str(mp_get(refusal, "message"));
    mem_auto char *message = whole.n ? mem_strndup(whole.p, whole.n) : NULL;
    if (message) s.message = message;
    s.foreign_details = mp_get(refusal, "details");
    int64_t wait_s = mp_i64(mp_get(s.foreign_details, "retryAfterSeconds"), 0);
    if (wait_s > 0 && wait_s <= INT32_MAX) s.retry_after_s = (unsigned)wait_s;
    if (!s.retry_after_s && result->http == 429) s.retry_after_s = 1;
    reply_status(r, &s);
}

void reply_warn(struct request *r, struct str text)
{
    /* Node.js rejects more than 16 KB of headers in total. */
    enum { TEXT_MAX = 1024, HEADERS_MAX = 4096 };
    buf_auto struct buf shown = BUF_INIT, line = BUF_INIT;
    size_t n = text.n < TEXT_MAX ? text.n : TEXT_MAX;
    r->warned = true;
    if (r->headers.len >= HEADERS_MAX) return;
    /* Do not split a UTF-8 character. */
    while (n && n < text.n && ((unsigned char)text.p[n] & 0xc0) == 0x80) n--;
    buf_append(&shown, text.p, n);
    if (n < text.n) buf_puts(&shown, "...");
    status_put_warning(buf_str(&shown), &line);
    /* Skip duplicates: a restarted request, such as an apply that turns into a create, repeats its warnings. */
    if (!r->headers.len || !memmem(r->headers.data, r->headers.len, line.data, line.len))
        buf_append(&r->headers, line.data, line.len);
}
