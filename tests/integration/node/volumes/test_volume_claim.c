/* Tests of claims and persistent volumes. */
#include "node/volumes/api_table.h"

#include "node/host/paths.h"
#include "proto/schema/schema.h"

#include <sys/sysmacros.h>

#define CLAIM_POD(more)                                                                            \
    "{\"spec\":{\"volumes\":[{\"name\":\"d\",\"persistentVolumeClaim\":{\"claimName\":"            \
    "\"data\"" more "}}]}}"
#define GET_CLAIM "GET /api/v1/namespaces/shop/persistentvolumeclaims/data"
#define BOUND                                                                                      \
    "{\"metadata\":{\"uid\":\"u1\"},\"spec\":{\"volumeName\":\"pvc-1\"},\"status\":{\"phase\":"    \
    "\"Bound\"}}"

static bool mount_is_own; /* of the last mount */

static const char *host_path(struct fixture *s, bool *readonly)
{
    static char path[256];
    struct volume_mount m;
    struct buf buf_auto b = BUF_INIT;
    fixture_json(&b, "{\"name\":\"d\",\"mountPath\":\"/d\"}");
    if (volumes_mount(&s->v, STR("c"), mp_read(b.data, b.len), 0, NULL, &m, &s->err) < 0)
        fail_msg("%s", s->err.text);
    snprintf(path, sizeof path, "%s", m.host_path);
    if (readonly) *readonly = m.readonly;
    mount_is_own = m.own;
    mem_free(m.host_path);
    return path;
}

static void volumes_on_demand_are_made_once_and_kept(void **state)
{
    (void)state;
    static const struct answer table[] = {
        {GET_CLAIM, 200, BOUND}, {GET_PV, 200, ON_DEMAND("n1", "pvc-1", "Bound")}, {0}};
    struct fixture s;
    api_open(&s, CLAIM_POD(""), table);
    fixture_make(&s);
    assert_int_equal(mode_at(fixture_path(&s, "storage/pvc-1")), 0777);
    assert_string_equal(host_path(&s, NULL), fixture_path(&s, "storage/pvc-1"));
    assert_true(mount_is_own);
    write_text(fixture_path(&s, "storage/pvc-1/file"), "data");
    answers = NULL;
    fixture_make(&s); /* an agent that starts again needs no master for it */
    volumes_remove(&s.v);
    expect_text(fixture_path(&s, "storage/pvc-1/file"), "data");
    answers = table;
    bool readonly;
    fixture_set(&s, CLAIM_POD(",\"readOnly\":true"), "[]");
    fixture_make(&s);
    assert_string_equal(host_path(&s, &readonly), fixture_path(&s, "storage/pvc-1"));
    assert_true(readonly);
    api_close(&s);
}

static void claims_that_cannot_be_mounted_say_why(void **state)
{
    (void)state;
    static const struct {
        const char *claim, *pv, *text;
        int claim_status, pv_status;
    } cases[] = {
        {"{\"message\":\"persistentvolumeclaims \\\"data\\\" not found\"}", "{}",
         "error processing PVC shop/data: failed to fetch PVC from API server: "
         "persistentvolumeclaims \"data\" not found",
         404, 200},
        {"{\"status\":{\"phase\":\"Pending\"}}", "{}",
         "error processing PVC shop/data: PVC is not bound", 200, 200},
        {"{\"metadata\":{\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"}}", "{}",
         "PVC is being deleted", 200, 200},
        {BOUND, "{\"message\":\"gone\"}", "failed to fetch PV pvc-1 from API server: gone", 200,
         404},
        {BOUND, "{\"spec\":{\"claimRef\":{\"uid\":\"u2\"}}}", "does not point to the claim", 200,
         200},
        {BOUND, ON_DEMAND("n2", "pvc-1", "Bound"), "the volume is on node \"n2\"", 200, 200},
        {BOUND, ON_DEMAND("n1", "disk2/pvc-1", "Bound"), "storage/disk2/pvc-1: No such file", 200,
         200},
        {BOUND, "{\"spec\":{\"claimRef\":{\"uid\":\"u1\"},\"local\":{\"path\":\"/no/such/path\"}}}",
         "path \"/no/such/path\" does not exist", 200, 200},
        {BOUND, "{\"spec\":{\"claimRef\":{\"uid\":\"u1\"},\"iscsi\":{\"iqn\":\"x\"}}}",
         "no volume plugin matched", 200, 200},
        {BOUND, "{\"spec\":{\"claimRef\":{\"uid\":\"u1\"},\"volumeMode\":\"Block\"}}",
         "supports volumeMode Block for local", 200, 200},
    };
    struct fixture s;
    api_open(&s, CLAIM_POD(""), NULL);
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct answer table[] = {{GET_CLAIM, cases[i].claim_status, cases[i].claim},
                                 {GET_PV, cases[i].pv_status, cases[i].pv},
                                 {0}};
        answers = table;
        expect_failure(&s, cases[i].text);
    }
    api_close(&s);
}

