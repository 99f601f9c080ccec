/* The node's own containerd with real pods and images. Skipped where it cannot run. */
#include "node/cri/containerd.h"
#include "node/cri/containerd_internal.h"
#include "node/cri/cri_events.h"
#include "node/probes/probe_run.h"
#include "node/runtime/images_internal.h"

#include "base/mem.h"
#include "deadline.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "skip_all.h"
#include "source_tree.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define NETWORK "10.251.9.0/24"
#define BRIDGE  "ls0afb0900"
#define UID     "5c683ca6-7480-49c8-b717-a70366b1bd27"

static char root[] = "/tmp/logship-containerd-XXXXXX";
static char node_dir[64], layout[64];
static struct cri *cri;

/* Runs a command, whose words are %s and so on; its output is for those who look for a failure. */
static int shell(const char *format, ...) __attribute__((format(printf, 1, 2)));
static int shell(const char *format, ...)
{
    struct buf buf_auto line = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&line, format, args);
    va_end(args);
    struct error err = {0};
    int rc = exec_run(EXEC("sh", "-c", line.data), NULL, NULL, &err);
    if (rc < 0) print_message("%s\n", err.text);
    return rc;
}

static void ensure(void)
{
    struct containerd_options options = {.dir = node_dir, .network = {.range_count = 1}};
    assert_true(ip_range_parse(STR(NETWORK), &options.network.ranges[0]));
    struct error err = {0};
    char *socket = NULL;
    if (containerd_ensure(&options, &socket, &err) < 0) fail_msg("%s", err.text);
    cri_free(cri);
    cri = cri_new(socket);
    mem_free(socket);
}

/* --- images --- */

/* An image by name; the other fields are msgpack of the pod's. */
static int image_get(struct images *images, const char *name, const char *policy, struct mp needs,
                     struct image *out, const char **reason)
{
    static const char spec[] = "{\"spec\":{\"imagePullSecrets\":[{\"name\":\"s\"}]}}";
    struct buf buf_auto container = BUF_INIT, body = BUF_INIT;
    record_write(&container,
                 RECORD(FIELD_TEXT("image", name), FIELD_TEXT("imagePullPolicy", policy)));
    assert_int_equal(json_parse(spec, strlen(spec), &body, NULL), 0);
    const struct pod_context pod = {.body = mp_read(body.data, body.len), .needs = needs};
    struct error err = {0};
    unsigned pulled;
    const struct image_request request = {.pod = &pod,
                                          .container = mp_read(container.data, container.len)};
    int rc = images_get(images, &request, out, &pulled, reason, &err);
    if (rc < 0) print_message("%s: %s\n", *reason, err.text);
    return rc;
}

static void assert_image(struct images *images, const char *name, const char *policy, char **id)
{
    struct image image;
    const char *reason;
    assert_int_equal(image_get(images, name, policy, (struct mp){0}, &image, &reason), 0);
    mem_free(*id);
    *id = mem_strdup(image.ref);
    image_free(&image);
}

static void the_layout_decides_what_a_name_means(void **state)
{
    (void)state;
    struct images *images = images_new(cri, layout);
    mem_auto char *first = NULL, *second = NULL, *other = NULL;
    assert_image(images, "busybox", "Always", &first);
    assert_image(images, "busybox:latest", "Never", &second);
    assert_string_equal(first, second);
    assert_int_equal(shell("umoci tag --image %s:busybox other_1", layout), 0);
    assert_image(images, "other:1", "IfNotPresent", &other);
    assert_string_equal(first, other);
    assert_int_equal(shell("umoci config --image %s:busybox --config.user 7", layout), 0);
    assert_image(images, "busybox", "IfNotPresent", &second);
    assert_string_not_equal(first, second);
    assert_image(images, "other:1", "IfNotPresent", &other);
    assert_string_equal(first, other);
    struct image image;
    const char *reason;
    assert_int_equal(image_get(images, "busybox", "Always", (struct mp){0}, &image, &reason), 0);
    assert_true(image.has_uid);
    assert_int_equal(image.uid, 7);
    image_free(&image);
    assert_int_equal(image_get(images, "gone", "Never", (struct mp){0}, &image, &reason),
                     E_NOTFOUND);
    assert_string_equal(reason, "ErrImageNeverPull");
    images_free(images);
}

