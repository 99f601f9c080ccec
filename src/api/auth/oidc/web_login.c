#include "api/auth/oidc/web_login.h"

#include "api/auth/oidc/issuer_keys.h"
#include "api/auth/oidc/provider_client.h"
#include "api/server/reply.h"
#include "base/mem.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#include <uv.h>

enum {
    /* Anybody can make a master call the provider, so the calls are limited. */
    LOGINS_PER_SECOND = 10,
    LOGINS_BURST = 50,
    LOGINS_RUNNING_MAX = 64,
    LOGIN_MS = 10 * 1000,
    LOGIN_RESPONSE_MAX = 256 << 10,
};

struct code_exchange {
    struct list link;
    struct web_login *owner; /* The owner, or NULL once it has canceled the exchange. */
    struct request *request;
    char *url;
    struct tls_config *tls; /* The configuration is valid as long as there is an owner. */
    struct buf headers, form;
    /* The client's secret and its encoding in the request, or NULL. Neither may be passed on to the browser. */
    char *secret, *encoded_secret;
    bool has_origin; /* `headers` has an Origin header. */
    struct http_proxy proxy;
    struct http_client *client;
    struct http_call *call; /* The call, or NULL once it is canceled. */
    int status;
    struct buf response;
};

void web_login_init(struct web_login *w)
{
    list_init(&w->exchanges);
    w->rate = rate_limit_full(LOGINS_PER_SECOND, LOGINS_BURST);
}

static void exchange_cancel(struct code_exchange *e)
{
    if (e->call) http_call_cancel(e->call);
    e->call = NULL;
}

void web_login_cancel(struct web_login *w)
{
    for (struct list *it; (it = list_shift(&w->exchanges));) {
        struct code_exchange *e = container_of(it, struct code_exchange, link);
        e->owner = NULL;
        exchange_cancel(e);
    }
    w->running = 0;
}

/* The response bypasses reply_json, which would pass a token to the audit log. */
static void login_reply(struct request *r, struct record_field record)
{
    buf_auto struct buf json = BUF_INIT;
    record_write_json(&json, record);
    http_reply(r->x, 200, "application/json", "Cache-Control: no-store\r\n", json.data, json.len);
}

/* Returns a field of the provider's refusal, unless it quotes the client's secret. */
static struct str refusal_text(const struct code_exchange *e, struct mp refusal, const char *field)
{
    const struct str text = mp_str(mp_get(refusal, field));
    const char *const secrets[] = {e->secret, e->encoded_secret};
    for (size_t i = 0; e->secret && text.n && i < COUNT_OF(secrets); i++)
        if (memmem(text.p, text.n, secrets[i], strlen(secrets[i])))
            return STR("(a text that contains the client's secret)");
    return text;
}

/* Google refuses a missing secret as an invalid request, and names the parameter. */
static const char *refusal_advice(const struct code_exchange *e, struct str code,
                                  struct str description)
{
    if (e->has_origin)
        return " (register the redirect URL for the platform Web, and set web-ui-client-secret)";
    if (!str_is(code, "invalid_client") && !str_is(code, "unauthorized_client") &&
        !str_starts(description, "client_secret"))
        return "";
    return e->secret ? " (check the setting web-ui-client-secret, which may have expired)"
                     : " (set web-ui-client-secret, or register a public client)";
}

static void exchange_reply(struct code_exchange *e, struct mp root, const struct error *outcome)
{
    const struct str token = mp_str(mp_get(root, "id_token")),
                     code = refusal_text(e, root, "error"),
                     description = refusal_text(e, root, "error_description");
    if (outcome->code)
        reply_error(e->request, 502, NULL, "the master gets no response from the provider: %s",
                    outcome->text);
    else if (e->status == 200 && token.n)
        login_reply(e->request, RECORD(FIELD_TEXT("token", token)));
    else if (code.n)
        reply_error(e->request, 400, NULL, "the provider refuses the login: %.*s%s%.*s%s",
                    STR_ARGS(code), description.n ? ": " : "", STR_ARGS(description),
                    refusal_advice(e, code, description));
    else
        reply_error(e->request, 502, NULL, "the provider responds with status %d and no ID token",
                    e->status);
}

static void exchange_on_status(struct http_call *c, int status, struct str content_type)
{
    (void)content_type;
    ((struct code_exchange *)http_call_data(c))->status = status;
}

static void exchange_on_body(struct http_call *c, const void *bytes, size_t n)
{
    struct code_exchange *e = http_call_data(c);
    if (e->response.len + n <= LOGIN_RESPONSE_MAX)
        buf_append(&e->response, bytes, n);
    else
        exchange_cancel(e);
}

/* Entra ID redeems the code of a single-page application only with an Origin header, and that of any other client only
 * without one. Nothing but its refusal tells the two apart. */
static bool exchange_lacks_origin(const struct code_exchange *e, struct mp refusal)
{
    return !e->has_origin && !e->secret &&
           str_starts(mp_str(mp_get(refusal, "error_description")), "AADSTS9002327:");
}

static void exchange_send(struct code_exchange *e);

static void exchange_on_done(struct http_call *c, const struct error *outcome)
{
    struct code_exchange *e = http_call_data(c);
    buf_auto struct buf packed = BUF_INIT;
    /* A response that is not JSON has no ID token, and is reported with its status. */
    if (json_parse(str_not_null(e->response.data), e->response.len, &packed, NULL))
        buf_clear(&packed);
    const struct mp root = mp_read_buf(&packed);
    if (e->owner && e->request->x && exchange_lacks_origin(e, root)) {
        buf_printf(&e->headers, "Origin: https://%.*s\r\n", STR_ARGS(request_host(e->request)));
        e->has_origin = true;
        http_client_close(e->client);
        exchange_send(e);
        return;
    }
    if (e->request->x) exchange_reply(e, root, outcome);
    if (e->owner) {
        list_remove(&e->link);
        e->owner->running--;
    }
    request_unref(e->request);
    http_client_close(e->client);
    http_proxy_free(&e->proxy);
    buf_free(&e->response);
    buf_free(&e->headers);
    buf_free(&e->form);
    mem_free(e->url);
    mem_free(e->secret);
    mem_free(e->encoded_secret);
    mem_free(e);
}

