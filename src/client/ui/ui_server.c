#include "client/ui/ui_server.h"

#include "api/auth/credentials/websocket_token.h"
#include "api/encoding/status.h"
#include "api/page/page.h"
#include "base/mem.h"
#include "client/credentials.h"
#include "client/session.h"
#include "client/ui/ui_guard.h"
#include "net/http_client/http_client.h"
#include "net/http_forward/http_forward.h"
#include "version.h"

#include <sodium.h>

enum { UI_SILENCE_MS = 60 * 1000, UI_STREAM_SILENCE_MS = 4 * 60 * 60 * 1000 };

struct ui_server {
    struct uv_loop_s *loop;
    struct http_server *http;
    struct kubeconfig *files;
    struct kube_access access;
    struct server_url url;
    struct credentials credentials;
    char secret[UI_SECRET_TEXT];
    char *link;
};

/* The state of one request that is being forwarded to the master. */
struct ui_forwarding {
    struct ui_server *server;
    /* The request was rejected with status 401, and this is the retry with reloaded credentials. */
    bool renewed;
    struct http_exchange *again;
};

static void ui_refuse(struct http_exchange *x, int status, const char *why)
{
    buf_auto struct buf json = BUF_INIT;
    status_put(&(struct status){.code = status, .message = why}, &json);
    http_reply(x, status, "application/json", NULL, json.data, json.len);
}

/* --- Forwarding requests --- */

static enum http_forward_action ui_response(void *ctx, int status, struct buf *headers)
{
    const struct ui_forwarding *p = ctx;
    /* The web UI needs the master's URL for shareable links, because this machine's address is useless to other
     * people. */
    buf_printf(headers, "Logship-Server: https://%s%s\r\n", p->server->url.address,
               p->server->url.prefix);
    /* The web UI names the cluster as the user knows it. */
    buf_puts(headers, "Logship-Context: ");
    http_put_escaped(str_of(p->server->access.context), "", headers);
    buf_puts(headers, "\r\n");
    return status == 401 ? FORWARD_REFUSE : FORWARD_PASS;
}

static void ui_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                       const struct error *err)
{
    struct ui_forwarding *p = ctx;
    (void)text;
    if (status == 401 && !p->renewed) {
        p->again = x;
        return;
    }
    mem_auto char *why =
        status == 401
            ? mem_printf("%s does not know who you are: the certificate or token of the kubeconfig "
                         "has expired, or is of another cluster.",
                         p->server->access.server)
            : mem_printf("%s does not answer: %s", p->server->access.server, err->text);
    ui_refuse(x, status == 401 ? 403 : 502, why);
}

static void ui_pass(struct ui_server *s, struct http_exchange *x, bool renewed);

/* After status 401, reloads the credentials and retries the request. Tokens from credential plugins may last only
 * minutes. */
static void ui_ended(void *ctx)
{
    struct ui_forwarding *p = ctx;
    struct ui_server *s = p->server;
    struct http_exchange *x = p->again;
    mem_free(p);
    if (!x) return;
    struct credentials fresh = {0};
    struct error err = {0};
    if (credentials_load(&s->access, s->url.secure, &fresh, &err)) {
        credentials_free(&fresh);
        ui_refuse(x, 403, err.text);
        return;
    }
    /* The old credentials are not freed, because other requests may still use them. */
    s->credentials = fresh;
    ui_pass(s, x, true);
}

static void ui_pass(struct ui_server *s, struct http_exchange *x, bool renewed)
{
    static const char *const of_browser[] = {"user-agent", "origin", "referer", "cookie", NULL};
    struct str target = http_target(x);
    bool streams = http_wants_websocket(x) || str_is(http_param(x, "follow"), "true");
    struct ui_forwarding *p = mem_new(struct ui_forwarding);
    *p = (struct ui_forwarding){.server = s, .renewed = renewed};
    mem_auto char *path = mem_printf("%s%.*s", s->url.prefix, STR_ARGS(target));
    buf_auto struct buf headers = BUF_INIT;
    buf_puts(&headers, "User-Agent: logship-ui/" LOGSHIP_VERSION "\r\n");
    buf_append(&headers, s->credentials.headers.data, s->credentials.headers.len);
    http_forward(
        x, &(struct http_forward_options){.loop = s->loop,
                                          .address = s->url.address,
                                          .tls = s->credentials.tls,
                                          .tls_name = s->access.tls_server_name,
                                          .target = path,
                                          .host = s->url.address,
                                          .headers = headers.data,
                                          .without = of_browser,
                                          .idle_ms = streams ? UI_STREAM_SILENCE_MS : UI_SILENCE_MS,
                                          .ctx = p,
                                          .response = ui_response,
                                          .refused = ui_refused,
                                          .ended = ui_ended});
}

/* --- Handling browser requests --- */

static void ui_handle(void *ctx, struct http_exchange *x)
{
    struct ui_server *s = ctx;
    /* A WebSocket request carries the secret in its subprotocols. */
    const char *why = websocket_token_move(x);
    const struct ui_caller caller = {http_header(x, "Host"), http_header(x, "Origin"),
                                     http_header(x, "Authorization")};
    struct str path = http_path(x), protocol;
    bool page = str_starts(path, PAGE_ROOT) || str_is(path, "/") || str_is(path, "/logship/ui");
    if (!why) why = page ? ui_guard_page(&caller) : ui_guard_api(&caller, s->secret);
    if (!why && !page && http_wants_upgrade(x, &protocol))
        why = ui_guard_upgrade(&caller, path, http_wants_websocket(x));
    if (why)
        ui_refuse(x, 403, why);
    else if (page)
        page_reply(x, path);
    else if ((why = ui_guard_method(http_method(x), path)))
        ui_refuse(x, 405, why);
    else
        ui_pass(s, x, false);
}

int ui_server_start(struct ui_server **out, const struct ui_server_options *options,
                    struct error *err)
{
    unsigned char random[(UI_SECRET_TEXT - 1) / 2];
    struct ui_server *s = mem_new(struct ui_server);
    s->loop = options->loop;
    s->files = kubeconfig_new();
    randombytes_buf(random, sizeof random);
    sodium_bin2hex(s->secret, sizeof s->secret, random, sizeof random);
    int rc = access_find(options->access, s->files, &s->access, err);
    if (!rc) rc = server_url_parse(s->access.server, &s->url, err);
    if (!rc) rc = credentials_load(&s->access, s->url.secure, &s->credentials, err);
    if (rc) return rc;
    mem_auto char *address = mem_printf("127.0.0.1:%u", options->port);
    rc = http_server_start(&s->http,
                           &(struct http_server_options){
                               .loop = s->loop, .address = address, .handle = ui_handle, .ctx = s},
                           err);
    if (rc) return rc;
    s->link = mem_printf("http://%s" PAGE_ROOT "#token=%s%s%s", http_server_address(s->http),
                         s->secret, options->view ? "&" : "", options->view ? options->view : "");
    *out = s;
    return 0;
}

const char *ui_server_link(const struct ui_server *s)
{
    return s->link;
}

const char *ui_server_cluster(const struct ui_server *s)
{
    return s->access.server;
}
