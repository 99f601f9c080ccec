/* Names of images, which secrets fit them, what an OCI layout holds, and when a disk is full. */
#include "node/grpc_server.h"

#include "node/runtime/image_layout.h"
#include "node/runtime/image_logins.h"
#include "node/runtime/image_name.h"
#include "node/runtime/images_internal.h"

#include "base/mem.h"
#include "node/host/paths.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"

static void names_are_completed(void **state)
{
    (void)state;
    static const char *const cases[][2] = {
        {"busybox", "docker.io/library/busybox:latest"},
        {"busybox:1.2", "docker.io/library/busybox:1.2"},
        {"team/app", "docker.io/team/app:latest"},
        {"docker.io/app", "docker.io/library/app:latest"},
        {"index.docker.io/team/app:x", "docker.io/team/app:x"},
        {"localhost/app", "localhost/app:latest"},
        {"localhost:5000/app", "localhost:5000/app:latest"},
        {"quay.io/a/b/c__d-e.f:T_1.2-3", "quay.io/a/b/c__d-e.f:T_1.2-3"},
        {"[fd00::1]:5000/app", "[fd00::1]:5000/app:latest"},
        {"busybox@" DIGEST, "docker.io/library/busybox@" DIGEST},
        {"busybox:1@" DIGEST, "docker.io/library/busybox@" DIGEST}, /* as runtimes name it */
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        mem_auto char *full = NULL, *again = NULL;
        assert_int_equal(image_name_full(str_of(cases[i][0]), &full, NULL), 0);
        assert_string_equal(full, cases[i][1]);
        assert_int_equal(image_name_full(str_of(full), &again, NULL), 0);
        assert_string_equal(again, full);
    }
}

static void invalid_names_are_refused(void **state)
{
    (void)state;
    static const char *const cases[] = {
        "",         "Busybox",    "a b",      "a//b",      "/a",       "a/",
        "-a",       "a..b",       "a___b",    "a:",        "a:-1",     "a:b:c",
        "a@sha256", "a@sha256:0", "a\n",      "-a.io/b",   "a.io:x/b", "a@" DIGEST "0",
        "a:b/c",    "http://a/b", "$(IMAGE)", "a.-b.io/c", "\xc3\xa4",
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *full = NULL;
        if (image_name_full(str_of(cases[i]), &full, NULL) != E_INVALID) fail_msg("%s", cases[i]);
    }
    struct error err = {0};
    char *full;
    assert_int_equal(image_name_full(STR("UP"), &full, &err), E_INVALID);
    assert_string_equal(err.text, "Failed to apply default image tag \"UP\": couldn't parse image "
                                  "name \"UP\": invalid reference format: repository name must be "
                                  "lowercase");
    char tag[200] = "a:";
    memset(tag + 2, 'x', 129);
    assert_int_equal(image_name_full(str_of(tag), &full, NULL), E_INVALID);
    tag[2 + 128] = '\0';
    assert_int_equal(image_name_full(str_of(tag), &full, NULL), 0);
    mem_free(full);
}

