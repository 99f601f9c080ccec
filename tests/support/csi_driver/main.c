/* csi-test-driver serve STORE STATE NODE ROOT [SETTING=VALUE ...]
 *     The driver of one node, and its registrar, with their sockets below ROOT. Settings: name, type, version,
 *     abilities (digits: the node's capabilities), zone, limit, attaches (empty: volumes need no attachment).
 * csi-test-driver call SOCKET /SERVICE/METHOD <REQUEST >ANSWER
 *     One call, for tests in other languages. The exit code is the gRPC status, or 99 without one.
 *
 * Each call is a line in STATE/calls, and so is each mistake of the caller ("WRONG ..."). A file STATE/faults/METHOD
 * with "FAULT ARGUMENT TIMES" makes the next calls go wrong; TIMES 0: until the file is removed.
 *
 *   fail CODE  does nothing, and answers so, quoting the request with its secrets
 *   late CODE  does the work, and then answers so
 *   slow MS    waits first              hang 0     waits first, until the file is removed
 *   lose 0     does the work, and closes the connection
 *   die 0      does the work, and ends the process
 *   lie 0      does nothing, and answers that it is done
 *   garbage 0  does the work, and answers with bytes that are no message */
#include "driver.h"

#include "base/files.h"
#include "base/map.h"
#include "node/cri/grpc.h"
#include "node/grpc_server.h"
#include "node/host/paths.h"

#include <signal.h>
#include <sys/prctl.h>

struct settings settings = {.name = "disks.example",
                            .type = "CSIPlugin",
                            .version = "1.0.0",
                            .abilities = "123",
                            .zone = "",
                            .limit = "0",
                            .attaches = "yes"};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* of faults' files, and of `working` */
static struct map working;                               /* ids of volumes */

/* --- the line of a call --- */

static void put_access(struct str access, struct buf *line)
{
    struct str fs = field(access, 2), flag;
    buf_printf(line, "%s,mode:%d", field(access, 1).p ? "block" : "mount",
               (int)field_number(field(access, 3), 1));
    if (field(fs, 1).n) buf_printf(line, ",type:%.*s", STR_ARGS(field(fs, 1)));
    for (unsigned i = 0; (flag = field_at(fs, 2, i)).n; i++)
        buf_printf(line, ",flag:%.*s", STR_ARGS(flag));
    if (field(fs, 3).n) buf_printf(line, ",group:%.*s", STR_ARGS(field(fs, 3)));
}

static void put_value(struct str request, unsigned number, char sort, struct buf *line)
{
    struct str value = field(request, number);
    if (sort == 't') buf_append(line, value.p, value.n);
    if (sort == 'n') buf_put_uint(line, field_number(request, number));
    if (sort == 's') buf_put_uint(line, field_number(value, 1));
    if (sort == 'a') put_access(value, line);
    for (unsigned i = 0; sort == 'm' && (value = field_at(request, number, i)).p; i++) {
        buf_printf(line, "%s%.*s:", i ? "," : "", STR_ARGS(field(value, 1)));
        if (field(value, 2).n) buf_append(line, field(value, 2).p, field(value, 2).n);
    }
}

/* False: a field is missing that must be there. */
static bool describe(const struct method *m, struct str request, struct buf *line)
{
    struct str rest = str_of(m->fields), word;
    bool complete = true;
    buf_puts(line, m->name);
    while (str_split(&rest, ' ', &word) && word.n) {
        unsigned number = (unsigned)(word.p[0] - '0');
        bool required = str_ends(word, "!");
        complete &= !required || field(request, number).n;
        if (!field(request, number).n) continue;
        buf_printf(line, " %.*s=", (int)word.n - 2 - required, word.p + 2);
        put_value(request, number, word.p[1], line);
    }
    return complete;
}

/* --- faults --- */

struct fault {
    char name[16];
    int argument;
    char *file;
};

