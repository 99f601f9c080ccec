/* Tests of a pod's volumes on its node. */
#include "node/volumes/volumes.h"
#include "node/volumes/volumes_fixture.h"

#include <sys/statvfs.h>

#define POD(volumes, containers)                                                                   \
    "{\"metadata\":{\"name\":\"web-0\",\"labels\":{\"app\":\"web\"}},\"spec\":{\"volumes\":"       \
    "[" volumes "],\"containers\":[" containers "]}}"
#define NO_NEEDS "[]"

static void expect_failure(struct fixture *s, const char *text)
{
    s->err = (struct error){0};
    assert_true(volumes_make(&s->v, &s->err) < 0);
    if (!strstr(s->err.text, text)) fail_msg("\"%s\" is not in \"%s\"", text, s->err.text);
}

static void config_maps_secrets_and_fields_become_files(void **state)
{
    (void)state;
    struct fixture s;
    fixture_open(
        &s,
        POD("{\"name\":\"c\",\"configMap\":{\"name\":\"conf\",\"defaultMode\":256}},"
            "{\"name\":\"s\",\"secret\":{\"secretName\":\"key\",\"items\":[{\"key\":\"k\",\"path\":"
            "\"a/b\",\"mode\":384}]}},"
            "{\"name\":\"d\",\"downwardAPI\":{\"items\":[{\"path\":\"name\",\"fieldRef\":{"
            "\"fieldPath\":\"metadata.name\"}},{\"path\":\"cpu\",\"resourceFieldRef\":{"
            "\"containerName\":\"c\",\"resource\":\"limits.cpu\",\"divisor\":\"1m\"}}]}},"
            "{\"name\":\"p\",\"projected\":{\"defaultMode\":292,\"sources\":[{\"configMap\":{"
            "\"name\":\"conf\"}},"
            "{\"secret\":{\"name\":\"key\"}},{\"secret\":{\"name\":\"none\",\"optional\":true}}]}}",
            "{\"name\":\"c\",\"resources\":{\"limits\":{\"cpu\":\"250m\"}}}"),
        "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"},\"binaryData\":{\"y\":\"Mg==\"}}],"
        "[\"secrets\",\"key\",{\"data\":{\"k\":\"c2VjcmV0\"}}],[\"secrets\",\"none\",null]]");
    fixture_make(&s);
    expect_text(fixture_path(&s, "memory/volumes/c/x"), "1");
    expect_text(fixture_path(&s, "memory/volumes/c/y"), "2");
    assert_int_equal(mode_at(fixture_path(&s, "memory/volumes/c/x")), 0400);
    expect_text(fixture_path(&s, "memory/volumes/s/a/b"), "secret");
    assert_int_equal(mode_at(fixture_path(&s, "memory/volumes/s/a/b")), 0600);
    expect_text(fixture_path(&s, "memory/volumes/d/name"), "web-0");
    expect_text(fixture_path(&s, "memory/volumes/d/cpu"), "250");
    assert_int_equal(mode_at(fixture_path(&s, "memory/volumes/d/name")), 0644);
    expect_text(fixture_path(&s, "memory/volumes/p/x"), "1");
    expect_text(fixture_path(&s, "memory/volumes/p/k"), "secret");
    assert_int_equal(mode_at(fixture_path(&s, "memory/volumes/p/k")), 0444);
    fixture_close(&s);
}

static void what_is_missing_is_said_as_a_kubelet_does(void **state)
{
    (void)state;
    static const char pod[] = POD("{\"name\":\"c\",\"configMap\":{\"name\":\"conf\",\"items\":[{"
                                  "\"key\":\"k\",\"path\":\"p\"}]}}",
                                  "");
    struct fixture s;
    fixture_open(&s, pod, "[[\"configmaps\",\"conf\",null]]");
    expect_failure(&s, "MountVolume.SetUp failed for volume \"c\" : configmap \"conf\" not found");
    fixture_set(&s, pod, "[[\"configmaps\",\"conf\",{}]]");
    expect_failure(&s, "configmap references non-existent config key: k");
    fixture_set(&s, POD("{\"name\":\"h\",\"emptyDir\":{\"medium\":\"HugePages-2Mi\"}}", ""),
                NO_NEEDS);
    expect_failure(&s, "\"HugePages-2Mi\" needs huge pages, but the pod has no limit");
    fixture_set(&s, POD("{\"name\":\"h\",\"cephfs\":{\"monitors\":[]}}", ""), NO_NEEDS);
    expect_failure(&s, "no volume plugin matched: this node does not support the type cephfs");
    fixture_set(&s, POD("{\"name\":\"../h\",\"emptyDir\":{}}", ""), NO_NEEDS);
    expect_failure(&s, "invalid volume name");
    fixture_close(&s);
}

