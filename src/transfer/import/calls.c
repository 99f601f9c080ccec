#include "transfer/import/calls.h"

#include "base/mem.h"
#include "net/http_client/http_client.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "transfer/import/body.h"

#include <time.h>

enum {
    /* A page is small because it may consist of CRDs or Helm records of 1 MiB each. */
    PAGE_OBJECTS = 200,
    LIST_RESTARTS = 3,
    BUSY_TRIES = 30,
    BUSY_PAUSE_MS = 1000,
};

void import_pause(unsigned ms)
{
    nanosleep(&(struct timespec){ms / 1000, (long)(ms % 1000) * 1000000}, NULL);
}

/* A write gets 503 while the masters elect a leader. A read gets it from an aggregated API that is down, and waiting
 * would not help there. */
static bool is_busy(const struct session_call *call, int status)
{
    return status == 429 || (status == 503 && strcmp(call->method, "GET") != 0);
}

static int request(struct session *s, const struct session_call *call, struct session_answer *out,
                   struct error *err)
{
    int rc = session_request(s, call, out, err);
    if (!rc && out->status == 401) {
        rc = session_renew_credentials(s, err);
        if (!rc) rc = session_request(s, call, out, err);
        if (!rc && out->status == 401) return session_refusal(s, out, NULL, err);
    }
    for (unsigned n = 0; !rc && is_busy(call, out->status); n++) {
        if (n == BUSY_TRIES) return session_refusal(s, out, NULL, err);
        import_pause(BUSY_PAUSE_MS);
        rc = session_request(s, call, out, err);
    }
    /* A login page of a gateway must not pass for an empty list. */
    if (!rc && out->status / 100 == 2 && mp_read_buf(&out->packed).type != MP_MAP)
        return error_set(err, E_INVALID, "%s does not respond like a Kubernetes API server",
                         session_server(s));
    return rc;
}

int import_get(struct session *s, const char *path, struct session_answer *out, struct error *err)
{
    buf_auto struct buf deprecations = BUF_INIT;
    const struct session_call call = {.method = "GET", .path = path, .warnings = &deprecations};
    return request(s, &call, out, err);
}

int import_get_live(struct session *s, const struct import_item *i, struct session_answer *out,
                    struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    type_path(&i->type->api, i->ns, i->name, &path);
    return import_get(s, path.data, out, err);
}

int import_list(struct session *s, const char *path, const char *selector,
                void (*fn)(void *ctx, struct mp object), void *ctx, struct session_answer *last,
                struct error *err)
{
    struct str token = {0};
    for (unsigned restarts = 0;;) {
        buf_auto struct buf target = BUF_INIT;
        buf_printf(&target, "%s?limit=%d", path, PAGE_OBJECTS);
        if (selector) buf_puts(&target, "&labelSelector=");
        if (selector) http_put_escaped(str_of(selector), "", &target);
        if (token.n) buf_puts(&target, "&continue=");
        if (token.n) http_put_escaped(token, "", &target);
        int rc = import_get(s, target.data, last, err);
        if (!rc && last->status == 410 && restarts++ < LIST_RESTARTS) {
            token.n = 0;
            continue;
        }
        if (rc || last->status != 200) return rc;
        struct mp page = mp_read_buf(&last->packed);
        for (struct mp_iter it = mp_items(mp_get(page, "items")); mp_iter_next(&it);)
            fn(ctx, it.value);
        token = mp_str(mp_path(page, "metadata.continue"));
        if (!token.n) return 0;
    }
}

void import_write_free(struct import_write *w)
{
    buf_free(&w->body);
    buf_free(&w->dropped);
    buf_free(&w->warnings);
}

