/* The network's thread, and what it knows after a restart. */
#include "node/network/dns_program.h"
#include "node/network/namespaces.h"
#include "node/network/view_helper.h"

#include "base/files.h"
#include "node/api/node_api.h"
#include "node/network/dns/dns_message.h"
#include "node/network/network.h"
#include "node/network/view_file.h"
#include "node/network/view_socket.h"

#include <sys/un.h>
#include <unistd.h>

static char dir[64], file[80];

static int make_dir(void **state)
{
    (void)state;
    snprintf(dir, sizeof dir, "/tmp/logship-network-XXXXXX");
    if (!mkdtemp(dir)) return -1;
    snprintf(file, sizeof file, "%s/view", dir);
    return 0;
}

static int remove_dir(void **state)
{
    (void)state;
    unlink(file);
    return rmdir(dir);
}

static void save(const struct view *v)
{
    struct buf buf_auto bytes = BUF_INIT;
    view_file_put(v, &bytes);
    assert_int_equal(files_replace(file, bytes.data, bytes.len, 0600, false, NULL), 0);
}

static struct view *load(void)
{
    struct view *v = view_new(istr_of("n1"));
    view_file_read(file, v);
    view_settle(v);
    return v;
}

static struct view *view_with_all(void)
{
    struct view *v = view_new(istr_of("n1"));
    view_put_object(v, "services", "shop", "web", "{'metadata':{},'spec':{}}");
    view_put_object(v, "pods", "shop", "p",
                    "{'metadata':{},'spec':{'nodeName':'n2'},'status':{'podIPs':[{'ip':'10.1.1.1'}"
                    "]}}");
    view_end_sync(v, VIEW_PODS, 41);
    view_tell_revision(v, 42);
    return v;
}

static void a_restarted_node_knows_what_it_knew(void **state)
{
    struct view *v = view_with_all();
    (void)state;
    save(v);
    view_free(v);
    v = load();
    size_t i = 0;
    assert_non_null(view_find_service(v, STR("shop"), STR("web")));
    assert_non_null(view_next_pod(v, &i));
    assert_int_equal(view_revision(v, VIEW_CLUSTER), 42);
    assert_int_equal(view_revision(v, VIEW_PODS), 41);
    view_free(v);
}

static void a_damaged_file_is_as_good_as_none(void **state)
{
    struct view *v = view_with_all();
    struct buf buf_auto bytes = BUF_INIT;
    (void)state;
    view_file_put(v, &bytes);
    view_free(v);
    for (size_t n = 1; n < bytes.len; n += 1 + n / 8) {
        assert_int_equal(files_replace(file, bytes.data, n, 0600, false, NULL), 0);
        v = load();
        /* Half of it may be whole: all but the pods. */
        if (view_revision(v, VIEW_CLUSTER)) assert_int_equal(view_revision(v, VIEW_CLUSTER), 42);
        assert_int_equal(view_revision(v, VIEW_PODS), 0);
        assert_true(!view_revision(v, VIEW_CLUSTER) ==
                    !view_find_service(v, STR("shop"), STR("web")));
        view_free(v);
    }
}

/* --- the thread --- */

/* Sends a question for the address of the name, and returns the answer's last four bytes. */
static struct ip resolve(const struct machine *m, const char *server, const char *text)
{
    struct dns_name name;
    struct ip ip = {.size = 4};
    struct buf buf_auto question = BUF_INIT;
    char answer[512];
    assert_true(dns_name_from(str_of(text), &name));
    buf_append(&question, "\x12\x34\1\0\0\1\0\0\0\0\0\0", DNS_HEADER);
    buf_append(&question, name.bytes, name.size);
    buf_append(&question, "\0\1\0\1", 4);
    int fd = client_open(m, POD_B, SOCK_DGRAM, server, 53);
    assert_int_equal(send(fd, question.data, question.len, 0), question.len);
    struct pollfd ready = {fd, POLLIN, 0};
    assert_int_equal(poll(&ready, 1, 60000), 1);
    ssize_t n = recv(fd, answer, sizeof answer, 0);
    assert_true(n > (ssize_t)question.len + 4);
    memcpy(ip.bytes, answer + n - 4, 4);
    close(fd);
    return ip;
}

/* A program nft that waits for the file DIR/go. */
static void nft_hold(char **path)
{
    mem_auto char *program = mem_printf("%s/nft", dir), *real = exec_find("nft");
    mem_auto char *text = mem_printf("#!/bin/sh\nuntil [ -e %s/go ]; do sleep 0.01; done\n"
                                     "exec %s \"$@\"\n",
                                     dir, real);
    *path = mem_strdup(getenv("PATH"));
    mem_auto char *changed = mem_printf("%s:%s", dir, *path);
    assert_int_equal(files_replace(program, text, strlen(text), 0755, false, NULL), 0);
    setenv("PATH", changed, 1);
}

static void nft_release(void)
{
    mem_auto char *go = mem_printf("%s/go", dir);
    assert_int_equal(files_replace(go, "", 0, 0644, false, NULL), 0);
}