static void ephemeral_claims_must_be_the_pods_own(void **state)
{
    (void)state;
    static const char pod[] =
        "{\"spec\":{\"volumes\":[{\"name\":\"d\",\"ephemeral\":{\"volumeClaimTemplate\":{}}}]}}";
#define OWN_CLAIM(uid)                                                                             \
    "{\"metadata\":{\"uid\":\"u1\",\"ownerReferences\":[{\"controller\":true,\"uid\":\"" uid       \
    "\"}]},"                                                                                       \
    "\"spec\":{\"volumeName\":\"pvc-1\"},\"status\":{\"phase\":\"Bound\"}}"
#define GET_OWN "GET /api/v1/namespaces/shop/persistentvolumeclaims/web-0-d"
    static const struct answer other[] = {{GET_OWN, 200, OWN_CLAIM("someone")}, {0}};
    static const struct answer own[] = {
        {GET_OWN, 200, OWN_CLAIM("6f0c4a56-0000-4000-8000-000000000001")},
        {GET_PV, 200, ON_DEMAND("n1", "pvc-1", "Bound")},
        {0}};
    struct fixture s;
    api_open(&s, pod, other);
    expect_failure(&s, "error processing PVC shop/web-0-d: not the ephemeral PVC for the pod");
    answers = own;
    fixture_make(&s);
    assert_true(files_exists(fixture_path(&s, "storage/pvc-1")));
    api_close(&s);
}

/* --- kinds of persistent volumes --- */

#define PV(spec)                                                                                   \
    "{\"metadata\":{\"name\":\"pvc-1\"},\"spec\":{\"claimRef\":{\"uid\":\"u1\"}," spec "}}"
#define GET_NODE    "GET /api/v1/nodes/n1"
#define LOCAL(path) "\"local\":{\"path\":\"%s/" path "\"}"

/* Makes the pod's volume from a persistent volume with this spec, in which %s is the scene. */
static int make_from(struct fixture *s, const char *pv, const char *node)
{
    mem_auto char *json = mem_printf("%s", pv);
    for (char *at; (at = strstr(json, "%s"));) {
        char *next = mem_printf("%.*s%s%s", (int)(at - json), json, s->dir, at + 2);
        mem_free(json);
        json = next;
    }
    struct answer table[] = {
        {GET_CLAIM, 200, BOUND}, {GET_PV, 200, json}, {GET_NODE, 200, node}, {0}};
    answers = table;
    s->err = (struct error){0};
    int rc = volumes_make(&s->v, &s->err);
    answers = NULL;
    return rc;
}

static void local_volumes_need_their_node(void **state)
{
    (void)state;
#define ZONE(name)                                                                                 \
    PV(LOCAL("storage") ",\"nodeAffinity\":{\"required\":{\"nodeSelectorTerms\":[{"                \
                        "\"matchExpressions\":["                                                   \
                        "{\"key\":\"zone\",\"operator\":\"In\",\"values\":[\"" name "\"]}]}]}}")
    static const char node[] = "{\"metadata\":{\"name\":\"n1\",\"labels\":{\"zone\":\"a\"}}}";
    struct fixture s;
    api_open(&s, CLAIM_POD(""), NULL);
    assert_int_equal(make_from(&s, ZONE("b"), node), E_CONFLICT);
    assert_non_null(strstr(s.err.text, "NodeAffinity check failed: no matching NodeSelectorTerms"));
    assert_int_equal(make_from(&s, ZONE("a"), node), 0);
    assert_string_equal(host_path(&s, NULL), fixture_path(&s, "storage"));
    assert_false(mount_is_own);
    api_close(&s);
}

