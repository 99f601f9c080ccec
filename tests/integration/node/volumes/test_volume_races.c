/* Tests that containers which replace directories by links all the time do not lead the node out of
 * their volume: neither with random subPaths, nor when it gives the volume to the pod's group. */
#include "node/host/changer.h"
#include "node/volumes/volumes_fixture.h"
#include "node/volumes/volumes_internal.h"

/* The directory that is mounted at the path, from the root of its file system on. */
static char *mounted_from(const char *path)
{
    struct buf buf_auto text = BUF_INIT;
    assert_int_equal(files_read_all("/proc/self/mountinfo", &text, NULL), 0);
    struct str rest = {text.data, text.len}, line, field[5];
    while (str_split(&rest, '\n', &line)) {
        int n = 0;
        while (n < 5 && str_split(&line, ' ', &field[n])) n++;
        if (n == 5 && str_is(field[4], path)) return mem_strndup(field[3].p, field[3].n);
    }
    fail_msg("nothing is mounted at %s", path);
    return NULL;
}

static void random_sub_paths_stay_in_their_volume(void **state)
{
    (void)state;
    need_mounts();
    struct fixture s;
    struct changer c;
    uint64_t random = 4711;
    unsigned mounted = 0;
    changer_make(&c);
    mem_auto char *volume = mem_printf("%s/volume", c.dir);
    mem_auto char *body = mem_printf(
        "{\"spec\":{\"volumes\":[{\"name\":\"v\",\"hostPath\":{\"path\":\"%s\"}}]}}", volume);
    fixture_open(&s, body, "[]");
    fixture_make(&s);
    bool runs = changer_start(&c, 5);
    for (int i = 0; runs && i < 60; i++) {
        char sub[64];
        struct buf buf_auto json = BUF_INIT;
        struct volume_mount m;
        changer_allow(&c);
        random_path(&random, 5, sub);
        mem_auto char *text = mem_printf("{\"name\":\"v\",\"subPath\":\"%s\"}", sub);
        fixture_json(&json, text);
        if (volumes_mount(&s.v, STR("c"), mp_read(json.data, json.len), 0, NULL, &m, NULL) < 0)
            continue;
        mem_auto char *from = mounted_from(m.host_path);
        if (!strstr(from, volume)) fail_msg("subPath %s is %s", sub, from);
        mem_free(m.host_path);
        mounted++;
    }
    changer_stop(&c);
    fixture_close(&s);
    changer_remove(&c);
    if (!runs) skip();
    assert_true(mounted > 0);
}

static void the_group_gets_nothing_outside(void **state)
{
    (void)state;
    static const char body[] = "{\"spec\":{\"securityContext\":{\"fsGroup\":1234}}}";
    struct changer c;
    struct buf buf_auto pod = BUF_INIT;
    struct error err = {0};
    fixture_json(&pod, body);
    changer_make(&c);
    mem_auto char *volume = mem_printf("%s/volume", c.dir);
    bool runs = changer_start(&c, 6);
    for (int i = 0; runs && i < 100; i++) {
        if (i < 20) changer_allow(&c);
        int rc = volume_apply_fs_group(mp_read(pod.data, pod.len), volume, &err);
        if (rc < 0) fail_msg("%s", err.text);
    }
    changer_stop(&c);
    changer_remove(&c); /* looks whether the file outside still has its group and mode */
    if (!runs) skip();
}

static void tokens_belong_to_a_user_that_all_containers_share(void **state)
{
    (void)state;
    static const struct {
        const char *pod;
        int64_t user;
    } cases[] = {
        {"{\"spec\":{\"containers\":[{}]}}", NOBODY},
        {"{\"spec\":{\"securityContext\":{\"runAsUser\":7},\"containers\":[{},{}]}}", 7},
        {"{\"spec\":{\"securityContext\":{\"runAsUser\":7},\"containers\":[{},"
         "{\"securityContext\":{\"runAsUser\":8}}]}}",
         NOBODY},
        {"{\"spec\":{\"initContainers\":[{}],\"containers\":["
         "{\"securityContext\":{\"runAsUser\":8}}]}}",
         NOBODY},
        {"{\"spec\":{\"initContainers\":[{\"securityContext\":{\"runAsUser\":0}}],\"containers\":["
         "{\"securityContext\":{\"runAsUser\":0}}]}}",
         0},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct buf buf_auto pod = BUF_INIT;
        fixture_json(&pod, cases[i].pod);
        assert_int_equal(pod_common_user(mp_read(pod.data, pod.len)), cases[i].user);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(random_sub_paths_stay_in_their_volume),
        cmocka_unit_test(the_group_gets_nothing_outside),
        cmocka_unit_test(tokens_belong_to_a_user_that_all_containers_share),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
