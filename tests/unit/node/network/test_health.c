/* The healthCheckNodePort of a Service, with real sockets on loopback. */
#include "node/network/services/health.h"
#include "node/network/view_helper.h"

#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

enum { FILES_MAX = 64, CLIENTS = 100 };

/* Returns a port that is free now. */
static uint16_t free_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &(socklen_t){sizeof at}), 0);
    close(fd);
    return ntohs(at.sin_port);
}

/* The descriptor is above the limit, so that the test's clients take none of the server's. */
static int client_socket(void)
{
    int low = socket(AF_INET, SOCK_STREAM, 0), high = fcntl(low, F_DUPFD, FILES_MAX);
    assert_true(high >= FILES_MAX);
    close(low);
    return high;
}

static void idle_clients_leave_descriptors_for_the_agent_and_for_a_load_balancer(void **state)
{
    (void)state;
    uv_loop_t loop;
    struct health health;
    struct sockaddr_in at;
    struct rlimit usual;
    int clients[CLIENTS];
    char response[12];
    struct view *view = view_new(istr_of("n1"));
    uint16_t port = free_port();
    mem_auto char *service =
        mem_printf("{'metadata':{},'spec':{'type':'LoadBalancer','clusterIPs':['10.96.0.9'],"
                   "'externalTrafficPolicy':'Local','healthCheckNodePort':%u}}",
                   port);
    uv_loop_init(&loop);
    uv_ip4_addr("127.0.0.1", port, &at);
    view_put_object(view, "services", "shop", "web", service);
    view_tell_revision(view, 1);
    health_init(&health, &loop, view);
    health_put(&health, view_find_service(view, STR("shop"), STR("web")));
    for (size_t i = 0; i < CLIENTS; i++) clients[i] = client_socket();

    getrlimit(RLIMIT_NOFILE, &usual);
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &(struct rlimit){FILES_MAX, usual.rlim_max}), 0);
    for (size_t i = 0; i < CLIENTS; i++) {
        assert_int_equal(connect(clients[i], (struct sockaddr *)&at, sizeof at), 0);
        uv_run(&loop, UV_RUN_NOWAIT);
    }
    int own = open("/dev/null", O_RDONLY);
    setrlimit(RLIMIT_NOFILE, &usual);
    assert_true(own >= 0);
    close(own);

    const int last = clients[CLIENTS - 1];
    assert_int_equal(send(last, "GET / HTTP/1.0\r\n\r\n", 18, MSG_NOSIGNAL), 18);
    while (recv(last, response, sizeof response, MSG_DONTWAIT) < 0) uv_run(&loop, UV_RUN_NOWAIT);
    assert_memory_equal(response, "HTTP/1.1 503", sizeof response);

    for (size_t i = 0; i < CLIENTS; i++) close(clients[i]);
    health_close(&health);
    uv_run(&loop, UV_RUN_DEFAULT);
    assert_int_equal(uv_loop_close(&loop), 0);
    view_free(view);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(idle_clients_leave_descriptors_for_the_agent_and_for_a_load_balancer),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
