#include "change/client/import/calls.h"

#include "change/client/import/body.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

/* Appends the UID of the kube-system namespace, which identifies a cluster, or nothing if it cannot be read. */
static void put_cluster_uid(struct session *s, struct buf *out)
{
    const struct session_call call = {.method = "GET", .path = "/api/v1/namespaces/kube-system"};
    session_answer_auto struct session_answer answer = {0};
    if (session_request(s, &call, &answer, &(struct error){0}) || answer.status != 200) return;
    const struct str uid = mp_str(mp_path(mp_read_buf(&answer.packed), "metadata.uid"));
    buf_append(out, uid.p, uid.n);
}

/* `kubectl proxy` gives the source another URL. Other sources are not compared by UID, because a restored copy or a
 * fork has the same one and is a useful source. */
static bool source_is_target(struct session *source, struct session *target)
{
    buf_auto struct buf from = BUF_INIT, to = BUF_INIT;
    if (strcmp(session_server(source), session_server(target)) == 0) return true;
    if (!str_starts(str_of(session_server(source)), "http://")) return false;
    put_cluster_uid(source, &from);
    put_cluster_uid(target, &to);
    return from.len && str_eq(buf_str(&from), buf_str(&to));
}

int import_open_clusters(struct access_options source, struct access_options target,
                         struct session **from, struct session **to, struct error *err)
{
    source.proxy = target.proxy = ACCESS_PROXY_REQUIRED;
    /* Two contexts of one file need only --kubeconfig. */
    if (!source.kubeconfig && source.context) source.kubeconfig = target.kubeconfig;
    int rc = session_open(&source, IMPORT_MANAGER, from, err);
    if (rc == E_UNSUPPORTED)
        return error_set(err, rc,
                         "the source needs a SOCKS or TLS proxy or an auth-provider, which this "
                         "command does not support: run 'kubectl proxy' for it, and pass "
                         "--from-server http://127.0.0.1:8001");
    if (rc) return error_wrap(err, rc, "the source");
    rc = session_open(&target, IMPORT_MANAGER, to, err);
    if (rc) return error_wrap(err, rc, "the target");
    /* A restored copy has the CA of the original, so either side could otherwise fail over to the other. */
    if (session_shares_master(*from, *to)) {
        session_stop_failover(*from);
        session_stop_failover(*to);
    }
    if (!source_is_target(*from, *to)) return 0;
    return error_set(err, E_INVALID,
                     "the source and the target are both %s; name the target with --context or "
                     "--kubeconfig",
                     session_server(*to));
}

/* These statuses outlast the session's retries only if the whole cluster is unusable, so they end the import. A read
 * also gets 503 from an aggregated API that is down. */
static bool ends_import(int status, bool is_write)
{
    return status < 300 || status == 401 || status == 429 || (status == 503 && is_write);
}

int import_get(struct session *s, const char *path, struct session_answer *out, struct error *err)
{
    buf_auto struct buf deprecations = BUF_INIT;
    int rc = session_fetch(s, SESSION_CALL(.path = path, .warnings = &deprecations), out, err);
    return ends_import(out->status, false) ? rc : 0;
}

int import_get_live(struct session *s, const struct import_item *i, struct session_answer *out,
                    struct error *err)
{
    buf_auto struct buf path = BUF_INIT;
    type_path(&i->type->api, i->ns, i->name, &path);
    return import_get(s, path.data, out, err);
}

int import_list(struct session *s, const char *path, const char *selector,
                int (*fn)(void *ctx, struct mp object, struct error *err), void *ctx,
                struct session_answer *last, struct error *err)
{
    buf_auto struct buf target = BUF_INIT, deprecations = BUF_INIT;
    buf_puts(&target, path);
    session_put_param(&target, "labelSelector", selector);
    int rc = session_list(s, SESSION_CALL(.path = target.data, .warnings = &deprecations),
                          &(struct session_listing){.item = fn, .ctx = ctx}, last, err);
    return ends_import(last->status, false) ? rc : 0;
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
        int rc = session_fetch(s, &call, out, err);
        if (ends_import(out->status, true)) return rc;
        if (out->status < 400 || patches || !import_is(i, kind_service) ||
            !import_drop_address(&w->body, mp_read_buf(&out->packed), &w->dropped))
            return 0;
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
    if (!i || !import_is(i, kind_secret)) return false;
    mp_each(it, mp_get(i->source, "data")) {
        buf_auto struct buf value = BUF_INIT;
        if (!base64_decode(mp_str(it.value), &value) || contains(text, mp_str(it.value)))
            return true;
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
    if (!i || !import_is(i, kind_secret)) return true;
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
    mp_each(it, mp_path(status, "details.causes")) {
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
        if (line.n && import_is(w->item, kind_secret)) line = STR(WITHHELD);
        if (line.n)
            import_note(&p->advice, w->item, import_text(p, "warning: %.*s", STR_ARGS(line)));
    }
}