int import_send(struct session *s, struct import_write *w, struct session_answer *out,
                struct error *err)
{
    const struct import_item *i = w->item;
    buf_auto struct buf path = BUF_INIT, json = BUF_INIT;
    bool patches = !strcmp(w->method, "PATCH");
    type_path(&i->type->api, w->ns ? w->ns : i->ns, strcmp(w->method, "POST") ? i->name : NULL,
              &path);
    buf_printf(&path, "%s?fieldManager=" IMPORT_MANAGER "%s", w->subresource ? w->subresource : "",
               w->dry_run ? "&dryRun=All" : "");
    for (;;) {
        buf_clear(&json);
        buf_clear(&w->warnings);
        json_write(mp_read_buf(&w->body), &json);
        const struct session_call call = {.method = w->method,
                                          .path = path.data,
                                          .content_type = patches ? "application/merge-patch+json"
                                                                  : "application/json",
                                          .body = buf_str(&json),
                                          .quiet = true,
                                          .warnings = &w->warnings};
        int rc = request(s, &call, out, err);
        if (rc || out->status < 400 || patches || !import_is(i, "services") ||
            !import_drop_address(&w->body, mp_read_buf(&out->packed), &w->dropped))
            return rc;
    }
}

/* --- what the server says about a Secret --- */

static bool contains(struct str text, struct str part)
{
    /* A shorter value occurs in almost any text by chance. */
    enum { TELLING_LENGTH = 4 };
    return part.n >= TELLING_LENGTH && text.n && memmem(text.p, text.n, part.p, part.n);
}

static bool reveals_secret(const struct import_item *i, struct str text)
{
    if (!i || !import_is(i, "secrets")) return false;
    for (struct mp_iter it = mp_items(mp_get(i->source, "data")); mp_iter_next(&it);) {
        buf_auto struct buf value = BUF_INIT;
        base64_decode(mp_str(it.value), &value);
        if (contains(text, mp_str(it.value))) return true;
        for (struct str rest = buf_str(&value), line; value.len && str_split(&rest, '\n', &line);)
            if (contains(text, line)) return true;
    }
    return false;
}

#define WITHHELD "the message is withheld because it may quote the Secret"

/* Validators and webhooks quote values in any form, so only the server's own messages about permissions, quotas and
 * missing namespaces are shown for a Secret. */
static bool may_show(const struct import_item *i, int status, struct str message)
{
    if (!i || !import_is(i, "secrets")) return true;
    return (status == 403 || status == 404) && !contains(message, STR("webhook")) &&
           !contains(message, STR("Policy")) && !reveals_secret(i, message);
}

const char *import_rejection(struct import_plan *p, const struct import_item *i,
                             const struct session_answer *answer)
{
    struct mp status = mp_read_buf(&answer->packed);
    struct str message = mp_str(mp_get(status, "message"));
    buf_auto struct buf fields = BUF_INIT;
    if (!message.n) return import_text(p, "HTTP status %d", answer->status);
    if (may_show(i, answer->status, message)) return import_text(p, "%.*s", STR_ARGS(message));
    for (struct mp_iter it = mp_items(mp_path(status, "details.causes")); mp_iter_next(&it);) {
        struct str field = mp_str(mp_get(it.value, "field"));
        if (field.n && !reveals_secret(i, field))
            buf_printf(&fields, "%s%.*s", fields.len ? ", " : " for ", STR_ARGS(field));
    }
    return import_text(p, "HTTP status %d%.*s; " WITHHELD, answer->status,
                       STR_ARGS(buf_str(&fields)));
}

void import_note_write(struct import_plan *p, const struct import_write *w)
{
    if (w->dropped.len)
        import_note(&p->advice, w->item,
                    import_text(p, "gets a new address, because the target cannot assign %s",
                                w->dropped.data));
    for (struct str rest = buf_str(&w->warnings), line;
         w->warnings.len && str_split(&rest, '\n', &line);) {
        if (line.n && import_is(w->item, "secrets")) line = STR(WITHHELD);
        if (line.n)
            import_note(&p->advice, w->item, import_text(p, "warning: %.*s", STR_ARGS(line)));
    }
}