static void a_volume_for_one_pod_is_not_shared(void **state)
{
    (void)state;
    static const char pv[] = PV(LOCAL("storage") ",\"accessModes\":[\"ReadWriteOncePod\"]");
    struct fixture s;
    api_open(&s, CLAIM_POD(""), NULL);
    mem_auto char *other = mem_printf("%s/other", s.dir);
    assert_int_equal(make_from(&s, pv, "{}"), 0);
    struct volumes first = s.v;
    s.v.memory = other;
    assert_int_equal(make_from(&s, pv, "{}"), E_BUSY);
    assert_non_null(strstr(s.err.text, "already in use by another pod"));
    volumes_remove(&first);
    assert_int_equal(make_from(&s, pv, "{}"), 0);
    volumes_remove(&s.v);
    s.v = first;
    api_close(&s);
}

static unsigned group_of(const char *path)
{
    struct stat st;
    assert_int_equal(lstat(path, &st), 0);
    return st.st_gid;
}

static void local_volumes_belong_to_the_group(void **state)
{
    (void)state;
#define GROUP_POD(group, policy)                                                                   \
    "{\"spec\":{\"securityContext\":{\"fsGroup\":" group policy "},\"volumes\":[{\"name\":\"d\","  \
    "\"persistentVolumeClaim\":{\"claimName\":\"data\"}}]}}"
    struct fixture s;
    if (geteuid()) {
        print_message("skipped: only root may give files away\n");
        skip();
    }
    api_open(&s, GROUP_POD("1234", ""), NULL);
    assert_int_equal(mkdir(fixture_path(&s, "storage/dir"), 0700), 0);
    write_text(fixture_path(&s, "storage/dir/file"), "x");
    write_text(fixture_path(&s, "outside"), "x");
    assert_int_equal(symlink("../outside", fixture_path(&s, "storage/link")), 0);
    assert_int_equal(make_from(&s, PV(LOCAL("storage")), "{}"), 0);
    assert_int_equal(group_of(fixture_path(&s, "storage/dir/file")), 1234);
    assert_int_equal(mode_at(fixture_path(&s, "storage/dir/file")), 0664);
    assert_int_equal(mode_at(fixture_path(&s, "storage/dir")), 02770);
    assert_int_equal(group_of(fixture_path(&s, "outside")), 0);
    volumes_remove(&s.v);
    /* with this policy, a root that fits is enough */
    assert_int_equal(chown(fixture_path(&s, "storage/dir/file"), 0, 0), 0);
    fixture_set(&s, GROUP_POD("1234", ",\"fsGroupChangePolicy\":\"OnRootMismatch\""), "[]");
    assert_int_equal(make_from(&s, PV(LOCAL("storage")), "{}"), 0);
    assert_int_equal(group_of(fixture_path(&s, "storage/dir/file")), 0);
    volumes_remove(&s.v);
    fixture_set(&s, GROUP_POD("99", ",\"fsGroupChangePolicy\":\"OnRootMismatch\""), "[]");
    assert_int_equal(make_from(&s, PV(LOCAL("storage")), "{}"), 0);
    assert_int_equal(group_of(fixture_path(&s, "storage/dir/file")), 99);
    api_close(&s);
}

/* A program `mount` that writes its arguments to a file, and fails if there is a file `fail`. */
static void fake_mount(struct fixture *s)
{
    mem_auto char *script = mem_printf("#!/bin/sh\necho \"$*\" > %s/mounted\n"
                                       "if [ -e %s/fail ]; then echo refused >&2; exit 32; fi\n",
                                       s->dir, s->dir);
    write_text(fixture_path(s, "mount"), script);
    assert_int_equal(chmod(fixture_path(s, "mount"), 0755), 0);
    mem_auto char *path = mem_printf("%s:%s", s->dir, getenv("PATH"));
    setenv("PATH", path, 1);
}