static void a_refresh_writes_what_has_changed(void **state)
{
    (void)state;
    static const char pod[] = POD("{\"name\":\"gone\",\"configMap\":{\"name\":\"gone\"}},"
                                  "{\"name\":\"c\",\"configMap\":{\"name\":\"conf\"}}",
                                  "");
    struct fixture s;
    int64_t next = 1;
    fixture_open(&s, pod,
                 "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"}}],[\"configmaps\",\"gone\",{"
                 "\"data\":{\"y\":\"1\"}}]]");
    fixture_make(&s);
    fixture_set(
        &s, pod,
        "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"2\"}}],[\"configmaps\",\"gone\",null]]");
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), E_NOTFOUND);
    assert_non_null(strstr(s.err.text, "configmap \"gone\" not found"));
    assert_int_equal(next, 0);
    expect_text(fixture_path(&s, "memory/volumes/gone/y"),
                "1"); /* containers keep what they have */
    expect_text(fixture_path(&s, "memory/volumes/c/x"), "2");
    fixture_close(&s);
}

static void a_restarted_agent_keeps_optional_files_until_the_masters_answer(void **state)
{
    (void)state;
    static const char pod[] =
        POD("{\"name\":\"c\",\"configMap\":{\"name\":\"conf\",\"optional\":true}},"
            "{\"name\":\"p\",\"projected\":{\"sources\":[{\"configMap\":{\"name\":\"conf\","
            "\"optional\":true}}]}}",
            "");
    struct fixture s;
    int64_t next;
    fixture_open(&s, pod, "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"}}]]");
    fixture_make(&s);
    s.pod.needs = (struct mp){0};
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    fixture_set(&s, pod, "[]");
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    expect_text(fixture_path(&s, "memory/volumes/c/x"), "1");
    expect_text(fixture_path(&s, "memory/volumes/p/x"), "1");
    fixture_set(&s, pod, "[[\"configmaps\",\"conf\",null]]");
    assert_int_equal(volumes_refresh(&s.v, &next, &s.err), 0);
    assert_false(files_exists(fixture_path(&s, "memory/volumes/c/x")));
    fixture_close(&s);
}

static void host_paths_are_checked_and_made(void **state)
{
    (void)state;
    static const struct {
        const char *path, *type, *error;
        mode_t made;
    } cases[] = {
        {"host/new", "", NULL, S_IFDIR},
        {"host/dir", "DirectoryOrCreate", NULL, S_IFDIR},
        {"host/dir", "Directory", NULL, S_IFDIR},
        {"host/dir", "File", "is not a file", 0},
        {"host/file", "FileOrCreate", NULL, S_IFREG},
        {"host/file", "File", NULL, S_IFREG},
        {"host/file", "DirectoryOrCreate", "is not a directory", 0},
        {"host/none", "Directory", "hostPath type check failed: ", 0},
        {"host/none", "Socket", "is not a socket file", 0},
        {"host/file", "CharDevice", "is not a character device", 0},
        {"host/file", "BlockDevice", "is not a block device", 0},
        {"host/file", "Odd", "Odd is an invalid volume type", 0},
    };
    struct fixture s;
    fixture_open(&s, "{}", NO_NEEDS);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const char *path = fixture_path(&s, cases[i].path);
        mem_auto char *pod =
            mem_printf(POD("{\"name\":\"h\",\"hostPath\":{\"path\":\"%s\",\"type\":\"%s\"}}", ""),
                       path, cases[i].type);
        fixture_set(&s, pod, NO_NEEDS);
        if (cases[i].error) {
            expect_failure(&s, cases[i].error);
            continue;
        }
        struct stat st;
        fixture_make(&s);
        assert_int_equal(stat(path, &st), 0);
        assert_int_equal(st.st_mode & S_IFMT, cases[i].made);
    }
    assert_false(files_exists(fixture_path(&s, "host/none")));
    fixture_close(&s);
}

