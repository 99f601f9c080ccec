/* HTTPRoutes through HAProxy (as root, if it is installed): random routes and requests, compared with the
 * standard's rules of precedence. Each rule answers with a redirect that names it. */
#include "kube/gateway/gateway.h"
#include "node/host/paths.h"
#include "node/network/ingress/haproxy.h"
#include "node/network/ingress/routes.h"
#include "node/network/proxy_helper.h"

#include <arpa/inet.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum { ROUTES = 10, REQUESTS = 150, ROUNDS = 3 };

static const char *const listeners[] = {"", "*.a.example", "x.a.example"};
static const char *const hostnames[] = {"",          "x.a.example",   "*.a.example",
                                        "*.example", "y.x.a.example", "*.x.a.example"};
static const char *const prefixes[] = {"/", "/p", "/p/q", "/p/q/r", "/pq"};
static const char *const hosts[] = {"x.a.example", "z.a.example", "y.x.a.example",
                                    "b.example",   "a.example",   "other"};
static const char *const paths[] = {"/", "/p", "/p/", "/p/q", "/p/q/r/s", "/pq", "/r"};
#define PICK(list) (list)[(size_t)rand() % (sizeof(list) / sizeof *(list))]

struct rule {
    const char *host, *path, *method, *header, *param; /* NULL: any */
    bool exact;
};
struct asked {
    const char *host, *path, *method, *header, *param;
};

static unsigned seed(void)
{
    const char *given = getenv("SEED");
    unsigned n = given ? (unsigned)strtoul(given, NULL, 10) : 1;
    print_message("seed %u\n", n);
    return n;
}

static struct rule random_rule(void)
{
    static const char *const methods[] = {NULL, NULL, "GET", "POST"}, *const values[] = {NULL, NULL,
                                                                                         "1"};
    return (struct rule){PICK(hostnames), PICK(prefixes), PICK(methods),
                         PICK(values),    PICK(values),   rand() % 4 == 0};
}

static void put_rule(struct view *v, unsigned i, const struct rule *r)
{
    struct buf buf_auto json = BUF_INIT;
    char name[8];
    snprintf(name, sizeof name, "r%02u", i);
    buf_puts(&json, "{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],");
    if (*r->host) buf_printf(&json, "'hostnames':['%s'],", r->host);
    buf_printf(&json, "'rules':[{'matches':[{'path':{'type':'%s','value':'%s'}",
               r->exact ? "Exact" : "PathPrefix", r->path);
    if (r->method) buf_printf(&json, ",'method':'%s'", r->method);
    if (r->header) buf_printf(&json, ",'headers':[{'name':'X-H','value':'%s'}]", r->header);
    if (r->param) buf_printf(&json, ",'queryParams':[{'name':'q','value':'%s'}]", r->param);
    buf_printf(&json,
               "}],'filters':[{'type':'RequestRedirect','requestRedirect':{'hostname':'%s'}}]}]}}",
               name);
    view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", name, json.data);
}

/* --- the model --- */

static bool fits(const struct rule *r, const struct asked *q)
{
    size_t n = strcmp(r->path, "/") ? strlen(r->path) : 0;
    bool below = strncmp(q->path, r->path, n) == 0 && (q->path[n] == '/' || !q->path[n]);
    if (r->exact ? strcmp(q->path, r->path) != 0 : !below) return false;
    return (!r->method || !strcmp(r->method, q->method)) && (!r->header || q->header) &&
           (!r->param || q->param);
}

/* Hostnames without a star first, then the longer one. */
static long precision(struct str hostname)
{
    return hostname.n ? (long)hostname.n + (hostname.p[0] == '*' ? 0 : 1000) : 0;
}

static struct str listener_of(const char *host)
{
    struct str best = STR("");
    for (size_t i = 0; i < sizeof listeners / sizeof *listeners; i++)
        if (hostname_covers(str_of(listeners[i]), str_of(host)) &&
            precision(str_of(listeners[i])) > precision(best))
            best = str_of(listeners[i]);
    return best;
}