static size_t images_count(void)
{
    Cri__ImageRequest request = CRI__IMAGE_REQUEST__INIT;
    Cri__ListImagesResponse *answer = NULL;
    assert_int_equal(cri_call(cri, CRI_LIST_IMAGES, &request, NULL, &answer, NULL), 0);
    size_t count = answer->n_images;
    cri_answer_free(answer);
    return count;
}

static void unused_images_go_but_not_at_once(void **state)
{
    (void)state;
    struct images *images = images_new(cri, layout);
    mem_auto char *id = NULL;
    assert_image(images, "busybox", "Never", &id);
    size_t before = images_count();
    assert_true(before > 2);
    assert_int_equal(images_collect(images, true, NULL), 0);
    assert_int_equal(images_count(), before);
    struct image_use *use;
    for (size_t i = 0; (use = map_next(&images->uses, &i));)
        use->first_ms = use->last_ms = -1000000;
    assert_true(images_collect(images, true, NULL) > 100000);
    assert_int_equal(images_count(), 1); /* that of pods' first process */
    images_free(images);
}

/* --- registries --- */

static int free_port(void)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t n = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(fd, (struct sockaddr *)&at, n), 0);
    assert_int_equal(getsockname(fd, (struct sockaddr *)&at, &n), 0);
    close(fd);
    return ntohs(at.sin_port);
}

static void secret_write(int port, const char *password, struct buf *needs)
{
    struct buf buf_auto json = BUF_INIT, config = BUF_INIT;
    buf_printf(&config,
               "{\"auths\":{\"127.0.0.1:%d\":{\"username\":\"joe\",\"password\":\"old\"},"
               "\"https://127.0.0.1:%d/team\":{\"username\":\"joe\",\"password\":\"%s\"}}}",
               port, port, password);
    buf_puts(&json, "[[\"secrets\",\"s\",{\"data\":{\".dockerconfigjson\":\"");
    base64_encode((struct str){config.data, config.len}, &json);
    buf_puts(&json, "\"}}]]");
    assert_int_equal(json_parse(json.data, json.len, needs, NULL), 0);
}

/* The registry in the image's name does not exist, and is never tried. */
static void assert_mirror_is_used(struct images *images, int port)
{
    static const char name[] = "origin.invalid/team/app:1";
    mem_auto char *file = mem_printf("%s/registries.yaml", node_dir), *id = NULL;
    mem_auto char *text =
        mem_printf("mirrors: {'*': {endpoint: ['127.0.0.1:%d'], fallback: false}}\n"
                   "configs:\n  127.0.0.1:%d:\n"
                   "    auth: {username: joe, password: secret}\n"
                   "    tls: {ca_file: ../registry/ca.crt}\n",
                   port, port);
    struct image image;
    const char *reason;
    images_use_registries(images, node_dir, true);
    assert_int_equal(path_write(file, STR("mirror: {}"), 0600, NULL), 0);
    assert_int_equal(image_get(images, name, "Always", (struct mp){0}, &image, &reason), E_INVALID);
    assert_int_equal(path_write(file, str_of(text), 0600, NULL), 0);
    assert_image(images, name, "Always", &id);
    /* The user's own certs.d for this registry is not replaced. */
    mem_auto char *own = mem_printf("127.0.0.1:%d/team/app:1", port);
    assert_int_equal(image_get(images, own, "Always", (struct mp){0}, &image, &reason), E_CONFLICT);
}

static void archives_provide_images(void **state)
{
    (void)state;
    struct images *images = images_new(cri, layout);
    mem_auto char *first = NULL, *second = NULL, *other = NULL;
    struct image image;
    const char *reason;
    assert_int_equal(
        shell("cd %s && for user in 1 2 3; do"
              "  umoci config --image .:busybox --tag u$user --config.user 10$user; done &&"
              "skopeo copy oci:.:u1 docker-archive:a.tar:saved:1 && gzip a.tar &&"
              "touch -d 2020-01-01 a.tar.gz && skopeo copy oci:.:u2 "
              "oci-archive:b.tar:r.invalid/b:1 &&"
              "skopeo copy oci:.:u3 docker-archive:../c.tar:saved:1 && echo notes >README",
              layout),
        0);
    assert_image(images, "saved:1", "Never", &first);
    assert_image(images, "r.invalid/b:1", "Never", &other);
    assert_string_not_equal(first, other);
    assert_int_equal(shell("mv %s/c.tar %s", root, layout), 0);
    assert_image(images, "saved:1", "Never", &second);
    assert_string_not_equal(first, second);
    assert_int_equal(image_get(images, "saved:2", "Never", (struct mp){0}, &image, &reason),
                     E_NOTFOUND);
    images_free(images);
}