static void empty_directories_keep_what_containers_did(void **state)
{
    (void)state;
    struct fixture s;
    char *over = NULL;
    fixture_open(&s,
                 POD("{\"name\":\"e\",\"emptyDir\":{\"sizeLimit\":\"64Ki\"}},{\"name\":\"f\"}", ""),
                 NO_NEEDS);
    fixture_make(&s);
    assert_int_equal(mode_at(fixture_path(&s, "disk/e")), 0777);
    assert_int_equal(mode_at(fixture_path(&s, "disk/f")), 0777);
    assert_int_equal(chmod(fixture_path(&s, "disk/e"), 0700), 0);
    mem_auto char *text = mem_alloc(100001);
    memset(text, 'x', 100000);
    text[100000] = '\0';
    int64_t before = volumes_measure(&s.v, &over);
    assert_null(over);
    write_text(fixture_path(&s, "disk/e/file"), text);
    fixture_make(&s);
    assert_int_equal(mode_at(fixture_path(&s, "disk/e")), 0700);
    assert_true(volumes_measure(&s.v, &over) >= before + 100000);
    assert_string_equal(over, "e");
    mem_free(over);
    fixture_close(&s);
}

static int64_t size_of(const char *path)
{
    struct statvfs fs;
    assert_int_equal(statvfs(path, &fs), 0);
    return (int64_t)(fs.f_blocks * fs.f_frsize);
}

/* The options of the mount at the path, as the kernel shows them. */
static bool has_option(const char *path, const char *option)
{
    struct buf buf_auto text = BUF_INIT;
    assert_int_equal(files_read_all("/proc/self/mounts", &text, NULL), 0);
    struct str rest = {text.data, text.len}, line;
    while (str_split(&rest, '\n', &line)) {
        mem_auto char *z = mem_strndup(line.p, line.n);
        if (strstr(z, path)) return strstr(z, option) != NULL;
    }
    return false;
}

static void memory_volumes_are_never_swapped_out(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    fixture_open(&s, POD("{\"name\":\"m\",\"emptyDir\":{\"medium\":\"Memory\"}}", ""), NO_NEEDS);
    bool known = mount("t", fixture_path(&s, "storage"), "tmpfs", 0, "noswap") == 0;
    if (known) assert_int_equal(umount(fixture_path(&s, "storage")), 0);
    fixture_make(&s);
    assert_int_equal(has_option(fixture_path(&s, "memory/volumes/m"), "noswap"), known);
    fixture_close(&s);
}

static void memory_volumes_have_their_size(void **state)
{
    (void)state;
    need_mounts();
#define MEMORY(name, more) "{\"name\":\"" name "\",\"emptyDir\":{\"medium\":\"Memory\"" more "}}"
    struct fixture s;
    struct stat st;
    fixture_open(
        &s,
        POD(MEMORY("small", ",\"sizeLimit\":\"64Ki\"") "," MEMORY("pod", ",\"sizeLimit\":\"1Gi\""),
            "{\"name\":\"a\",\"resources\":{\"limits\":{\"memory\":\"128Ki\"}}},"
            "{\"name\":\"b\",\"resources\":{\"limits\":{\"memory\":\"256Ki\"}}}"),
        NO_NEEDS);
    fixture_make(&s);
    assert_int_equal(size_of(fixture_path(&s, "memory/volumes/small")), 64 * 1024);
    assert_int_equal(size_of(fixture_path(&s, "memory/volumes/pod")), 384 * 1024);
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/small"), &st), 0);
    assert_int_equal(st.st_mode & 07777, 01777);
    write_text(fixture_path(&s, "memory/volumes/small/file"), "x");
    fixture_make(&s); /* not a second one on top */
    expect_text(fixture_path(&s, "memory/volumes/small/file"), "x");
    volumes_remove(&s.v);
    fixture_set(&s, POD(MEMORY("node", ""), "{\"name\":\"a\"}"), NO_NEEDS);
    s.pod.allocatable.memory = 512 * 1024; /* the container has no limit */
    fixture_make(&s);
    assert_int_equal(size_of(fixture_path(&s, "memory/volumes/node")), 512 * 1024);
    fixture_close(&s);
}