static long rank(const struct rule *r, const struct asked *q, struct str listener)
{
    struct str host = hostname_intersection(listener, str_of(r->host));
    if (!host.p || !hostname_covers(host, str_of(q->host)) || !fits(r, q)) return -1;
    size_t path = strcmp(r->path, "/") ? strlen(r->path) : 0;
    return precision(host) * 10000 + r->exact * 5000 + (long)path * 100 + (r->method ? 50 : 0) +
           (r->header ? 20 : 0) + (r->param ? 10 : 0);
}

static void expected(const struct rule *rules, const struct asked *q, char out[8])
{
    long best = -1;
    snprintf(out, 8, "404");
    for (unsigned i = 0; i < ROUTES; i++) {
        long now = rank(&rules[i], q, listener_of(q->host));
        if (now > best) snprintf(out, 8, "r%02u", i), best = now;
    }
}

/* --- HAProxy --- */

/* The host that the answer leads to, or the status. */
static void ask(const struct asked *q, char out[8])
{
    char answer[4096];
    size_t n = 0;
    int fd = connect_to_proxy(80);
    dprintf(fd, "%s %s%s HTTP/1.1\r\nHost: %s\r\n%sConnection: close\r\n\r\n", q->method, q->path,
            q->param ? "?q=1" : "", q->host, q->header ? "x-h: 1\r\n" : "");
    for (ssize_t got; (got = recv(fd, answer + n, sizeof answer - 1 - n, 0)) > 0;) n += (size_t)got;
    close(fd);
    answer[n] = '\0';
    const char *location = strstr(answer, "location: http://");
    snprintf(out, 8, "%.3s", location ? location + 17 : answer + 9);
}

static void check_round(const struct network_self *self, unsigned round)
{
    struct view *v = view_new(istr_of("n1"));
    struct rule rules[ROUTES];
    struct error err = {0};
    char name[8], want[8], got[8];
    view_put_object(v, "gatewayclasses.gateway.networking.k8s.io", "", "ours",
                    "{'metadata':{},'spec':{'controllerName':'logship.io/gateway'}}");
    view_put_object(v, "gateways.gateway.networking.k8s.io", "shop", "web",
                    "{'metadata':{},'spec':{'gatewayClassName':'ours','listeners':["
                    "{'name':'a','port':80,'protocol':'HTTP'},"
                    "{'name':'b','port':80,'protocol':'HTTP','hostname':'*.a.example'},"
                    "{'name':'c','port':80,'protocol':'HTTP','hostname':'x.a.example'}]}}");
    for (unsigned i = 0; i < ROUTES; i++) {
        rules[i] = random_rule();
        put_rule(v, i, &rules[i]);
    }
    snprintf(name, sizeof name, "n%u", round); /* answers when the new rules are in force */
    mem_auto char *marker = mem_printf(
        "{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'hostnames':['marker.test'],'rules':["
        "{"
        "'filters':[{'type':'RequestRedirect','requestRedirect':{'hostname':'%s.x'}}]}]}}",
        name);
    view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", "marker", marker);
    struct routes *r = routes_new(v);
    if (haproxy_serve(&(struct haproxy){.self = self}, r, NULL, &err)) fail_msg("%s", err.text);
    const struct asked probe = {"marker.test", "/", "GET", NULL, NULL};
    for (int i = 0; i < 500 && (ask(&probe, got), strncmp(got, name, 2) != 0); i++)
        poll(NULL, 0, 10);
    for (unsigned i = 0; i < REQUESTS; i++) {
        const struct asked q = {PICK(hosts), PICK(paths), rand() % 2 ? "GET" : "POST",
                                rand() % 2 ? "1" : NULL, rand() % 2 ? "1" : NULL};
        expected(rules, &q, want);
        ask(&q, got);
        for (int more = 0; more < 100 && strcmp(want, got) != 0; more++) {
            poll(NULL, 0, 20); /* a process with the last round's rules may still answer */
            ask(&q, got);
        }
        if (strcmp(want, got) != 0)
            fail_msg("%s %s%s%s%s: %s, expected %s", q.method, q.host, q.path,
                     q.param ? "?q=1" : "", q.header ? " with the header" : "", got, want);
    }
    routes_free(r);
    view_free(v);
}

static const struct network_self self = {.ips = {{4, {127, 0, 78, 1}}}, .device = "lsgateway"};

enum { PAIRS = 16 }; /* of headers and of query parameters: as many as a match can have */