static void tags_of_a_layout_mean_names(void **state)
{
    (void)state;
    static const struct {
        const char *full, *tag;
        bool same;
    } cases[] = {
        {"docker.io/library/busybox:latest", "busybox", true},
        {"docker.io/library/busybox:latest", "busybox:latest", true},
        {"docker.io/library/busybox:latest", "busybox_latest", true},
        {"docker.io/library/busybox:latest", "localhost/busybox", true},
        {"localhost/busybox:latest", "busybox", true},
        {"docker.io/library/busybox:new", "busybox_new", true},
        {"docker.io/library/busybox:new", "busybox", false},
        {"docker.io/library/busybox:latest", "busybox_new", false},
        {"docker.io/library/busybox:latest", "busy", false},
        {"localhost:5000/team/app:1", "localhost_5000_team_app_1", true},
        {"quay.io/team/app:1", "quay.io/team/app:1", true},
        {"quay.io/team/app:1", "team_app_1", false},
        {"docker.io/library/a:b_c", "a:b/c", false},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        if (image_name_is_tag(cases[i].full, str_of(cases[i].tag)) != cases[i].same)
            fail_msg("%s and %s", cases[i].full, cases[i].tag);
}

/* --- imagePullSecrets --- */

/* A pod with a secret that has this text under this key. */
static void secret_needs(const char *key, const char *config, struct buf *needs)
{
    struct buf buf_auto json = BUF_INIT;
    buf_printf(&json, "[[\"secrets\",\"s\",{\"data\":{\"%s\":\"", key);
    base64_encode(str_of(config), &json);
    buf_puts(&json, "\"}}]]");
    assert_int_equal(json_parse(json.data, json.len, needs, NULL), 0);
}

/* The users to try for an image, in order. */
static void assert_users(const char *key, const char *config, const char *full,
                         const char *expected)
{
    static const char pod[] =
        "{\"spec\":{\"imagePullSecrets\":[{\"name\":\"gone\"},{\"name\":\"s\"}]}}";
    struct buf buf_auto needs = BUF_INIT, body = BUF_INIT, users = BUF_INIT;
    struct image_logins logins;
    secret_needs(key, config, &needs);
    assert_int_equal(json_parse(pod, strlen(pod), &body, NULL), 0);
    const struct pod_context context = {.body = mp_read(body.data, body.len),
                                        .needs = mp_read(needs.data, needs.len)};
    image_logins_find(&context, full, &logins);
    for (size_t i = 0; i < logins.count; i++)
        buf_printf(&users, "%s%s:%s", i ? " " : "", logins.items[i].username,
                   logins.items[i].password);
    image_logins_free(&logins);
    assert_string_equal(users.len ? users.data : "", expected);
}

static void logins_fit_by_registry_and_path(void **state)
{
    (void)state;
    static const char config[] =
        "{\"auths\":{\"https://reg.example/v2/\":{\"username\":\"all\",\"password\":\"1\"},"
        "\"reg.example/team\":{\"auth\":\"dGVhbTphOmI\"},"
        "\"*.example:81\":{\"auth\":\"cG9ydDoy\"},"
        "\"https://index.docker.io/v1/\":{\"username\":\"hub\",\"password\":\"3\"},"
        "\"broken\":{\"auth\":\"%%%\"}}}";
    static const char *const cases[][2] = {
        {"reg.example/team/app:1", "team:a:b all:1"},
        {"reg.example/other:1", "all:1"},
        {"reg.example:81/x:1", "port:2"},
        {"a.reg.example:81/x:1", ""},
        {"reg.example:82/x:1", ""},
        {"docker.io/library/busybox:latest", "hub:3"},
        {"quay.io/a:1", ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
        assert_users(".dockerconfigjson", config, cases[i][0], cases[i][1]);
    assert_users(".dockercfg", "{\"quay.io\":{\"username\":\"old\",\"password\":\"4\"}}",
                 "quay.io/a:1", "old:4");
    assert_users(".dockerconfigjson", "no json", "quay.io/a:1", "");
}

/* --- OCI layouts --- */

#define HEX(c) c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c c
#define A      "sha256:" HEX("aa")
#define B      "sha256:" HEX("bb")
#define C      "sha256:" HEX("cc")

static char layout[] = "/tmp/logship-layout-XXXXXX";

static void blob_write(const char *digest, const char *text)
{
    mem_auto char *path = mem_printf("%s/blobs/sha256/%s", layout, digest + 7);
    assert_int_equal(path_write(path, str_of(text), 0600, NULL), 0);
}

static void index_write(const char *entries)
{
    mem_auto char *path = mem_printf("%s/index.json", layout);
    mem_auto char *text = mem_printf("{\"manifests\":[%s]}", entries);
    assert_int_equal(path_write(path, str_of(text), 0600, NULL), 0);
}

#define ENTRY(digest, tag)                                                                         \
    "{\"digest\":\"" digest "\",\"annotations\":{\"org.opencontainers.image.ref.name\":\"" tag     \
    "\"}}"

static void a_layout_is_read_again_each_time(void **state)
{
    (void)state;
    struct layout_image image;
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), E_NOTFOUND);
    blob_write(A, "{\"config\":{\"digest\":\"" C "\"}}");
    blob_write(B, "{\"config\":{\"digest\":\"" A "\"}}");
    index_write(ENTRY(A, "a") "," ENTRY(B, "b"));
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), 0);
    assert_string_equal(image.manifest, A);
    assert_string_equal(image.id, C);
    assert_int_equal(layout_find(layout, "docker.io/library/c:latest", &image, NULL), E_NOTFOUND);
    assert_int_equal(layout_find(layout, "docker.io/library/x@" B, &image, NULL), 0);
    assert_string_equal(image.id, A);
    index_write(ENTRY(B, "a"));
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), 0);
    assert_string_equal(image.id, A);
}

#if defined(__aarch64__)
#define HERE  "arm64"
#define THERE "amd64"
#else
#define HERE  "amd64"
#define THERE "arm64"
#endif
#define PLATFORM(digest, name)                                                                     \
    "{\"digest\":\"" digest "\",\"platform\":{\"os\":\"linux\",\"architecture\":\"" name "\"}}"