static void images_are_pulled_with_secrets(void **state)
{
    (void)state;
    if (shell("command -v docker-registry skopeo openssl >/dev/null") < 0) {
        print_message("skipped: docker-registry, skopeo or openssl is not installed\n");
        skip();
    }
    int port = free_port();
    struct images *images = images_new(cri, layout);
    struct image image;
    const char *reason;
    struct buf buf_auto good = BUF_INIT, wrong = BUF_INIT;
    mem_auto char *tree = source_tree();
    mem_auto char *script = mem_printf("'%s/tests/integration/node/registry'", tree);
    mem_auto char *name = mem_printf("127.0.0.1:%d/team/app:1", port);
    assert_int_equal(shell("%s %s/registry %d %s:busybox team/app:1", script, root, port, layout),
                     0);
    mem_auto char *certs = mem_printf("%s/certs.d/127.0.0.1:%d", node_dir, port);
    mem_auto char *hosts = mem_printf("%s/hosts.toml", certs);
    mem_auto char *text =
        mem_printf("[host.\"https://127.0.0.1:%d\"]\nca = \"%s/registry/ca.crt\"\n", port, root);
    assert_int_equal(path_make_dir(certs, 0755, NULL), 0);
    assert_int_equal(path_write(hosts, str_of(text), 0644, NULL), 0);
    secret_write(port, "secret", &good);
    secret_write(port, "wrong", &wrong);
    assert_int_equal(
        image_get(images, name, "Always", mp_read(wrong.data, wrong.len), &image, &reason), E_IO);
    assert_string_equal(reason, "ErrImagePull");
    assert_int_equal(
        image_get(images, name, "IfNotPresent", mp_read(good.data, good.len), &image, &reason), 0);
    image_free(&image);
    assert_int_equal(image_get(images, name, "Never", (struct mp){0}, &image, &reason), 0);
    image_free(&image);
    assert_mirror_is_used(images, port);
    images_free(images);
    assert_int_equal(shell("kill $(cat %s/registry/pid)", root), 0);
}

/* --- pods --- */

static char *pod_start(void)
{
    Cri__SandboxMetadata metadata = CRI__SANDBOX_METADATA__INIT;
    Cri__SandboxConfig config = CRI__SANDBOX_CONFIG__INIT;
    Cri__SandboxLinux of_linux = CRI__SANDBOX_LINUX__INIT;
    Cri__PortMapping port = CRI__PORT_MAPPING__INIT, *ports[] = {&port};
    Cri__RunPodSandboxRequest request = CRI__RUN_POD_SANDBOX_REQUEST__INIT;
    Cri__RunPodSandboxResponse *answer = NULL;
    struct error err = {0};
    metadata.name = "p", metadata.uid = UID, metadata.namespace_ = "default";
    port.container_port = 80, port.host_port = free_port();
    of_linux.cgroup_parent = "/kubepods/besteffort/pod" UID;
    config.metadata = &metadata, config.hostname = "p", config.log_directory = root;
    config.of_linux = &of_linux, config.port_mappings = ports, config.n_port_mappings = 1;
    request.config = &config;
    if (cri_call(cri, CRI_RUN_POD_SANDBOX, &request, NULL, &answer, &err) < 0)
        fail_msg("%s", err.text);
    char *sandbox = mem_strdup(answer->pod_sandbox_id);
    cri_answer_free(answer);

    Cri__ContainerMetadata name = CRI__CONTAINER_METADATA__INIT;
    Cri__ImageSpec image = CRI__IMAGE_SPEC__INIT;
    Cri__ContainerConfig container = CRI__CONTAINER_CONFIG__INIT;
    Cri__CreateContainerRequest create = CRI__CREATE_CONTAINER_REQUEST__INIT;
    Cri__CreateContainerResponse *created = NULL;
    char *command[] = {"sleep", "1000"};
    name.name = "c", image.image = "busybox";
    container.metadata = &name, container.image = &image;
    container.command = command, container.n_command = 2;
    create.pod_sandbox_id = sandbox, create.config = &container, create.sandbox_config = &config;
    if (cri_call(cri, CRI_CREATE_CONTAINER, &create, NULL, &created, &err) < 0)
        fail_msg("%s", err.text);
    Cri__ContainerRequest start = CRI__CONTAINER_REQUEST__INIT;
    start.container_id = created->container_id;
    if (cri_call(cri, CRI_START_CONTAINER, &start, NULL, NULL, &err) < 0) fail_msg("%s", err.text);
    char *id = mem_strdup(created->container_id);
    cri_answer_free(created);
    mem_free(sandbox);
    return id;
}

