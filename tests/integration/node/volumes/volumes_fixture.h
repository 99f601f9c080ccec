/* A pod with its volumes in a directory of its own, for tests. */
#pragma once

#include "base/files.h"
#include "base/mem.h"
#include "node/volumes/volumes.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"

#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct fixture {
    char dir[64];
    char *disk, *memory, *storage;
    struct buf body, needs;
    struct pod_context pod;
    struct volumes v;
    struct error err;
};

static inline void fixture_json(struct buf *out, const char *json)
{
    struct error err = {0};
    buf_clear(out);
    if (json_parse(json, strlen(json), out, &err) < 0) fail_msg("%s in %s", err.text, json);
}

/* Adds an init container that mounts all volumes, except those whose names begin with "unused". */
static inline void fixture_mount_all(struct buf *body)
{
    struct buf buf_auto given = *body;
    struct mp pod = mp_read_buf(&given), spec = mp_get(pod, "spec");
    record_list_auto struct record_list mounts = {0};
    for (struct mp_iter it = mp_items(mp_get(spec, "volumes")); mp_iter_next(&it);)
        if (!str_starts(mp_str(mp_get(it.value, "name")), "unused"))
            record_list_add(&mounts, RECORD(FIELD_COPY("name", it.value)));
    struct mp first = mp_at(mp_get(spec, "containers"), 0);
    struct record_field user =
        RECORD(FIELD_COPY("securityContext", first), FIELD_COPY("resources", first),
               FIELD_LIST("volumeMounts", &mounts));
    *body = (struct buf)BUF_INIT;
    record_write(
        body, RECORD(FIELD_OTHERS(pod),
                     FIELD_MAP("spec", FIELD_OTHERS(spec),
                               FIELD_ARRAY("initContainers",
                                           FIELD_ITEMS_OF(mp_get(spec, "initContainers")), user))));
}

/* needs: as the masters send them: [["secrets", "name", {...}]] */
static inline void fixture_set(struct fixture *s, const char *body, const char *needs)
{
    fixture_json(&s->body, body);
    fixture_mount_all(&s->body);
    fixture_json(&s->needs, needs);
    s->pod.body = mp_read(s->body.data, s->body.len);
    s->pod.needs = mp_read(s->needs.data, s->needs.len);
}

static inline void fixture_open(struct fixture *s, const char *body, const char *needs)
{
    *s = (struct fixture){.dir = "/tmp/logship-volumes.XXXXXX"};
    assert_non_null(mkdtemp(s->dir));
    s->disk = mem_printf("%s/disk", s->dir);
    s->memory = mem_printf("%s/memory", s->dir);
    s->storage = mem_printf("%s/storage", s->dir);
    assert_int_equal(mkdir(s->storage, 0755), 0);
    s->pod = (struct pod_context){.ns = STR("shop"),
                                  .name = STR("web-0"),
                                  .uid = STR("6f0c4a56-0000-4000-8000-000000000001"),
                                  .node = "n1",
                                  .host_ip = "10.0.0.1",
                                  .pod_ip = "10.1.0.5"};
    fixture_set(s, body, needs);
    s->v = (struct volumes){
        .pod = &s->pod, .disk = s->disk, .memory = s->memory, .storage = s->storage};
}

static inline void fixture_close(struct fixture *s)
{
    volumes_remove(&s->v);
    assert_false(files_exists(s->memory));
    assert_false(files_exists(s->disk));
    mem_auto char *command = mem_printf("rm -rf --one-file-system %s", s->dir);
    assert_int_equal(system(command), 0);
    mem_free(s->disk);
    mem_free(s->memory);
    mem_free(s->storage);
    buf_free(&s->body);
    buf_free(&s->needs);
}

#define fixture_make(s)                                                                            \
    do {                                                                                           \
        if (volumes_make(&(s)->v, &(s)->err) < 0) fail_msg("%s", (s)->err.text);                   \
    } while (0)

/* The path of a file in the scene, for one use. */
static inline const char *fixture_path(const struct fixture *s, const char *name)
{
    static char paths[4][256];
    static unsigned next;
    char *path = paths[next++ % 4];
    snprintf(path, sizeof paths[0], "%s/%s", s->dir, name);
    return path;
}

static inline void expect_text(const char *path, const char *text)
{
    struct buf buf_auto b = BUF_INIT;
    struct error err = {0};
    if (files_read_all(path, &b, &err) < 0) fail_msg("%s", err.text);
    assert_string_equal(b.data, text);
}

static inline unsigned mode_at(const char *path)
{
    struct stat st;
    assert_int_equal(stat(path, &st), 0);
    return st.st_mode & 07777;
}

static inline void write_text(const char *path, const char *text)
{
    struct error err = {0};
    if (files_replace(path, text, strlen(text), 0644, false, &err) < 0) fail_msg("%s", err.text);
}

/* Mounts of tests go to a namespace of their own, which ends with the process. False: the test may
 * not mount, and says so. */
static inline bool may_mount(void)
{
    static int may = -1;
    if (may < 0) {
        may = unshare(CLONE_NEWNS) == 0 && mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) == 0;
    }
    if (!may) print_message("skipped: only root may mount\n");
    return may;
}
#define need_mounts()                                                                              \
    if (!may_mount()) skip()