static void the_variant_for_this_machine_is_taken(void **state)
{
    (void)state;
    struct layout_image image;
    struct error err = {0};
    blob_write(A, "{\"config\":{\"digest\":\"" C "\"}}");
    blob_write(B, "{\"manifests\":[" PLATFORM(C, THERE) "," PLATFORM(A, HERE) "]}");
    index_write(ENTRY(B, "a"));
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), 0);
    assert_string_equal(image.manifest, A);
    blob_write(B, "{\"manifests\":[" PLATFORM(C, THERE) "]}");
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, &err),
                     E_UNSUPPORTED);
    assert_non_null(strstr(err.text, "no variant for linux/" HERE));
    blob_write(B, "{\"manifests\":[" PLATFORM(B, HERE) "]}"); /* a circle */
    assert_true(layout_find(layout, "docker.io/library/a:latest", &image, NULL) < 0);
}

static void damaged_layouts_are_no_images(void **state)
{
    (void)state;
    struct layout_image image;
    static const char *const digests[] = {"sha256:../../../../etc/passwd", "sha256:", "x", ""};
    for (size_t i = 0; i < 4; i++) {
        mem_auto char *entry =
            mem_printf("{\"digest\":\"%s\",\"annotations\":{\"org.opencontainers.image.ref.name\":"
                       "\"a\"}}",
                       digests[i]);
        index_write(entry);
        assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL),
                         E_CORRUPT);
    }
    index_write(ENTRY("sha256:" HEX("dd"), "a")); /* a blob that is missing */
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), E_CORRUPT);
    index_write("{");
    assert_int_equal(layout_find(layout, "docker.io/library/a:latest", &image, NULL), E_INVALID);
}

static void other_runtimes_take_no_layout(void **state)
{
    (void)state;
    static const char spec[] = "{\"image\":\"a\"}";
    struct grpc_server s = {.status = "0"};
    struct buf buf_auto container = BUF_INIT;
    struct error err = {0};
    struct image image;
    unsigned pulled;
    const char *reason;
    blob_write(A, "{\"config\":{\"digest\":\"" C "\"}}");
    index_write(ENTRY(A, "a"));
    assert_int_equal(json_parse(spec, strlen(spec), &container, NULL), 0);
    grpc_server_answer(&s, "\x12\5cri-o", 7); /* also means that it has no such image */
    grpc_server_start(&s, false);
    struct cri *cri = cri_new(s.address);
    struct images *images = images_new(cri, layout);
    const struct pod_context pod = {0};
    const struct image_request request = {.pod = &pod,
                                          .container = mp_read(container.data, container.len)};
    assert_int_equal(images_get(images, &request, &image, &pulled, &reason, &err), E_UNSUPPORTED);
    assert_string_equal(reason, "ErrImagePull");
    assert_non_null(
        strstr(err.text, "cri-o cannot import local images: copy the image with skopeo"));
    images_free(images);
    cri_free(cri);
    grpc_server_end(&s);
}

/* --- full disks --- */

static void only_a_full_disk_loses_images(void **state)
{
    (void)state;
    assert_int_equal(images_excess(1000, 500), 0);
    assert_int_equal(images_excess(1000, 151), 49); /* 85 %, in whole percents */
    assert_int_equal(images_excess(1000, 160), 0);
    assert_int_equal(images_excess(1000, 0), 200);
    assert_int_equal(images_excess(0, 0), 0);
}

static int layout_open(void **state)
{
    (void)state;
    if (!mkdtemp(layout)) return 1;
    mem_auto char *blobs = mem_printf("%s/blobs/sha256", layout);
    return path_make_dir(blobs, 0700, NULL);
}

static int layout_close(void **state)
{
    (void)state;
    path_remove_tree(layout);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(names_are_completed),
        cmocka_unit_test(invalid_names_are_refused),
        cmocka_unit_test(tags_of_a_layout_mean_names),
        cmocka_unit_test(logins_fit_by_registry_and_path),
        cmocka_unit_test(a_layout_is_read_again_each_time),
        cmocka_unit_test(the_variant_for_this_machine_is_taken),
        cmocka_unit_test(damaged_layouts_are_no_images),
        cmocka_unit_test(other_runtimes_take_no_layout),
        cmocka_unit_test(only_a_full_disk_loses_images),
    };
    return cmocka_run_group_tests(tests, layout_open, layout_close);
}