/* A match with as many conditions as can be, whose values mean something to HAProxy. */
static void put_long_match(struct view *v, struct buf *request)
{
    static const char *const texts[] = {"}",  "{",     "a b", "%[src]", "\\\\",
                                        "#x", "$HOME", "-i",  "if",     "||"};
    struct buf buf_auto json = BUF_INIT;
    buf_puts(&json, "{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'rules':[{'matches':[{"
                    "'method':'GET','headers':[");
    for (unsigned i = 0; i < PAIRS; i++)
        buf_printf(&json, "%s{'name':'h%u','value':'%s'}", i ? "," : "", i, texts[i % 10]);
    buf_puts(&json, "],'queryParams':[");
    for (unsigned i = 0; i < PAIRS; i++)
        buf_printf(&json, "%s{'name':'q%u','value':'}'}", i ? "," : "", i);
    buf_puts(&json,
             "]}],'filters':[{'type':'RequestRedirect','requestRedirect':{'hostname':'long'}}"
             "]}]}}");
    view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", "long", json.data);
    buf_puts(request, "GET /?");
    for (unsigned i = 0; i < PAIRS; i++) buf_printf(request, "q%u=%%7D&", i);
    buf_puts(request, " HTTP/1.1\r\nHost: a\r\nConnection: close\r\n");
    for (unsigned i = 0; i < PAIRS; i++)
        buf_printf(request, "h%u: %s\r\n", i, i % 10 == 4 ? "\\" : texts[i % 10]);
    buf_puts(request, "\r\n");
}

static void matches_have_any_conditions(void **state)
{
    (void)state;
    if (!can_run()) skip();
    struct view *v = view_new(istr_of("n1"));
    struct buf buf_auto request = BUF_INIT;
    struct error err = {0};
    char answer[400] = "";
    put_gateway(v);
    put_long_match(v, &request);
    struct routes *r = routes_new(v);
    if (haproxy_serve(&(struct haproxy){.self = &self}, r, NULL, &err)) fail_msg("%s", err.text);
    for (int i = 0; i < 100 && !strstr(answer, "http://long/"); i++) {
        int fd = connect_to_proxy(80);
        assert_int_equal(write(fd, request.data, request.len), request.len);
        ssize_t n = recv(fd, answer, sizeof answer - 1, MSG_WAITALL);
        answer[n > 0 ? n : 0] = '\0';
        close(fd);
        poll(NULL, 0, 20);
    }
    if (!strstr(answer, "http://long/")) fail_msg("%s", answer);
    haproxy_stop(self.device);
    routes_free(r);
    view_free(v);
}

/* Of Services in other namespaces: "NAMESPACE/NAME" may be used or not. */
static void grants_are_found(void **state)
{
    (void)state;
    static const struct {
        const char *ns, *name;
        bool granted;
    } cases[] = {{"some", "a", true}, {"some", "b", false}, {"some", "c", true},
                 {"all", "a", true},  {"none", "a", false}, {"foreign", "a", false}};
    static const char grant[] =
        "{'metadata':{},'spec':{'from':[{'group':'gateway.networking.k8s.io','kind':'HTTPRoute',"
        "'namespace':'%s'}],'to':[{'group':'','kind':'Service'%s}]}}";
    static const char *const grants[][4] = {{"some", "1", "shop", ",'name':'c'"},
                                            {"some", "2", "shop", ",'name':'a'"},
                                            {"some", "3", "elsewhere", ""},
                                            {"all", "1", "shop", ""},
                                            {"foreign", "1", "elsewhere", ",'name':'a'"}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct view *v = view_new(istr_of("n1"));
        put_gateway(v);
        for (size_t k = 0; k < sizeof grants / sizeof *grants; k++) {
            mem_auto char *json = mem_printf(grant, grants[k][2], grants[k][3]);
            view_put_object(v, "referencegrants.gateway.networking.k8s.io", grants[k][0],
                            grants[k][1], json);
        }
        view_put_object(v, "services", cases[i].ns, cases[i].name,
                        "{'metadata':{},'spec':{'clusterIP':'10.96.0.7','clusterIPs':['10.96.0.7'],"
                        "'ports':[{'port':80,'protocol':'TCP'}]}}");
        mem_auto char *route = mem_printf(
            "{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'rules':[{'backendRefs':[{"
            "'namespace':'%s','name':'%s','port':80}]}]}}",
            cases[i].ns, cases[i].name);
        view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", "r", route);
        struct routes *r = routes_new(v);
        if (!strstr(r->path_prefix.data, " 10.96.0.7_80") == cases[i].granted)
            fail_msg("%s/%s: %s", cases[i].ns, cases[i].name, r->path_prefix.data);
        routes_free(r);
        view_free(v);
    }
}