static void exchange_send(struct code_exchange *e)
{
    static const struct http_call_events events = {
        .status = exchange_on_status, .body = exchange_on_body, .done = exchange_on_done};
    buf_auto struct buf target = BUF_INIT;
    buf_clear(&e->response);
    e->client =
        provider_client_new(e->request->api->options.loop, e->url, e->tls, &e->proxy, &target);
    e->call = http_call(e->client, "POST", target.data, e->headers.data, e->form.data, e->form.len,
                        LOGIN_MS, &events, e);
}

/* Names the client, and authenticates it if it has a secret (RFC 6749, section 2.3.1). With a header, the form must not
 * name the client too, because some providers take that for a second set of credentials. */
static void exchange_add_client(struct code_exchange *e, const struct web_login_provider *p)
{
    buf_auto struct buf id = BUF_INIT, secret = BUF_INIT, basic = BUF_INIT;
    http_put_escaped(str_of(p->client_id), "", &id);
    if (!p->client_secret) {
        buf_printf(&e->form, "&client_id=%s", id.data);
        return;
    }
    e->secret = mem_strdup(p->client_secret);
    http_put_escaped(str_of(e->secret), "", &secret);
    if (issuer_keys_secret_method(p->keys) == SECRET_BY_POST) {
        buf_printf(&e->form, "&client_id=%s&client_secret=%s", id.data, secret.data);
        e->encoded_secret = buf_detach(&secret);
        return;
    }
    buf_printf(&id, ":%s", secret.data);
    base64_encode(buf_str(&id), &basic);
    buf_printf(&e->headers, "Authorization: Basic %s\r\n", basic.data);
    e->encoded_secret = buf_detach(&basic);
}

static bool login_put_form(struct str json, struct buf *form)
{
    static const struct {
        const char *field, *parameter;
    } parameters[] = {{.field = "code", .parameter = "code"},
                      {.field = "verifier", .parameter = "code_verifier"},
                      {.field = "redirectUri", .parameter = "redirect_uri"}};
    buf_auto struct buf packed = BUF_INIT;
    if (json_parse(str_not_null(json.p), json.n, &packed, NULL)) return false;
    buf_puts(form, "grant_type=authorization_code");
    for (size_t i = 0; i < COUNT_OF(parameters); i++) {
        struct str value = mp_str(mp_get(mp_read_buf(&packed), parameters[i].field));
        if (!value.n) return false;
        buf_printf(form, "&%s=", parameters[i].parameter);
        http_put_escaped(value, "", form);
    }
    return true;
}

static void login_redeem(struct web_login *w, const struct web_login_provider *p, const char *url,
                         struct request *r)
{
    uv_loop_t *loop = r->api->options.loop;
    buf_auto struct buf form = BUF_INIT;
    if (!login_put_form(http_body(r->x), &form)) {
        reply_error(r, 400, NULL, "send JSON with code, verifier and redirectUri");
    } else if (w->running >= LOGINS_RUNNING_MAX || !rate_limit_take(&w->rate, uv_now(loop))) {
        reply_error(r, 429, NULL, "too many people are logging in; try again");
    } else {
        struct code_exchange *e = mem_new(struct code_exchange);
        *e = (struct code_exchange){.owner = w,
                                    .request = request_ref(r),
                                    .url = mem_strdup(url),
                                    .tls = issuer_keys_tls(p->keys)};
        list_push(&w->exchanges, &e->link);
        w->running++;
        buf_printf(&e->headers, "%sContent-Type: application/x-www-form-urlencoded\r\n",
                   provider_headers);
        buf_append(&e->form, form.data, form.len);
        exchange_add_client(e, p);
        exchange_send(e);
    }
}

void web_login_serve(struct web_login *w, const struct web_login_provider *p, struct request *r)
{
    bool redeems = str_is(http_method(r->x), "POST");
    const char *url = !p->authenticator ? NULL
                      : redeems         ? issuer_keys_endpoint(p->keys, ENDPOINT_TOKEN)
                                        : issuer_keys_endpoint(p->keys, ENDPOINT_AUTHORIZATION);
    if (!redeems && !str_is(http_method(r->x), "GET"))
        reply_no_such_method(r);
    else if (!p->client_id && !redeems)
        login_reply(r, RECORD(FIELD_NONE));
    else if (!p->authenticator)
        reply_error(r, 503, NULL,
                    "no OIDC issuer in the authentication configuration lists --web-ui-client-id "
                    "as an audience");
    else if (!url)
        reply_error(r, 503, NULL,
                    "the master cannot reach the provider, or the provider offers no login page; "
                    "see 'logship status'");
    else if (p->client_secret && issuer_keys_secret_method(p->keys) == SECRET_NOT_ACCEPTED)
        reply_error(r, 503, NULL,
                    "the provider announces neither client_secret_basic nor client_secret_post; "
                    "remove the setting web-ui-client-secret, and register a public client");
    else if (redeems)
        login_redeem(w, p, url, r);
    else
        login_reply(r, RECORD(FIELD_TEXT("authorizationEndpoint", url),
                              FIELD_TEXT("clientId", p->client_id), FIELD_TEXT("scope", p->scope)));
}