static void nfs_is_mounted_with_its_options(void **state)
{
    (void)state;
    struct fixture s;
    mem_auto char *path = mem_strdup(getenv("PATH"));
    api_open(&s, CLAIM_POD(""), NULL);
    fake_mount(&s);
    assert_int_equal(make_from(&s,
                               PV("\"mountOptions\":[\"nfsvers=4.1\",\"hard\"],\"nfs\":{\"server\":"
                                  "\"nas\",\"path\":\"/x y\"}"),
                               "{}"),
                     0);
    mem_auto char *claimed =
        mem_printf("-t nfs -o rw,nfsvers=4.1,hard -- nas:/x y %s/memory/volumes/d\n", s.dir);
    expect_text(fixture_path(&s, "mounted"), claimed);
    volumes_remove(&s.v);
    static const char older[] =
        "{\"metadata\":{\"annotations\":{\"volume.beta.kubernetes.io/"
        "mount-options\":\"soft,sync\"}},"
        "\"spec\":{\"claimRef\":{\"uid\":\"u1\"},\"mountOptions\":[\"hard\"],"
        "\"nfs\":{\"server\":\"nas\",\"path\":\"/\"}}}";
    assert_int_equal(make_from(&s, older, "{}"), 0);
    mem_auto char *annotated =
        mem_printf("-t nfs -o rw,soft,sync -- nas:/ %s/memory/volumes/d\n", s.dir);
    expect_text(fixture_path(&s, "mounted"), annotated);
    fixture_set(
        &s,
        "{\"spec\":{\"volumes\":[{\"name\":\"n\",\"nfs\":{\"server\":\"fd00::1\",\"path\":\"/"
        "x\",\"readOnly\":true}}]}}",
        "[]");
    fixture_make(&s);
    mem_auto char *direct = mem_printf("-t nfs -o ro -- [fd00::1]:/x %s/memory/volumes/n\n", s.dir);
    expect_text(fixture_path(&s, "mounted"), direct);
    write_text(fixture_path(&s, "fail"), "");
    expect_failure(&s, "volume \"n\" : mount failed: ");
    assert_non_null(strstr(s.err.text, "refused"));
    setenv("PATH", path, 1);
    api_close(&s);
}

static void devices_are_mounted_or_given_as_they_are(void **state)
{
    (void)state;
    struct fixture s;
    struct volume_mount m;
    struct buf buf_auto b = BUF_INIT;
    mem_auto char *path = mem_strdup(getenv("PATH"));
    api_open(&s, CLAIM_POD(""), NULL);
    fake_mount(&s);
    if (mknod(fixture_path(&s, "disk0"), S_IFBLK | 0600, makedev(240, 1)) <
        0) { /* nobody opens it */
        api_close(&s);
        print_message("skipped: only root may make devices\n");
        skip();
    }
    fixture_json(&b, "{\"name\":\"d\",\"devicePath\":\"/dev/x\"}");
    assert_int_equal(
        make_from(&s, PV("\"local\":{\"path\":\"%s/disk0\",\"fsType\":\"xfs\"}"), "{}"), 0);
    mem_auto char *mounted =
        mem_printf("-t xfs -o rw -- %s/disk0 %s/memory/volumes/d\n", s.dir, s.dir);
    expect_text(fixture_path(&s, "mounted"), mounted);
    assert_int_equal(volumes_device(&s.v, mp_read(b.data, b.len), &m, &s.err), E_INVALID);
    assert_non_null(strstr(s.err.text, "volumeMode Filesystem, but is specified in volumeDevices"));
    volumes_remove(&s.v);
    static const char raw[] = PV(LOCAL("disk0") ",\"volumeMode\":\"Block\"");
    assert_int_equal(make_from(&s, raw, "{}"), 0);
    assert_int_equal(volumes_device(&s.v, mp_read(b.data, b.len), &m, &s.err), 0);
    assert_string_equal(m.host_path, fixture_path(&s, "disk0"));
    mem_free(m.host_path);
    assert_int_equal(volumes_mount(&s.v, STR("c"), mp_read(b.data, b.len), 0, NULL, &m, &s.err),
                     E_INVALID);
    assert_non_null(strstr(s.err.text, "volumeMode Block, but is specified in volumeMounts"));
    setenv("PATH", path, 1);
    api_close(&s);
}

