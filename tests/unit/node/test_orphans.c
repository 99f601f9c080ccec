/* What pods leave on a node: found by the names of directories, and removed. */
#include "node/runtime/orphans.h"

#include "base/mem.h"
#include "node/grpc_server.h"
#include "node/host/paths.h"
#include "node/runtime/runtime_internal.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

#define A "11111111-2222-3333-4444-555555555555"
#define B "66666666-7777-8888-9999-aaaaaaaaaaaa"

/* A node's directory, and a runtime that has no sandboxes. */
struct fixture {
    char dir[32];
    struct grpc_server server;
    struct runtime r;
};

static void put(const struct fixture *s, const char *path)
{
    mem_auto char *dir = mem_printf("%s/%s", s->dir, path);
    assert_int_equal(path_make_dir(dir, 0755, NULL), 0);
}

static bool has(const struct fixture *s, const char *path)
{
    mem_auto char *full = mem_printf("%s/%s", s->dir, path);
    return path_exists(full);
}

static int setup(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    *state = s;
    snprintf(s->dir, sizeof s->dir, "/tmp/orphans-XXXXXX");
    if (!mkdtemp(s->dir)) return 1;
    s->server.status = "0";
    grpc_server_answer(&s->server, "", 0);
    grpc_server_start(&s->server, false);
    s->r = (struct runtime){.dir = s->dir,
                            .node = (char *)"n1",
                            .address = (char *)"192.0.2.1",
                            .cri = cri_new(s->server.address),
                            .cgroups = {.root = s->dir, .unified = true}};
    put(s, "pods/" A "/volumes/data"), put(s, "logs/shop_web_" A "/main");
    put(s, "run/volumes/" B), put(s, "logs/shop_db_" B "/main");
    put(s, "kubepods/burstable/pod" A);
    return 0;
}

static int teardown(void **state)
{
    struct fixture *s = *state;
    cri_free(s->r.cri);
    grpc_server_end(&s->server);
    path_remove_tree(s->dir);
    mem_free(s);
    return 0;
}

static void pods_are_found_by_any_of_their_directories(void **state)
{
    struct fixture *s = *state;
    struct map uids = {0};
    char *uid;
    put(s, "pods/lost+found"), put(s, "logs/a-directory-of-somebody-else-which-is-long");
    runtime_find_pods(&s->r, &uids);
    assert_int_equal(uids.count, 2);
    assert_non_null(map_get(&uids, A, strlen(A)));
    assert_non_null(map_get(&uids, B, strlen(B)));
    for (size_t i = 0; (uid = map_next(&uids, &i));) mem_free(uid);
    map_free(&uids);
}

static void nothing_of_a_removed_pod_is_left(void **state)
{
    struct fixture *s = *state;
    struct error err = {0};
    if (runtime_remove_pod(&s->r, A, &err) < 0) fail_msg("%s", err.text);
    assert_false(has(s, "pods/" A));
    assert_false(has(s, "logs/shop_web_" A));
    assert_false(has(s, "kubepods/burstable/pod" A));
    assert_true(has(s, "logs/shop_db_" B "/main"));
}

static void pod_stays_while_its_sandboxes_cannot_be_ended(void **state)
{
    struct fixture *s = *state;
    struct error err = {0};
    s->server.status = "14"; /* unavailable */
    assert_true(runtime_remove_pod(&s->r, A, &err) < 0);
    assert_true(has(s, "pods/" A "/volumes/data"));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(pods_are_found_by_any_of_their_directories),
        TEST(nothing_of_a_removed_pod_is_left),
        TEST(pod_stays_while_its_sandboxes_cannot_be_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