static void assert_exec(const char *id, const char *script, enum probe_result result,
                        const char *output)
{
    struct buf buf_auto handler = BUF_INIT, text = BUF_INIT;
    const char *const words[] = {"sh", "-c", script};
    record_write(&handler,
                 RECORD(FIELD_MAP("exec", FIELD_ARRAY("command", FIELD_TEXT(NULL, words[0]),
                                                      FIELD_TEXT(NULL, words[1]),
                                                      FIELD_TEXT(NULL, words[2])))));
    const struct probe_call call = {.cri = cri,
                                    .container_id = id,
                                    .handler = mp_read(handler.data, handler.len),
                                    .timeout_ms = 1000};
    enum probe_result got = probe_run(&call, &text);
    buf_putc(&text, '\0');
    if (got != result || strcmp(text.data, output) != 0)
        fail_msg("%s: %d, \"%s\"", script, got, text.data);
}

/* Everything that mentions the node or its network on this machine. The pattern does not match
 * itself, since its first character is in brackets. */
static void assert_leftovers(const char *run, bool some)
{
    static const char script[] =
        "grep -asl \"$0\" /proc/[0-9]*/cmdline; grep \"$0\" /proc/self/mountinfo; "
        "iptables -t nat -S | grep -e " BRIDGE " -e HOSTPORT; ip link show " BRIDGE
        " 2>/dev/null; find /sys/fs/cgroup -name '*" UID "*'; "
        "ls /var/lib/cni/results | grep " BRIDGE "; true";
    struct buf buf_auto out = BUF_INIT;
    mem_auto char *pattern = mem_printf("[/]%s", run + 1);
    assert_int_equal(exec_run(EXEC("sh", "-c", script, pattern), NULL, &out, NULL), 0);
    if (some ? !out.len : out.len) fail_msg("left: %s", out.len ? out.data : "nothing");
    assert_int_equal(path_exists(run), some);
}

static pid_t ensured_pid(void)
{
    struct containerd c;
    ensure();
    assert_int_equal(containerd_open(node_dir, false, &c, NULL), 0);
    pid_t pid = containerd_pid(&c);
    containerd_close(&c);
    return pid;
}

/* Nothing listens at the proxy's port, so the error of a pull shows where containerd has turned. */
static void assert_pulls_use_new_proxy(void)
{
    Cri__ImageSpec spec = CRI__IMAGE_SPEC__INIT;
    Cri__PullImageRequest request = CRI__PULL_IMAGE_REQUEST__INIT;
    struct error err = {0};
    mem_auto char *proxy = mem_printf("127.0.0.1:%d", free_port());
    pid_t before = ensured_pid();
    assert_int_equal(setenv("HTTPS_PROXY", proxy, 1), 0);
    pid_t after = ensured_pid();
    assert_int_not_equal(after, before);
    assert_int_equal(ensured_pid(), after);
    spec.image = "r.invalid/a:1";
    request.image = &spec;
    assert_true(cri_call(cri, CRI_PULL_IMAGE, &request, NULL, NULL, &err) < 0);
    if (!strstr(err.text, proxy)) fail_msg("%s", err.text);
    assert_int_equal(unsetenv("HTTPS_PROXY"), 0);
    assert_int_not_equal(ensured_pid(), after);
}

static void a_newly_installed_nvidia_runtime_becomes_a_handler(void **state)
{
    (void)state;
    mem_auto char *path = mem_printf("%s:%s", root, getenv("PATH"));
    pid_t before = ensured_pid();
    assert_int_equal(shell("ln -s /bin/false %s/nvidia-container-runtime", root), 0);
    assert_int_equal(setenv("PATH", path, 1), 0);
    assert_int_not_equal(ensured_pid(), before);
    assert_int_equal(shell("grep -qF .runtimes.nvidia] %s/containerd/config.toml", node_dir), 0);
}