static struct fault fault_take(struct call *c, const char *method)
{
    struct fault f = {.file = text_of(c, "%s/faults/%s", settings.state, method)};
    int times = 0;
    pthread_mutex_lock(&lock);
    if (sscanf(load(c, f.file), "%15s %d %d", f.name, &f.argument, &times) < 1) f.name[0] = '\0';
    if (times == 1) unlink(f.file);
    if (times > 1) save(f.file, text_of(c, "%s %d %d", f.name, f.argument, times - 1));
    pthread_mutex_unlock(&lock);
    return f;
}

static bool fault_is(const struct fault *f, const char *name)
{
    return strcmp(f->name, name) == 0;
}

static bool work_begin(char *id)
{
    pthread_mutex_lock(&lock);
    bool alone = !map_get(&working, id, strlen(id));
    if (alone) map_put(&working, id, strlen(id), id);
    pthread_mutex_unlock(&lock);
    return alone;
}

static enum status work(const struct method *m, struct call *c, const struct fault *f)
{
    char *id = str_starts(str_of(m->fields), "1tid") ? field_text(c, 1) : NULL;
    if (id && !work_begin(id)) {
        note("OVERLAP %s of %s", m->name, id);
        return ABORTED;
    }
    if (fault_is(f, "slow")) usleep((useconds_t)f->argument * 1000);
    while (fault_is(f, "hang") && path_exists(f->file)) usleep(10000);
    enum status status = fault_is(f, "fail") || fault_is(f, "lie") ? DONE : m->run(c);
    pthread_mutex_lock(&lock);
    if (id) map_del(&working, id, strlen(id));
    pthread_mutex_unlock(&lock);
    if (fault_is(f, "die")) kill(getpid(), SIGKILL);
    return fault_is(f, "fail") || fault_is(f, "late") ? (enum status)f->argument : status;
}

/* --- the server --- */

struct connection {
    struct grpc_server server;
    char status[8];
    struct buf line;
};

static const struct method *method_of(const char *headers)
{
    const struct method *const tables[] = {controller_methods, node_methods};
    for (size_t i = 0; i < 2; i++) {
        for (const struct method *m = tables[i]; m->name; m++) {
            bool registers = !strcmp(m->name, "GetInfo") || strstr(m->name, "Registration");
            const char *service = registers ? "pluginregistration.Registration"
                                  : i == 1  ? "csi.v1.Node"
                                  : strstr(m->name, "Plugin") || !strcmp(m->name, "Probe")
                                      ? "csi.v1.Identity"
                                      : "csi.v1.Controller";
            mem_auto char *path = mem_printf(":path: /%s/%s\n", service, m->name);
            if (strstr(headers, path)) return m;
        }
    }
    return NULL;
}

/* Removes the driver's root directory from an error message. Nodes truncate long messages, so a long path
 * would push out the text that tests look for. */
static char *without_root(char *line)
{
    size_t n = strlen(settings.root);
    for (char *at = line; n && (at = strstr(at, settings.root));)
        memmove(at, at + n, strlen(at + n) + 1);
    return line;
}

static void answer(struct grpc_server *s)
{
    enum { PREFIX = 5 };
    struct connection *to = container_of(s, struct connection, server);
    const struct method *m = s->request.len >= PREFIX ? method_of(s->headers) : NULL;
    struct call c = {.arena = arena_new()};
    enum status status = UNIMPLEMENTED;
    if (m) {
        c.request = (struct str){s->request.data + PREFIX, s->request.len - PREFIX};
        struct fault f = fault_take(&c, m->name);
        bool complete = describe(m, c.request, &to->line);
        note("%s", to->line.data);
        status = complete ? work(m, &c, &f) : INVALID_ARGUMENT;
        if (fault_is(&f, "lose")) s->dies_after = 1;
        if (fault_is(&f, "garbage")) buf_puts(&c.answer, "\xff\xff\xff");
        s->text = fault_is(&f, "fail") ? without_root(to->line.data) : status ? "refused" : "";
    }
    snprintf(to->status, sizeof to->status, "%d", (int)status);
    s->status = to->status;
    s->headers_only = status != DONE;
    grpc_server_answer(s, c.answer.len ? c.answer.data : "", c.answer.len);
    buf_free(&c.answer);
    arena_free(c.arena);
}