/* The first bytes that a Service with this port gets. */
static void check_protocol(const char *app_protocol, const char *expected)
{
    struct view *v = view_new(istr_of("n1"));
    struct error err = {0};
    struct sockaddr_in at = {.sin_family = AF_INET};
    socklen_t size = sizeof at;
    int server = socket(AF_INET, SOCK_STREAM, 0);
    char got[17] = "";
    inet_pton(AF_INET, "127.0.78.2", &at.sin_addr);
    assert_int_equal(bind(server, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(server, 8), 0);
    assert_int_equal(getsockname(server, (struct sockaddr *)&at, &size), 0);
    unsigned port = ntohs(at.sin_port);
    put_gateway(v);
    mem_auto char *service = mem_printf(
        "{'metadata':{},'spec':{'clusterIP':'127.0.78.2','clusterIPs':['127.0.78.2'],'ports':[{"
        "'port':%u,'protocol':'TCP'%s}]}}",
        port, app_protocol);
    view_put_object(v, "services", "shop", "api", service);
    mem_auto char *route =
        mem_printf("{'metadata':{},'spec':{'parentRefs':[{'name':'web'}],'rules':[{'backendRefs':["
                   "{'name':'api','port':%u}]}]}}",
                   port);
    view_put_object(v, "httproutes.gateway.networking.k8s.io", "shop", "api", route);
    struct routes *r = routes_new(v);
    if (haproxy_serve(&(struct haproxy){.self = &self}, r, NULL, &err)) fail_msg("%s", err.text);
    for (int i = 0; i < 100 && !*got; i++) {
        int client = connect_to_proxy(80);
        dprintf(client, "GET / HTTP/1.1\r\nHost: a\r\n\r\n");
        struct pollfd p = {.fd = server, .events = POLLIN};
        if (poll(&p, 1, 100) == 1) {
            int fd = accept(server, NULL, NULL);
            assert_true(recv(fd, got, sizeof got - 1, MSG_WAITALL) > 0);
            close(fd);
        }
        close(client);
    }
    assert_string_equal(got, expected);
    close(server);
    haproxy_stop(self.device);
    routes_free(r);
    view_free(v);
}

static void backends_get_their_protocol(void **state)
{
    (void)state;
    if (!can_run()) skip();
    check_protocol("", "GET / HTTP/1.1\r\n");
    check_protocol(",'appProtocol':'kubernetes.io/h2c'", "PRI * HTTP/2.0\r\n");
}

/* What HAProxy refuses is told again until it is mended, also while it goes on with what it has. */
static void refused_configurations_stay_errors(void **state)
{
    (void)state;
    if (!can_run()) skip();
    struct view *v = view_new(istr_of("n1"));
    struct routes *good = routes_new(v), *bad = routes_new(v);
    struct error err = {0};
    buf_puts(&bad->backends, "nonsense\n");
    if (haproxy_serve(&(struct haproxy){.self = &self}, good, NULL, &err)) fail_msg("%s", err.text);
    for (int i = 0; i < 2; i++)
        assert_int_not_equal(haproxy_serve(&(struct haproxy){.self = &self}, bad, NULL, &err), 0);
    if (haproxy_serve(&(struct haproxy){.self = &self}, good, NULL, &err)) fail_msg("%s", err.text);
    haproxy_stop(self.device);
    routes_free(good);
    routes_free(bad);
    view_free(v);
}

static void assert_no_proxy_listens(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(80)};
    inet_pton(AF_INET, "127.0.78.1", &at.sin_addr);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), -1);
    close(fd);
}