#define GROUP ",\"securityContext\":{\"fsGroup\":1234}"
static void volumes_belong_to_the_group_of_the_pod(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    struct stat st;
    fixture_open(
        &s,
        "{\"spec\":{\"volumes\":[{\"name\":\"e\"},{\"name\":\"m\",\"emptyDir\":{\"medium\":"
        "\"Memory\"}},"
        "{\"name\":\"c\",\"configMap\":{\"name\":\"conf\",\"defaultMode\":256}}]" GROUP "}}",
        "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"}}]]");
    fixture_make(&s);
    static const char *const dirs[] = {"disk/e", "memory/volumes/m"};
    for (int i = 0; i < 2; i++) {
        assert_int_equal(stat(fixture_path(&s, dirs[i]), &st), 0);
        assert_int_equal(st.st_gid, 1234);
        assert_int_equal(st.st_mode & 07777, i ? 03777 : 02777);
    }
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/c/x"), &st), 0);
    assert_int_equal(st.st_gid, 1234);
    assert_int_equal(st.st_mode & 07777, 0440);
    fixture_close(&s);
}

/* --- mounts of containers --- */

static int mount_of(struct fixture *s, const char *json, const char *const *env,
                    struct volume_mount *out)
{
    struct buf buf_auto b = BUF_INIT;
    struct pod_env vars = {.items = (char **)(uintptr_t)env};
    while (env && env[vars.count]) vars.count++;
    fixture_json(&b, json);
    s->err = (struct error){0};
    *out = (struct volume_mount){0};
    return volumes_mount(&s->v, STR("c"), mp_read(b.data, b.len), 3, &vars, out, &s->err);
}

static void whole_volumes_are_mounted_by_their_paths(void **state)
{
    (void)state;
    struct fixture s;
    struct volume_mount m;
    fixture_open(&s,
                 POD("{\"name\":\"e\"},{\"name\":\"h\",\"hostPath\":{\"path\":\"/"
                     "etc\"}},{\"name\":\"c\",\"configMap\":{\"name\":\"conf\"}}",
                     ""),
                 "[[\"configmaps\",\"conf\",{}]]");
    fixture_make(&s);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"readOnly\":true}", NULL, &m), 0);
    assert_string_equal(m.host_path, fixture_path(&s, "disk/e"));
    assert_true(m.readonly && m.own);
    mem_free(m.host_path);
    assert_int_equal(mount_of(&s, "{\"name\":\"h\"}", NULL, &m), 0);
    assert_string_equal(m.host_path, "/etc");
    assert_false(m.readonly || m.own); /* its label stays */
    mem_free(m.host_path);
    assert_int_equal(mount_of(&s, "{\"name\":\"c\"}", NULL, &m), 0);
    assert_true(m.readonly && m.own);
    mem_free(m.host_path);
    assert_int_equal(mount_of(&s, "{\"name\":\"x\"}", NULL, &m), E_NOTFOUND);
    assert_string_equal(s.err.text, "cannot find volume \"x\" to mount into container \"c\"");
    fixture_close(&s);
}