static struct cri_events *events_start(void)
{
    Cri__VersionRequest request = CRI__VERSION_REQUEST__INIT;
    Cri__VersionResponse *answer = NULL;
    assert_int_equal(cri_call(cri, CRI_VERSION, &request, NULL, &answer, NULL), 0);
    mem_auto char *version = mem_printf("%s://%s", answer->runtime_name, answer->runtime_version);
    cri_answer_free(answer);
    return cri_events_start(cri, version);
}

/* So far, the only news is the connection, because the commands of probes are no events. */
static void assert_exit_is_announced(struct cri_events *events, char *id)
{
    Cri__StopContainerRequest stop = CRI__STOP_CONTAINER_REQUEST__INIT;
    stop.container_id = id;
    assert_int_equal(cri_events_state(events).news, 1);
    assert_int_equal(cri_call(cri, CRI_STOP_CONTAINER, &stop, NULL, NULL, NULL), 0);
    for (struct deadline d = deadline_new(); cri_events_state(events).news == 1; usleep(1000))
        assert_false(deadline_has_passed(d));
    assert_true(cri_events_state(events).is_open);
    cri_events_stop(events);
}

static void pods_outlive_containerd_until_it_is_stopped(void **state)
{
    (void)state;
    struct containerd c;
    struct images *images = images_new(cri, layout);
    mem_auto char *image = NULL;
    assert_image(images, "busybox", "IfNotPresent", &image);
    images_free(images);
    mem_auto char *id = pod_start();
    assert_int_equal(containerd_open(node_dir, false, &c, NULL), 0);
    pid_t pid = containerd_pid(&c);
    assert_true(pid > 1);
    assert_int_equal(kill(pid, SIGKILL), 0);
    mem_auto char *run = mem_strdup(c.run);
    containerd_close(&c);
    ensure();
    assert_pulls_use_new_proxy();
    struct cri_events *events = events_start();
    assert_exec(id, "echo hi; exit 3", PROBE_BAD, "hi\n");
    assert_exec(id, "echo there >&2", PROBE_GOOD, "there\n");
    assert_exec(id, "sleep 20", PROBE_BAD, "command timed out after 1s");
    assert_exec(
        "nosuch", "", PROBE_ERROR,
        "failed to exec in container: failed to find container \"nosuch\" in store: not found");
    assert_exit_is_announced(events, id);
    assert_leftovers(run, true);
    struct error err = {0};
    if (containerd_stop(node_dir, &err) < 0) fail_msg("%s", err.text);
    assert_leftovers(run, false);
    assert_int_equal(containerd_stop(node_dir, NULL), 0);
}

static int node_open(void **state)
{
    (void)state;
    if (!mkdtemp(root)) return 1;
    snprintf(node_dir, sizeof node_dir, "%s/n1", root);
    snprintf(layout, sizeof layout, "%s/images", root);
    mem_auto char *tree = source_tree();
    if (shell("'%s/scripts/make-image' %s", tree, layout) < 0) return 1;
    ensure();
    return 0;
}

static int node_close(void **state)
{
    (void)state;
    (void)containerd_stop(node_dir, NULL); /* after a failed test */
    cri_free(cri);
    path_remove_tree(root);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_layout_decides_what_a_name_means),
        cmocka_unit_test(unused_images_go_but_not_at_once),
        cmocka_unit_test(archives_provide_images),
        cmocka_unit_test(images_are_pulled_with_secrets),
        cmocka_unit_test(a_newly_installed_nvidia_runtime_becomes_a_handler),
        cmocka_unit_test(pods_outlive_containerd_until_it_is_stopped),
    };
    if (geteuid() != 0) return skip_all(tests, COUNT_OF(tests), "real containers need root");
    if (shell("command -v containerd ctr umoci skopeo busybox iptables >/dev/null") < 0)
        return skip_all(tests, COUNT_OF(tests),
                        "containerd, umoci, skopeo, busybox or iptables is missing");
    return cmocka_run_group_tests(tests, node_open, node_close);
}
