/* Serves exec, attach and port forwarding. The runtime provides a single-use URL, and the client's request is forwarded
 * there unchanged. */
#include "node/server/server_internal.h"

#include "base/arena.h"
#include "net/http_forward/http_forward.h"

struct stream {
    struct arena *arena; /* The arena owns this struct and everything that it points to. */
    struct node_server *server;
    struct http_exchange *x; /* The HTTP exchange, or NULL if the client has disconnected. */
    struct stream_request request;
};

static void stream_on_client_end(struct http_exchange *x, void *data)
{
    (void)x;
    ((struct stream *)data)->x = NULL;
}

static void stream_refused(void *ctx, struct http_exchange *x, int status, struct str text,
                           const struct error *err)
{
    (void)ctx;
    if (err->code)
        server_refuse(x, 500, "the container runtime cannot be reached: %s", err->text);
    else
        server_refuse(x, status < 400 ? 500 : status, "%.*s", STR_ARGS(text));
}

static void stream_ended(void *ctx)
{
    (void)ctx;
}

/* The runtime should have upgraded the connection. Any other response is withheld, and stream_refused reports it. */
static enum http_forward_action stream_on_response(void *ctx, int status, struct buf *headers)
{
    (void)ctx, (void)status, (void)headers;
    return FORWARD_REFUSE;
}

static void stream_forward(struct stream *s, const char *url)
{
    static const char scheme[] = "http://";
    struct http_exchange *x = s->x;
    const char *host = url + strlen(scheme), *path = strchr(host, '/');
    if (!str_starts(str_of(url), scheme) || !path) {
        http_set_data(x, NULL, NULL);
        server_refuse(x, 500, "the container runtime answered with an unknown URL");
        return;
    }
    mem_auto char *address = mem_strndup(host, (size_t)(path - host));
    struct http_forward_options options = {
        .loop = s->server->options.loop,
        .address = address,
        .target = path,
        .host = address,
        .idle_ms = SERVER_IDLE_MS,
        .response = stream_on_response,
        .refused = stream_refused,
        .ended = stream_ended,
    };
    http_forward(x, &options);
}

static void stream_with_url(void *arg, const char *url, const struct error *err)
{
    struct stream *s = arg;
    if (s->x && url) {
        stream_forward(s, url);
    } else if (s->x) {
        http_set_data(s->x, NULL, NULL);
        server_refuse_error(s->x, err);
    }
    arena_free(s->arena);
}

/* --- the request --- */

static struct str stream_copy(struct stream *s, struct str text)
{
    return (struct str){arena_text(s->arena, text), text.n};
}

static void stream_read_command(struct stream *s)
{
    struct stream_request *r = &s->request;
    while (http_param_at(s->x, "command", r->command_count).p) r->command_count++;
    r->command = arena_array(s->arena, struct str, r->command_count + 1);
    for (unsigned i = 0; i < r->command_count; i++)
        r->command[i] = stream_copy(s, http_param_at(s->x, "command", i));
}

/* Parses the ports from a query such as "port=80,443&port=53". */
static bool stream_read_ports(struct stream *s)
{
    struct stream_request *r = &s->request;
    struct str list, text;
    for (unsigned i = 0; (list = http_param_at(s->x, "port", i)).p; i++)
        while (str_split(&list, ',', &text)) {
            uint64_t port;
            if (!str_to_u64(text, &port) || port < 1 || port > 65535) return false;
            if (r->port_count == STREAM_PORTS_MAX) return false;
            r->ports[r->port_count++] = (int32_t)port;
        }
    return true;
}

static const char *stream_problem(struct stream *s)
{
    const struct stream_request *r = &s->request;
    struct str to;
    if (!http_wants_upgrade(s->x, &to)) return "Upgrade request required";
    if (r->kind == STREAM_PORT_FORWARD)
        return stream_read_ports(s) ? NULL
                                    : "too many ports, or a port is not a number from 1 to 65535";
    if (!r->input && !r->output && !r->error)
        return "you must specify at least 1 of stdin, stdout, stderr";
    if (r->kind == STREAM_EXEC && !r->command_count) return "you must specify a command";
    return NULL;
}

static void stream_begin(struct node_server *server, struct http_exchange *x,
                         const struct server_path *path, enum stream_kind kind)
{
    struct arena *arena = arena_new();
    struct stream *s = arena_new_of(arena, struct stream);
    *s = (struct stream){.arena = arena, .server = server, .x = x};
    s->request = (struct stream_request){
        .kind = kind,
        .ns = stream_copy(s, path->part[1]),
        .pod = stream_copy(s, path->part[2]),
        .container = stream_copy(s, path->part[3]),
        .input = server_flag(x, "input"),
        .output = server_flag(x, "output"),
        /* A terminal has only one output stream. */
        .error = server_flag(x, "error") && !server_flag(x, "tty"),
        .tty = server_flag(x, "tty"),
    };
    stream_read_command(s);
    const char *problem = stream_problem(s);
    if (problem) {
        struct error err;
        error_set(&err, E_INVALID, "%s", problem);
        stream_with_url(s, NULL, &err);
        return;
    }
    http_set_data(x, s, stream_on_client_end);
    server->source.stream_url(server->source.ctx, &s->request, stream_with_url, s);
}

void serve_exec(struct node_server *s, struct http_exchange *x, const struct server_path *path)
{
    stream_begin(s, x, path, STREAM_EXEC);
}

void serve_attach(struct node_server *s, struct http_exchange *x, const struct server_path *path)
{
    stream_begin(s, x, path, STREAM_ATTACH);
}

void serve_port_forward(struct node_server *s, struct http_exchange *x,
                        const struct server_path *path)
{
    stream_begin(s, x, path, STREAM_PORT_FORWARD);
}
