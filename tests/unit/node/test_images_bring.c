/* Images come from a layout once, however many containers want them. The test plays containerd and ctr. */
#include "node/grpc_server.h"

#include "node/runtime/images_internal.h"

#include "node/host/paths.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/eventfd.h>

#include <cmocka.h>

#define HEX(c)   c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c
#define MANIFEST "sha256:" HEX("aa")
#define CONFIG   "sha256:" HEX("bb")

enum { CONTAINERS = 4 };

struct fixture {
    char dir[40], *path;
    struct grpc_server server;
    struct cri *cri;
    struct images *images;
    struct buf container;
};

static char *in_dir(const struct fixture *s, const char *name)
{
    return mem_printf("%s/%s", s->dir, name);
}

static void pack(struct grpc_server *s, const void *message)
{
    uint8_t bytes[512];
    grpc_server_answer(s, bytes, protobuf_c_message_pack(message, bytes));
}

/* The image is there once ctr has imported it. */
static void containerd(struct grpc_server *server)
{
    const struct fixture *s =
        (const struct fixture *)((char *)server - offsetof(struct fixture, server));
    mem_auto char *imported = in_dir(s, "imported");
    Cri__VersionResponse version = CRI__VERSION_RESPONSE__INIT;
    Cri__ImageStatusResponse status = CRI__IMAGE_STATUS_RESPONSE__INIT;
    Cri__Image image = CRI__IMAGE__INIT;
    Cri__ImageFsInfoResponse info = CRI__IMAGE_FS_INFO_RESPONSE__INIT;
    Cri__FilesystemUsage usage = CRI__FILESYSTEM_USAGE__INIT, *usages[] = {&usage};
    Cri__FilesystemIdentifier place = CRI__FILESYSTEM_IDENTIFIER__INIT;
    version.runtime_name = "containerd";
    image.id = CONFIG;
    if (path_exists(imported)) status.image = &image;
    place.mountpoint = "/x/io.containerd.snapshotter.v1.native";
    usage.fs_id = &place;
    info.image_filesystems = usages;
    info.n_image_filesystems = 1;
    if (strstr(server->headers, "/ImageStatus"))
        pack(server, &status);
    else if (strstr(server->headers, "/ImageFsInfo"))
        pack(server, &info);
    else
        pack(server, &version);
}

static void write_file(const struct fixture *s, const char *name, const char *text, mode_t mode)
{
    mem_auto char *path = in_dir(s, name);
    assert_int_equal(path_write(path, str_of(text), mode, NULL), 0);
}

static int setup(void **state)
{
    struct fixture *s = mem_new(struct fixture);
    *state = s;
    strcpy(s->dir, "/tmp/logship-bring-XXXXXX");
    if (!mkdtemp(s->dir)) return 1;
    mem_auto char *blobs = in_dir(s, "blobs/sha256");
    assert_int_equal(path_make_dir(blobs, 0700, NULL), 0);
    write_file(s, "blobs/sha256/" HEX("aa"), "{\"config\":{\"digest\":\"" CONFIG "\"}}", 0600);
    write_file(s, "blobs/sha256/" HEX("bb"), "{}", 0600);
    write_file(s, "index.json",
               "{\"manifests\":[{\"digest\":\"" MANIFEST
               "\",\"annotations\":{\"org.opencontainers.image.ref.name\":\"a\"}}]}",
               0600);
    mem_auto char *ctr = mem_printf("#!/bin/sh\necho \"$*\" >>%s/log\ncase $* in\n"
                                    "*import*) cat >/dev/null; sleep 0.3; touch %s/imported;;\n"
                                    "*unpack*) sleep ${SLOW:-0.3};;\nesac\n",
                                    s->dir, s->dir);
    write_file(s, "ctr", ctr, 0700);
    s->path = mem_strdup(getenv("PATH"));
    mem_auto char *path = mem_printf("%s:%s", s->dir, s->path);
    setenv("PATH", path, 1);
    s->server.status = "0";
    s->server.choose = containerd;
    grpc_server_start(&s->server, false);
    s->cri = cri_new(s->server.address);
    s->images = images_new(s->cri, s->dir);
    return json_parse("{\"image\":\"a\"}", 13, &s->container, NULL);
}