static void sub_paths_are_bound_and_released(void **state)
{
    (void)state;
    need_mounts();
    static const char *const env[] = {"POD_NAME=web-0", "EMPTY=", NULL};
    struct fixture s;
    struct volume_mount m;
    fixture_open(&s, POD("{\"name\":\"e\"},{\"name\":\"c\",\"configMap\":{\"name\":\"conf\"}}", ""),
                 "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"}}]]");
    fixture_make(&s);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPathExpr\":\"logs/$(POD_NAME)\"}", env, &m),
                     0);
    write_text(fixture_path(&s, "disk/e/logs/web-0/file"), "written");
    mem_auto char *file = mem_printf("%s/file", m.host_path);
    expect_text(file, "written");
    assert_int_equal(mode_at(fixture_path(&s, "disk/e/logs/web-0")), 0777);
    mem_free(m.host_path);
    /* a key of a config map is a link to a file; the same index again replaces the mount */
    assert_int_equal(mount_of(&s, "{\"name\":\"c\",\"subPath\":\"x\"}", NULL, &m), 0);
    expect_text(m.host_path, "1");
    volumes_release(&s.v, STR("c"));
    assert_false(files_exists(m.host_path));
    mem_free(m.host_path);
    expect_text(fixture_path(&s, "disk/e/logs/web-0/file"), "written");
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPathExpr\":\"$(NONE)/x\"}", env, &m),
                     E_INVALID);
    assert_non_null(strstr(s.err.text, "missing value for NONE"));
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPathExpr\":\"$(EMPTY)\"}", env, &m),
                     E_INVALID);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPathExpr\":\"$$(NONE)\"}", env, &m), 0);
    assert_true(files_exists(fixture_path(&s, "disk/e/$(NONE)")));
    mem_free(m.host_path);
    fixture_close(&s); /* also removes a subPath that was not released */
}

/* With shared mounts, as on most machines, an unmount below the copy would reach the original. */
static void a_released_sub_path_leaves_the_hosts_mounts(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    struct volume_mount m;
    fixture_open(&s, "{}", NO_NEEDS);
    const char *disk = fixture_path(&s, "storage"), *inner = fixture_path(&s, "storage/sub/inner");
    assert_int_equal(mount("t", disk, "tmpfs", 0, NULL), 0);
    assert_int_equal(mount(NULL, disk, NULL, MS_SHARED, NULL), 0);
    assert_int_equal(mkdir(fixture_path(&s, "storage/sub"), 0755), 0);
    assert_int_equal(mkdir(inner, 0755), 0);
    assert_int_equal(mount("t", inner, "tmpfs", 0, NULL), 0);
    write_text(fixture_path(&s, "storage/sub/inner/file"), "mounted");
    mem_auto char *pod =
        mem_printf(POD("{\"name\":\"h\",\"hostPath\":{\"path\":\"%s\"}}", ""), disk);
    fixture_set(&s, pod, NO_NEEDS);
    fixture_make(&s);
    assert_int_equal(mount_of(&s, "{\"name\":\"h\",\"subPath\":\"sub\"}", NULL, &m), 0);
    mem_auto char *file = mem_printf("%s/inner/file", m.host_path);
    expect_text(file, "mounted");
    assert_int_equal(umount2(m.host_path, MNT_DETACH), 0); /* by whoever cleans up the machine */
    expect_text(fixture_path(&s, "storage/sub/inner/file"), "mounted");
    mem_free(m.host_path);
    static const char *const how[] = {"None", "Bidirectional"};
    for (int i = 0; i < 2; i++) {
        mem_auto char *json =
            mem_printf("{\"name\":\"h\",\"subPath\":\"sub\",\"mountPropagation\":\"%s\"}", how[i]);
        assert_int_equal(mount_of(&s, json, NULL, &m), 0);
        mem_free(m.host_path);
        volumes_release(&s.v, STR("c"));
        expect_text(fixture_path(&s, "storage/sub/inner/file"), "mounted");
    }
    assert_int_equal(umount2(fixture_path(&s, "storage"), MNT_DETACH), 0);
    fixture_close(&s);
}