#define PUBLISHED(rest) "kubelet/volumes/kubernetes.io~" rest

static void publish(struct fixture *s)
{
    static char kubelet[100];
    snprintf(kubelet, sizeof kubelet, "%s/kubelet", s->dir);
    s->v.kubelet = kubelet;
    if (volumes_publish(&s->v, &s->err) < 0) fail_msg("%s", s->err.text);
}

static void claims_are_published_under_the_name_of_their_volume(void **state)
{
    (void)state;
    struct fixture s;
    need_mounts();
    api_open(&s, CLAIM_POD(""), NULL);
    write_text(fixture_path(&s, "storage/file"), "data");
    assert_int_equal(make_from(&s, PV(LOCAL("storage")), "{}"), 0);
    publish(&s);
    publish(&s);
    expect_text(fixture_path(&s, PUBLISHED("local-volume/pvc-1/file")), "data");
    volumes_remove(&s.v);
    assert_false(files_exists(fixture_path(&s, "kubelet/volumes")));
    expect_text(fixture_path(&s, "storage/file"), "data");

    assert_int_equal(make_from(&s, PV("\"hostPath\":{\"path\":\"%s/storage\"}"), "{}"), 0);
    publish(&s);
    assert_false(files_exists(fixture_path(&s, "kubelet/volumes")));
    volumes_remove(&s.v);

    /* Nobody opens this device. */
    assert_int_equal(mknod(fixture_path(&s, "disk0"), S_IFBLK | 0600, makedev(240, 1)), 0);
    assert_int_equal(make_from(&s, PV(LOCAL("disk0") ",\"volumeMode\":\"Block\""), "{}"), 0);
    publish(&s);
    struct stat st;
    assert_int_equal(
        stat(fixture_path(&s, "kubelet/volumeDevices/kubernetes.io~local-volume/pvc-1"), &st), 0);
    assert_true(S_ISBLK(st.st_mode));
    api_close(&s);
}

static void the_claim_of_an_older_agent_is_published_once_the_masters_answer(void **state)
{
    (void)state;
    static const struct answer silent[] = {{GET_CLAIM, E_BUSY, NULL}, {0}};
    static const struct answer table[] = {
        {GET_CLAIM, 200,
         "{\"metadata\":{\"uid\":\"u1\",\"deletionTimestamp\":\"2026-01-01T00:00:00Z\"},"
         "\"spec\":{\"volumeName\":\"pvc-1\"}}"},
        {GET_PV, 200, PV("\"nfs\":{\"server\":\"nas\",\"path\":\"/x\"}")},
        {0}};
    struct fixture s;
    need_mounts();
    api_open(&s, CLAIM_POD(""), silent);
    assert_int_equal(mount_tmpfs(fixture_path(&s, "memory/volumes/d"), "mode=0755", NULL), 0);
    write_text(fixture_path(&s, "memory/volumes/d/file"), "data");
    assert_int_equal(volumes_publish(&s.v, &s.err), E_BUSY);
    answers = table;
    publish(&s);
    expect_text(fixture_path(&s, PUBLISHED("nfs/pvc-1/file")), "data");
    /* The directory of a CSI volume is left to its driver. */
    assert_int_equal(path_make_dir(fixture_path(&s, PUBLISHED("csi/pv/mount")), 0750, NULL), 0);
    volumes_remove(&s.v);
    assert_false(files_exists(fixture_path(&s, PUBLISHED("nfs"))));
    assert_true(files_exists(fixture_path(&s, PUBLISHED("csi/pv/mount"))));
    api_close(&s);
}

static void note_event(void *ctx, const char *container, bool warning, const char *reason,
                       const char *text)
{
    (void)container, (void)warning, (void)text;
    buf_puts(ctx, reason);
}

#define GROWING(state)                                                                             \
    "{\"metadata\":{\"uid\":\"u1\"},\"spec\":{\"volumeName\":\"pvc-1\"},\"status\":{\"capacity\":" \
    "{\"storage\":\"1Gi\"},\"allocatedResourceStatuses\":{\"storage\":\"" state "\"}}}"