static int teardown(void **state)
{
    struct fixture *s = *state;
    images_free(s->images);
    cri_free(s->cri);
    grpc_server_end(&s->server);
    path_remove_tree(s->dir);
    setenv("PATH", s->path, 1);
    buf_free(&s->container);
    mem_free(s->path);
    mem_free(s);
    return 0;
}

struct start {
    struct fixture *fixture;
    pthread_t thread;
    int cancel, rc;
    unsigned took_ms, told;
};

static void on_bring(void *ctx, const char *layout)
{
    struct start *c = ctx;
    if (layout) c->told++;
}

static void *start_run(void *arg)
{
    struct start *c = arg;
    const struct pod_context pod = {0};
    const struct image_request request = {
        .pod = &pod,
        .container = mp_read(c->fixture->container.data, c->fixture->container.len),
        .cancel = c->cancel,
        .bringing = on_bring,
        .ctx = c};
    struct image image = {0};
    const char *reason;
    c->rc = images_get(c->fixture->images, &request, &image, &c->took_ms, &reason, NULL);
    image_free(&image);
    return NULL;
}

static unsigned calls(const struct fixture *s, const char *what)
{
    mem_auto char *path = in_dir(s, "log");
    buf_auto struct buf log = BUF_INIT;
    unsigned n = 0;
    if (path_read(path, &log, NULL)) return 0;
    for (const char *at = log.data; (at = strstr(at, what)); at++) n++;
    return n;
}

static void one_container_unpacks_an_image_for_all(void **state)
{
    struct fixture *s = *state;
    struct start starts[CONTAINERS];
    for (int i = 0; i < CONTAINERS; i++) {
        starts[i] = (struct start){.fixture = s};
        pthread_create(&starts[i].thread, NULL, start_run, &starts[i]);
    }
    for (int i = 0; i < CONTAINERS; i++) {
        pthread_join(starts[i].thread, NULL);
        assert_int_equal(starts[i].rc, 0);
    }
    assert_int_equal(calls(s, "images import"), 1);
    assert_int_equal(calls(s, "snapshots unpack --snapshotter native " MANIFEST), 1);
    struct start later = {.fixture = s};
    start_run(&later);
    assert_int_equal(later.took_ms, 0);
    assert_int_equal(later.told, 0);
    assert_int_equal(calls(s, "native " MANIFEST), 1);
    assert_int_equal(starts[0].told, 1); /* its status says so */
}

static void a_pod_that_ends_does_not_wait_for_its_image(void **state)
{
    struct fixture *s = *state;
    uint64_t one = 1;
    struct start ends[2], stays = {.fixture = s};
    setenv("SLOW", "60", 1);
    for (int i = 0; i < 2; i++) { /* the second waits for the first */
        ends[i] = (struct start){.fixture = s, .cancel = eventfd(0, EFD_CLOEXEC)};
        pthread_create(&ends[i].thread, NULL, start_run, &ends[i]);
        while (!calls(s, "native " MANIFEST)) usleep(10000);
    }
    for (int i = 1; i >= 0; i--) {
        assert_int_equal(write(ends[i].cancel, &one, sizeof one), 8);
        pthread_join(ends[i].thread, NULL);
        assert_int_equal(ends[i].rc, E_GONE);
        close(ends[i].cancel);
    }
    unsetenv("SLOW");
    start_run(&stays); /* and leaves it to the next */
    assert_int_equal(stays.rc, 0);
    assert_int_equal(calls(s, "images import"), 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(one_container_unpacks_an_image_for_all, setup, teardown),
        cmocka_unit_test_setup_teardown(a_pod_that_ends_does_not_wait_for_its_image, setup,
                                        teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