static void *talk(void *arg)
{
    struct connection *c = arg;
    grpc_server_talk(&c->server, c->server.fd);
    close(c->server.fd);
    buf_free(&c->server.body), buf_free(&c->server.request), buf_free(&c->line);
    mem_free(c);
    return NULL;
}

static int listen_at(const char *path)
{
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
    unlink(path);
    if (bind(fd, (struct sockaddr *)&at, sizeof at) == 0 && listen(fd, 128) == 0) return fd;
    perror(path);
    exit(1);
}

static void set(const char *word)
{
    const struct {
        const char *prefix, **value;
    } all[] = {{"name=", &settings.name},        {"type=", &settings.type},
               {"version=", &settings.version},  {"abilities=", &settings.abilities},
               {"zone=", &settings.zone},        {"limit=", &settings.limit},
               {"attaches=", &settings.attaches}};
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        if (!str_starts(str_of(word), all[i].prefix)) continue;
        *all[i].value = word + strlen(all[i].prefix);
        return;
    }
    fprintf(stderr, "no such setting: %s\n", word);
    exit(2);
}

static void serve(char **words)
{
    struct call c = {.arena = arena_new()};
    settings.store = words[0], settings.state = words[1];
    settings.node = words[2], settings.root = words[3];
    for (words += 4; *words; words++) set(*words);
    prctl(PR_SET_PDEATHSIG, SIGKILL); /* a test that crashes leaves no driver behind */
    const char *own = strrchr(settings.state, '/') + 1; /* two drivers may have one name */
    (void)files_make_dirs(text_of(&c, "%s/plugins/%s", settings.root, own), NULL);
    (void)files_make_dirs(text_of(&c, "%s/faults", settings.state), NULL);
    (void)files_make_dirs(text_of(&c, "%s/nodes", settings.store), NULL);
    save(text_of(&c, "%s/nodes/%s", settings.store, settings.node), "");
    settings.endpoint = text_of(&c, "%s/plugins/%s/csi.sock", settings.root, own);
    struct pollfd sockets[2] = {{listen_at(settings.endpoint), POLLIN, 0}, {-1, POLLIN, 0}};
    sockets[1].fd = listen_at(text_of(&c, "%s/plugins_registry/%s.sock", settings.root, own));
    while (poll(sockets, 2, -1) >= 0) {
        struct connection *to = mem_new(struct connection);
        pthread_t thread;
        to->server.fd = accept4(sockets[sockets[0].revents ? 0 : 1].fd, NULL, NULL, SOCK_CLOEXEC);
        to->server.stop[0] = -1;
        to->server.choose = answer;
        if (pthread_create(&thread, NULL, talk, to) != 0) abort();
        pthread_detach(thread);
    }
}

static int call_once(const char *socket, const char *path)
{
    struct buf buf_auto request = BUF_INIT, reply = BUF_INIT;
    int status = 99;
    char chunk[4096];
    for (size_t n; (n = fread(chunk, 1, sizeof chunk, stdin));) buf_append(&request, chunk, n);
    const struct grpc_request r = {.address = socket,
                                   .path = path,
                                   .message = buf_str(&request),
                                   .timeout_ms = 60000,
                                   .status = &status};
    if (grpc_call(&r, &reply, NULL) == 0 && reply.len) fwrite(reply.data, 1, reply.len, stdout);
    return status;
}

int main(int argc, char **argv)
{
    if (argc == 4 && strcmp(argv[1], "call") == 0) return call_once(argv[2], argv[3]);
    if (argc >= 6 && strcmp(argv[1], "serve") == 0) serve(argv + 2);
    fprintf(stderr, "usage: see tests/support/csi_driver/main.c\n");
    return 2;
}