static void expect_expansion(struct fixture *s, const char *claim, const char *event,
                             const char *written)
{
    const struct answer table[] = {{GET_CLAIM, 200, claim},
                                   {"PATCH */data/status", 200, claim},
                                   {GET_PV, 200, PV("\"capacity\":{\"storage\":\"2Gi\"}")},
                                   {0}};
    struct buf buf_auto events = BUF_INIT;
    answers = table;
    buf_clear(&calls);
    assert_true(volumes_expand(&s->v, note_event, &events));
    assert_string_equal(events.len ? events.data : "", event);
    assert_non_null(strstr(calls.data, written));
    assert_int_equal(strstr(calls.data, "2Gi") != NULL, strstr(written, "2Gi") != NULL);
    answers = NULL;
}

static void a_static_local_volume_is_expanded(void **state)
{
    (void)state;
    struct fixture s;
    api_open(&s, CLAIM_POD(""), NULL);
    assert_int_equal(make_from(&s, ON_DEMAND("n1", "pvc-1", "Bound"), "{}"), 0);
    assert_false(volumes_expand(&s.v, note_event, NULL));
    volumes_remove(&s.v);
    assert_int_equal(make_from(&s, PV(LOCAL("")), "{}"), 0);
    expect_expansion(&s, GROWING("ControllerResizeInProgress"), "", GET_CLAIM);
    expect_expansion(&s, GROWING("NodeResizePending"), "FileSystemResizeSuccessful",
                     "\"capacity\":{\"storage\":\"2Gi\"}");
    if (may_mount()) { /* A file system that cannot grow leaves the claim at its size. */
        const char *place = fixture_path(&s, "memory/volumes/d");
        assert_int_equal(
            unlink(place) | mkdir(place, 0700) | mount("none", place, "tmpfs", 0, NULL), 0);
        expect_expansion(&s, GROWING("NodeResizePending"), "VolumeResizeFailed", "NodeResizeError");
    }
    api_close(&s);
}

#define UNUSED(more)                                                                               \
    "{\"spec\":{\"volumes\":[{\"name\":\"unused-secret\",\"secret\":{\"secretName\":\"absent\"}}," \
    "{\"name\":\"unused\",\"persistentVolumeClaim\":{\"claimName\":\"data\"}}]" more "}}"

static void a_volume_is_skipped_until_a_container_uses_it(void **state)
{
    (void)state;
    static const struct answer table[] = {
        {GET_CLAIM, 200, BOUND}, {GET_PV, 200, ON_DEMAND("n1", "pvc-1", "Bound")}, {0}};
    struct fixture s;
    int64_t next_s;
    api_open(&s, UNUSED(""), table);
    fixture_set(&s, UNUSED(""), "[[\"secrets\",\"absent\",null]]");
    fixture_make(&s);
    assert_int_equal(volumes_refresh(&s.v, &next_s, &s.err), 0);
    assert_int_equal(volumes_publish(&s.v, &s.err), 0);
    assert_int_equal(calls.len, 0);
    fixture_set(&s, UNUSED(",\"ephemeralContainers\":[{\"volumeMounts\":[{\"name\":\"unused\"}]}]"),
                "[]");
    struct mp debugger = mp_at(mp_path(s.pod.body, "spec.ephemeralContainers"), 0);
    assert_int_equal(volumes_make_rest(&s.v, debugger, &s.err), 0);
    assert_true(files_exists(fixture_path(&s, "memory/volumes/unused")));
    api_close(&s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(volumes_on_demand_are_made_once_and_kept),
        cmocka_unit_test(claims_that_cannot_be_mounted_say_why),
        cmocka_unit_test(ephemeral_claims_must_be_the_pods_own),
        cmocka_unit_test(local_volumes_need_their_node),
        cmocka_unit_test(a_volume_for_one_pod_is_not_shared),
        cmocka_unit_test(local_volumes_belong_to_the_group),
        cmocka_unit_test(nfs_is_mounted_with_its_options),
        cmocka_unit_test(devices_are_mounted_or_given_as_they_are),
        cmocka_unit_test(claims_are_published_under_the_name_of_their_volume),
        cmocka_unit_test(the_claim_of_an_older_agent_is_published_once_the_masters_answer),
        cmocka_unit_test(a_volume_is_skipped_until_a_container_uses_it),
        cmocka_unit_test(a_static_local_volume_is_expanded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