/* The network must have stopped, because its threads read PATH. */
static void nft_restore(char *path)
{
    mem_auto char *program = mem_printf("%s/nft", dir), *go = mem_printf("%s/go", dir);
    setenv("PATH", path, 1);
    mem_free(path);
    unlink(program);
    unlink(go);
}

/* The masters are away: there is only what an earlier agent had written down. Names are resolved while
 * the rules are being written. */
static void a_node_serves_the_network_without_masters(void **state)
{
    struct machine m = {0};
    struct network *n;
    struct error err = {0};
    (void)state;
    if (!machine_open(&m)) skip();
    const struct network_options options = {.self = {.node = istr_of("n1"),
                                                     .ips = {{4, {192, 0, 2, 1}}},
                                                     .ranges = {{{4, {10, 244, 1, 0}}, 24}},
                                                     .dir = dir,
                                                     .device = "lstest"},
                                            .api = node_api_new(NULL)};
    struct view *v = view_new(istr_of("n1"));
    view_put_object(v, "services", "shop", "web",
                    "{'metadata':{},'spec':{'clusterIP':'10.96.0.9','ports':[{'port':80}]}}");
    view_put_slice(v, "shop", "web", "web-1", "[{'port':8080,'protocol':'TCP'}]",
                   "[{'addresses':['10.244.1.2'],'nodeName':'n1'}]");
    view_tell_revision(v, 42);
    save(v);
    view_free(v);
    int server = server_open(&m, POD_A, SOCK_STREAM, 8080), client = -1;
    char *path;
    nft_hold(&path);
    if (network_start(&n, &options, &err)) fail_msg("%s", err.text);
    char text[IP_TEXT];
    ip_text(resolve(&m, "10.244.1.1", "web.shop.svc.cluster.local"), text);
    assert_string_equal(text, "10.96.0.9");
    nft_release();
    for (unsigned tries = 0; client < 0 && tries < 600; tries++) {
        client = client_open(&m, POD_B, SOCK_STREAM, text, 80);
        if (client < 0) poll(NULL, 0, 100); /* the rules are being written */
    }
    assert_true(client >= 0);
    const struct policies_pod pod = {.ns = STR("shop"),
                                     .name = STR("new"),
                                     .ips = (const struct ip[]){{4, {10, 244, 1, 3}}},
                                     .ip_count = 1,
                                     .revision = 42};
    mem_auto char *socket = mem_printf("%s/socket", dir);
    v = view_new(istr_of("n1"));
    assert_true(view_fetch(socket, file, v));
    assert_non_null(view_find_service(v, STR("shop"), STR("web")));
    assert_int_equal(network_pod_up(n, &pod, 60000, &err), 0);
    network_pod_down(n, pod.ips[0]);
    network_forget(n, dir);
    assert_false(files_exists(file));
    save(v);
    view_free(v);
    network_stop(n);
    v = view_new(istr_of("n1"));
    assert_false(view_fetch(socket, file, v)); /* without the agent */
    assert_non_null(view_find_service(v, STR("shop"), STR("web")));
    view_free(v);
    close(client);
    close(server);
    node_api_free(options.api);
    nft_restore(path);
    machine_close(&m);
}

/* Such as 'logship node explain' that was stopped by Ctrl-Z: the agent could not end. */
static void a_reader_that_does_not_read_holds_nobody_up(void **state)
{
    (void)state;
    enum { MORE_THAN_A_SOCKET_HOLDS = 4 * 1024 * 1024, TURNS = 10 };
    struct view *v = view_new(istr_of("n1"));
    mem_auto char *long_text = mem_zalloc(MORE_THAN_A_SOCKET_HOLDS + 1);
    memset(long_text, 'x', MORE_THAN_A_SOCKET_HOLDS);
    mem_auto char *json = mem_printf("{'metadata':{'labels':{'a':'%s'}}}", long_text);
    view_put_object(v, "namespaces", "", "shop", json);
    view_tell_revision(v, 1);
    mem_auto char *path = mem_printf("%s/socket", dir);
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    snprintf(at.sun_path, sizeof at.sun_path, "%s", path);
    uv_loop_t loop;
    uv_loop_init(&loop);
    struct view_socket *s = view_socket_open(&loop, path, v);
    int reader = socket(AF_UNIX, SOCK_STREAM, 0);
    assert_int_equal(connect(reader, (struct sockaddr *)&at, sizeof at), 0);
    uv_run(&loop, UV_RUN_ONCE);
    view_socket_close(s);
    for (int i = 0; i < TURNS; i++) uv_run(&loop, UV_RUN_NOWAIT);
    assert_int_equal(uv_loop_close(&loop), 0);
    close(reader);
    view_free(v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_restarted_node_knows_what_it_knew),
        cmocka_unit_test(a_damaged_file_is_as_good_as_none),
        cmocka_unit_test(a_node_serves_the_network_without_masters),
        cmocka_unit_test(a_reader_that_does_not_read_holds_nobody_up),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
