#include "node/probes/probe_run.h"

#include "base/mem.h"
#include "node/cri/grpc.h"
#include "node/host/seconds.h"
#include "node/probes/probe_http.h"
#include "proto/object/named.h"
#include "proto/schema/kubernetes_version.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define AGENT_VERSION "1." KUBERNETES_MINOR

enum { REDIRECTS_MAX = 10, EXEC_ANSWER_MS = 3000 };

/* --- messages --- */

/* Truncates and sanitizes a container's output, because it goes into Events, which must be valid UTF-8. */
static void text_add(struct buf *out, struct str bytes)
{
    size_t space = out->len < PROBE_TEXT_MAX ? PROBE_TEXT_MAX - out->len : 0, start = out->len;
    if (bytes.n > space) {
        bytes.n = space;
        while (bytes.n && ((unsigned char)bytes.p[bytes.n] & 0xc0) == 0x80) bytes.n--;
    }
    if (!bytes.n) return;
    buf_append(out, bytes.p, bytes.n);
    bool utf8 = str_is_utf8(bytes);
    for (size_t i = start; i < out->len; i++) {
        unsigned char c = (unsigned char)out->data[i];
        if ((!utf8 && c >= 0x80) || !c) out->data[i] = '?';
    }
}

static enum probe_result bad(struct buf *text, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
static enum probe_result bad(struct buf *text, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    buf_vprintf(text, format, args);
    va_end(args);
    return PROBE_BAD;
}

/* --- the target address --- */

/* A port is a number, or the name of one of the container's ports. */
static bool port_find(const struct probe_call *call, struct mp port, unsigned *out)
{
    struct str name = mp_str(port);
    int64_t number = mp_i64(port, 0);
    struct mp ports = mp_get(call->container, "ports");
    if (name.n && !str_to_i64(name, &number))
        number = mp_i64(mp_get(named_item(ports, name), "containerPort"), 0);
    *out = (unsigned)number;
    return number > 0 && number < 65536;
}

static enum probe_result port_unknown(struct mp port, struct buf *text)
{
    struct str name = mp_str(port);
    if (name.n)
        buf_printf(text, "port %.*s not found", STR_ARGS(name));
    else
        buf_printf(text, "invalid port number: %lld", (long long)mp_i64(port, 0));
    return PROBE_ERROR;
}

static const char *host_of(const struct probe_call *call, struct mp action, char out[256])
{
    struct str host = mp_str(mp_get(action, "host"));
    snprintf(out, 256, "%.*s", (int)(host.n ? host.n : strlen(call->pod_ip)),
             host.n ? host.p : call->pod_ip);
    return out;
}

/* --- the kinds of handlers --- */

static enum probe_result run_tcp(const struct probe_call *call, struct mp action, struct buf *text)
{
    char host[256];
    unsigned port;
    struct error err = {0};
    struct patience patience = patience_of(call->timeout_ms, call->cancel);
    int fd;
    if (call->hook) return bad(text, "invalid handler: tcpSocket is not a hook");
    if (!port_find(call, mp_get(action, "port"), &port))
        return port_unknown(mp_get(action, "port"), text);
    int rc = probe_dial(host_of(call, action, host), port, &patience, &fd, &err);
    if (rc == 0) return close(fd), PROBE_GOOD;
    buf_puts(text, err.text);
    return rc == E_GONE ? PROBE_ERROR : PROBE_BAD;
}

static bool is_header_name(struct str name)
{
    for (size_t i = 0; i < name.n; i++)
        if (!isalnum((unsigned char)name.p[i]) &&
            (!name.p[i] || !strchr("!#$%&'*+-.^_`|~", name.p[i])))
            return false;
    return name.n > 0;
}

static bool is_header_value(struct str value)
{
    for (size_t i = 0; i < value.n; i++) {
        unsigned char c = (unsigned char)value.p[i];
        if ((c < ' ' && c != '\t') || c == 0x7f) return false;
    }
    return true;
}

static bool header_is(struct mp header, const char *name)
{
    struct str own = mp_str(mp_get(header, "name"));
    return own.n == strlen(name) && !strncasecmp(own.p, name, own.n);
}

/* Appends the request's headers. A header in the probe's spec replaces the default header of that name, and an empty
 * value removes Accept or User-Agent. Returns false if a header is invalid. */
static bool headers_write(const struct probe_call *call, const struct probe_url *url,
                          struct mp given, struct buf *out)
{
    bool host = false, agent = false, accept = false;
    mp_each(it, given) {
        struct str name = mp_str(mp_get(it.value, "name")),
                   value = mp_str(mp_get(it.value, "value"));
        if (!is_header_name(name) || !is_header_value(value)) return false;
        bool usual = header_is(it.value, "Accept") || header_is(it.value, "User-Agent");
        agent = agent || header_is(it.value, "User-Agent");
        accept = accept || header_is(it.value, "Accept");
        if (header_is(it.value, "Host") && (host || !value.n)) continue;
        host = host || header_is(it.value, "Host");
        if (value.n || !usual) buf_printf(out, "%.*s: %.*s\r\n", STR_ARGS(name), STR_ARGS(value));
    }
    bool v6 = strchr(url->host, ':');
    if (!host)
        buf_printf(out, "Host: %s%s%s:%u\r\n", v6 ? "[" : "", url->host, v6 ? "]" : "", url->port);
    if (!agent)
        buf_printf(out, "User-Agent: kube-%s/" AGENT_VERSION "\r\n",
                   call->hook ? "lifecycle" : "probe");
    if (!accept) buf_puts(out, "Accept: */*\r\n");
    return true;
}

static enum probe_result http_failed(const struct probe_url *url, const struct error *err,
                                     struct buf *text)
{
    buf_puts(text, "Get \"");
    probe_url_write(url, text);
    buf_printf(text, "\": %s",
               err->code == E_TIMEOUT ? "context deadline exceeded (Client.Timeout exceeded while "
                                        "awaiting headers)"
                                      : err->text);
    return err->code == E_GONE ? PROBE_ERROR : PROBE_BAD;
}

static enum probe_result http_judge(const struct probe_call *call,
                                    const struct probe_answer *answer, struct buf *text)
{
    if (!call->hook && (answer->status < 200 || answer->status >= 400))
        return bad(text, "HTTP probe failed with statuscode: %u", answer->status);
    bool redirected = !call->hook && answer->status >= 300;
    if (redirected) buf_puts(text, "Probe terminated redirects, Response body: ");
    text_add(text, buf_str(&answer->body));
    return redirected ? PROBE_WARNING : PROBE_GOOD;
}

/* Updates `url` and returns true for a redirect to the same host. A redirect to another host is not followed, and
 * counts as success with a warning. */
static bool http_follow(struct probe_url *url, const struct probe_answer *answer)
{
    struct probe_url next;
    bool redirect = answer->status == 301 || answer->status == 302 || answer->status == 303 ||
                    answer->status == 307 || answer->status == 308;
    if (!redirect || !probe_url_follow(url, buf_str(&answer->location), &next)) return false;
    bool same = !strcasecmp(next.host, url->host);
    struct probe_url old = same ? *url : next;
    if (same) *url = next;
    probe_url_free(&old);
    return same;
}

static enum probe_result http_run(const struct probe_call *call, struct mp action,
                                  struct probe_url *url, struct buf *text)
{
    struct patience patience = patience_of(call->timeout_ms, call->cancel);
    for (int i = 0; i < REDIRECTS_MAX; i++) {
        struct buf buf_auto headers = BUF_INIT;
        struct probe_answer answer = {0};
        struct error err = {0};
        if (!headers_write(call, url, mp_get(action, "httpHeaders"), &headers))
            return bad(text, "net/http: invalid header in httpHeaders");
        if (probe_get(url, buf_str(&headers), &patience, &answer, &err) < 0)
            return http_failed(url, &err, text);
        bool again = http_follow(url, &answer);
        enum probe_result result = again ? PROBE_GOOD : http_judge(call, &answer, text);
        probe_answer_free(&answer);
        if (!again) return result;
    }
    return bad(text, "stopped after %d redirects", REDIRECTS_MAX);
}

static enum probe_result run_http(const struct probe_call *call, struct mp action, struct buf *text)
{
    struct str scheme = mp_str(mp_get(action, "scheme"));
    /* The only scheme with five letters is HTTPS. */
    struct probe_url url = {.tls = scheme.n == 5};
    if (!port_find(call, mp_get(action, "port"), &url.port))
        return port_unknown(mp_get(action, "port"), text);
    host_of(call, action, url.host);
    probe_target_write(mp_str(mp_get(action, "path")), &url.target);
    enum probe_result result = http_run(call, action, &url, text);
    probe_url_free(&url);
    return result;
}

static enum probe_result grpc_failed(const char *address, const struct error *err, struct buf *text)
{
    static const char name[] = "grpc.health.v1.Health";
    switch (err->code) {
    case E_GONE:
        buf_puts(text, err->text);
        return PROBE_ERROR;
    case E_TIMEOUT:
        return bad(text, "timeout: health rpc did not complete in time: %s", err->text);
    case E_UNSUPPORTED:
        return bad(text, "error: this server does not implement the grpc health protocol (%s): %s",
                   name, err->text);
    case E_CLOSED:
        return bad(text, "error: failed to connect service at \"%s\": %s", address, err->text);
    default:
        return bad(text, "error: health rpc probe failed: %s", err->text);
    }
}

static enum probe_result run_grpc(const struct probe_call *call, struct mp action, struct buf *text)
{
    char address[PROBE_ADDRESS];
    unsigned port;
    struct buf buf_auto message = BUF_INIT, answer = BUF_INIT;
    struct error err = {0};
    if (!port_find(call, mp_get(action, "port"), &port))
        return port_unknown(mp_get(action, "port"), text);
    if (!probe_address(call->pod_ip, port, address))
        return bad(text, "%s is not a valid address", call->pod_ip);
    struct str service = mp_str(mp_get(action, "service"));
    mem_auto char *name = mem_strndup(service.n ? service.p : "", service.n);
    Cri__HealthCheckRequest check = CRI__HEALTH_CHECK_REQUEST__INIT;
    check.service = name;
    size_t n = cri__health_check_request__get_packed_size(&check);
    cri__health_check_request__pack(&check, (uint8_t *)buf_reserve(&message, n));
    const struct grpc_request request = {.address = address,
                                         .path = "/grpc.health.v1.Health/Check",
                                         .message = {message.data, n},
                                         .user_agent = "kube-probe/" AGENT_VERSION,
                                         .timeout_ms = call->timeout_ms,
                                         .cancel = call->cancel};
    if (grpc_call(&request, &answer, &err) < 0) return grpc_failed(address, &err, text);
    Cri__HealthCheckResponse *health = cri__health_check_response__unpack(
        NULL, answer.len, (const uint8_t *)(answer.len ? answer.data : ""));
    int status = health ? (int)health->status : -1;
    cri_answer_free(health);
    if (status == CRI__HEALTH_STATUS__HEALTH_SERVING)
        return buf_puts(text, "service healthy"), PROBE_GOOD;
    static const char *const names[] = {"UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"};
    return bad(text, "service unhealthy (responded with \"%s\")",
               status >= 0 && status < 4 ? names[status] : "?");
}

static enum probe_result exec_judge(const struct probe_call *call, int rc, const struct error *err,
                                    const Cri__ExecSyncResponse *answer, struct buf *text)
{
    if (rc == E_TIMEOUT) return bad(text, "command timed out after %us", call->timeout_ms / 1000);
    if (rc < 0) return buf_puts(text, err->text), PROBE_ERROR;
    text_add(text, (struct str){(const char *)answer->stdout.data, answer->stdout.len});
    text_add(text, (struct str){(const char *)answer->stderr.data, answer->stderr.len});
    return answer->exit_code ? PROBE_BAD : PROBE_GOOD;
}

/* The runtime kills the command at the timeout, but responds only after all of the command's background processes have
 * closed their output. That may never happen, so the call itself times out a little later. */
static enum probe_result run_exec(const struct probe_call *call, struct mp action, struct buf *text)
{
    Cri__ExecSyncRequest request = CRI__EXEC_SYNC_REQUEST__INIT;
    Cri__ExecSyncResponse *answer = NULL;
    struct mp command = mp_get(action, "command");
    struct error err = {0};
    const struct cri_options options = {
        .timeout_ms = call->timeout_ms ? call->timeout_ms + EXEC_ANSWER_MS : 0,
        .cancel = call->cancel};
    request.container_id = (char *)call->container_id;
    request.timeout = (call->timeout_ms + 999) / 1000;
    request.cmd = mem_zalloc(((size_t)command.count + 1) * sizeof *request.cmd);
    mp_each(it, command) {
        struct str word = mp_str(it.value);
        request.cmd[request.n_cmd++] = mem_strndup(word.n ? word.p : "", word.n);
    }
    int rc = cri_call(call->cri, CRI_EXEC_SYNC, &request, &options, &answer, &err);
    enum probe_result result = exec_judge(call, rc, &err, answer, text);
    cri_answer_free(answer);
    for (size_t i = 0; i < request.n_cmd; i++) mem_free(request.cmd[i]);
    mem_free(request.cmd);
    return result;
}

static enum probe_result run_sleep(const struct probe_call *call, struct mp action,
                                   struct buf *text)
{
    int64_t seconds = mp_i64(mp_get(action, "seconds"), 0);
    struct patience patience = patience_of(call->timeout_ms, call->cancel);
    struct patience asleep = patience_of(seconds > 0 ? seconds_to_ms(seconds) : 1, call->cancel);
    struct error err = {0};
    short ready;
    if (patience.end_ms && patience.end_ms < asleep.end_ms) asleep.end_ms = patience.end_ms;
    while (dial_wait(&asleep, -1, 0, -1, &ready, &err) == 0) {
    }
    if (err.code == E_TIMEOUT) return PROBE_GOOD;
    buf_puts(text, err.text);
    return PROBE_ERROR;
}

enum probe_result probe_run(const struct probe_call *call, struct buf *text)
{
    static const struct {
        const char *field;
        enum probe_result (*run)(const struct probe_call *, struct mp, struct buf *);
    } kinds[] = {{.field = "exec", .run = run_exec},
                 {.field = "httpGet", .run = run_http},
                 {.field = "tcpSocket", .run = run_tcp},
                 {.field = "grpc", .run = run_grpc},
                 {.field = "sleep", .run = run_sleep}};
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        struct mp action = mp_get(call->handler, kinds[i].field);
        if (action.type == MP_MAP) return kinds[i].run(call, action, text);
    }
    buf_puts(text, "missing probe handler");
    return PROBE_ERROR;
}