static void a_proxy_stops_also_while_it_loads(void **state)
{
    (void)state;
    if (!can_run()) skip();
    struct view *v = view_new(istr_of("n1"));
    struct routes *one = routes_new(v), *other = routes_new(v);
    struct error err = {0};
    buf_puts(&other->exact, "a/ 0.0.0.0_0\n");
    for (int i = 0; i < 5; i++) {
        if (haproxy_serve(&(struct haproxy){.self = &self}, one, NULL, &err))
            fail_msg("%s", err.text);
        if (haproxy_serve(&(struct haproxy){.self = &self}, other, NULL, &err))
            fail_msg("%s", err.text);
        haproxy_stop(self.device);
        assert_no_proxy_listens();
    }
    routes_free(one);
    routes_free(other);
    view_free(v);
}

/* HAProxy loses a reload signal that arrives during the previous reload. The last routes must take effect anyway. */
static void the_last_of_several_quick_changes_is_served(void **state)
{
    (void)state;
    if (!can_run()) skip();
    const struct asked request = {.host = "a", .path = "/", .method = "GET"};
    struct view *v = view_new(istr_of("n1"));
    struct routes *routes[3] = {routes_new(v), routes_new(v), routes_new(v)};
    struct error err = {0};
    char answer[8] = "";
    buf_puts(&routes[1]->exact, "b/ 0.0.0.0_0\n");
    buf_puts(&routes[2]->exact, "a/ 0.0.0.0_0\n");
    for (int i = 0; i < 3; i++) {
        if (haproxy_serve(&(struct haproxy){.self = &self}, routes[i], NULL, &err))
            fail_msg("%s", err.text);
        if (i == 0) ask(&request, answer);
    }
    /* The earlier routes give 404. The last one leads to a Service without endpoints. */
    for (int i = 0; i < 500 && strcmp(answer, "503") != 0; i++) {
        poll(NULL, 0, 20);
        ask(&request, answer);
    }
    haproxy_stop(self.device);
    assert_string_equal(answer, "503");
    for (int i = 0; i < 3; i++) routes_free(routes[i]);
    view_free(v);
}

/* HAProxy's master process can exit before its worker, which keeps listening. The test forces that order by
 * pausing both processes, killing the master, and resuming the worker later. */
static void stopping_waits_for_a_worker_that_outlives_its_master(void **state)
{
    (void)state;
    if (!can_run()) skip();
    struct view *v = view_new(istr_of("n1"));
    struct routes *r = routes_new(v);
    struct error err = {0};
    struct buf buf_auto text = BUF_INIT;
    mem_auto char *pid_file = mem_printf("/run/logship/%s-ingress/pid", self.device);
    char answer[8];
    if (haproxy_serve(&(struct haproxy){.self = &self}, r, NULL, &err)) fail_msg("%s", err.text);
    ask(&(struct asked){.host = "a", .path = "/", .method = "GET"}, answer); /* The worker runs. */
    assert_int_equal(path_read(pid_file, &text, NULL), 0);
    pid_t master = (pid_t)strtol(text.data, NULL, 10);
    assert_true(master > 1);
    assert_int_equal(kill(-master, SIGSTOP), 0);
    pid_t child = fork();
    if (!child) {
        poll(NULL, 0, 100);
        kill(master, SIGKILL);
        poll(NULL, 0, 400);
        kill(-master, SIGCONT);
        _exit(0);
    }
    haproxy_stop(self.device);
    assert_no_proxy_listens();
    assert_int_equal(waitpid(child, NULL, 0), child);
    routes_free(r);
    view_free(v);
}

static void requests_get_the_most_precise_rule(void **state)
{
    (void)state;
    if (!can_run()) skip();
    srand(seed());
    for (unsigned i = 0; i < ROUNDS; i++) check_round(&self, i);
    haproxy_stop(self.device);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(grants_are_found),
        cmocka_unit_test(matches_have_any_conditions),
        cmocka_unit_test(backends_get_their_protocol),
        cmocka_unit_test(refused_configurations_stay_errors),
        cmocka_unit_test(a_proxy_stops_also_while_it_loads),
        cmocka_unit_test(the_last_of_several_quick_changes_is_served),
        cmocka_unit_test(stopping_waits_for_a_worker_that_outlives_its_master),
        cmocka_unit_test(requests_get_the_most_precise_rule)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