static void sub_paths_do_not_leave_the_volume(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    struct volume_mount m;
    fixture_open(&s, POD("{\"name\":\"e\"}", ""), NO_NEEDS);
    fixture_make(&s);
    assert_int_equal(symlink("/etc", fixture_path(&s, "disk/e/out")), 0);
    assert_int_equal(symlink("../../storage", fixture_path(&s, "disk/e/up")), 0);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPath\":\"out\"}", NULL, &m), E_DENIED);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPath\":\"up/x\"}", NULL, &m), E_DENIED);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"subPath\":\"../f\"}", NULL, &m), E_INVALID);
    assert_false(files_exists(fixture_path(&s, "storage/x")));
    fixture_close(&s);
}

static void removal_spares_what_is_mounted_in_a_volume(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    fixture_open(&s, POD("{\"name\":\"e\"}", ""), NO_NEEDS);
    fixture_make(&s);
    write_text(fixture_path(&s, "storage/data"), "kept");
    assert_int_equal(mkdir(fixture_path(&s, "disk/e/mount"), 0755), 0);
    assert_int_equal(
        mount(fixture_path(&s, "storage"), fixture_path(&s, "disk/e/mount"), NULL, MS_BIND, NULL),
        0);
    volumes_remove(&s.v);
    expect_text(fixture_path(&s, "storage/data"), "kept");
    fixture_close(&s);
}

/* A runtime cannot make a mount point in a read-only volume. */
static void volumes_can_be_mounted_inside_of_config_maps(void **state)
{
    (void)state;
    static const char pod[] =
        POD("{\"name\":\"e\"},{\"name\":\"c\",\"configMap\":{\"name\":\"conf\"}},{\"name\":\"f\","
            "\"hostPath\":{\"path\":\"/etc/passwd\"}}",
            "{\"name\":\"c\",\"volumeMounts\":[{\"name\":\"c\",\"mountPath\":\"/conf/\"},"
            "{\"name\":\"e\",\"mountPath\":\"/conf/sub/dir\"},{\"name\":\"f\",\"mountPath\":\"/"
            "conf/file\"}]}");
    struct fixture s;
    struct volume_mount m;
    fixture_open(&s, pod, "[[\"configmaps\",\"conf\",{\"data\":{\"x\":\"1\"}}]]");
    fixture_make(&s);
    assert_int_equal(mount_of(&s, "{\"name\":\"e\",\"mountPath\":\"/conf/sub/dir\"}", NULL, &m), 0);
    mem_free(m.host_path);
    assert_int_equal(mount_of(&s, "{\"name\":\"f\",\"mountPath\":\"/conf/file\"}", NULL, &m), 0);
    mem_free(m.host_path);
    fixture_set(&s, pod, "[[\"configmaps\",\"conf\",{\"data\":{\"y\":\"1\"}}]]");
    fixture_make(&s);
    struct stat st;
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/c/sub/dir"), &st), 0);
    assert_true(S_ISDIR(st.st_mode));
    assert_int_equal(stat(fixture_path(&s, "memory/volumes/c/file"), &st), 0);
    assert_true(S_ISREG(st.st_mode));
    assert_false(files_exists(fixture_path(&s, "memory/volumes/c/x")));
    fixture_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(config_maps_secrets_and_fields_become_files),
        cmocka_unit_test(what_is_missing_is_said_as_a_kubelet_does),
        cmocka_unit_test(a_refresh_writes_what_has_changed),
        cmocka_unit_test(a_restarted_agent_keeps_optional_files_until_the_masters_answer),
        cmocka_unit_test(host_paths_are_checked_and_made),
        cmocka_unit_test(empty_directories_keep_what_containers_did),
        cmocka_unit_test(memory_volumes_are_never_swapped_out),
        cmocka_unit_test(memory_volumes_have_their_size),
        cmocka_unit_test(volumes_belong_to_the_group_of_the_pod),
        cmocka_unit_test(whole_volumes_are_mounted_by_their_paths),
        cmocka_unit_test(sub_paths_are_bound_and_released),
        cmocka_unit_test(a_released_sub_path_leaves_the_hosts_mounts),
        cmocka_unit_test(sub_paths_do_not_leave_the_volume),
        cmocka_unit_test(removal_spares_what_is_mounted_in_a_volume),
        cmocka_unit_test(volumes_can_be_mounted_inside_of_config_maps),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
