#include "node/host/mounts.h"

#include "base/files.h"
#include "base/mem.h"

#include <stdio.h>
#include <sys/mount.h>
#include <sys/sysmacros.h>

/* Decodes a path from mountinfo, in which the kernel escapes spaces, tabs, newlines and backslashes in octal. */
static char *unescape(struct str text)
{
    char *out = mem_strndup(text.p, text.n), *to = out;
    for (const char *p = out; *p; p++) {
        if (p[0] == '\\' && p[1] >= '0' && p[1] <= '3' && p[2] >= '0' && p[2] <= '7' &&
            p[3] >= '0' && p[3] <= '7') {
            *to++ = (char)((p[1] - '0') << 6 | (p[2] - '0') << 3 | (p[3] - '0'));
            p += 3;
        } else {
            *to++ = *p;
        }
    }
    *to = '\0';
    return out;
}

void mount_points_parse(struct str mountinfo, const char *path, struct mount_points *out)
{
    struct str line, field = {0};
    size_t n = strlen(path);
    while (str_split(&mountinfo, '\n', &line)) {
        int left = 5; /* The mount point is the fifth field. */
        while (left && str_split(&line, ' ', &field)) left--;
        if (left) continue;
        char *point = unescape(field);
        if (strncmp(point, path, n) != 0 || (point[n] && point[n] != '/')) {
            mem_free(point);
            continue;
        }
        mem_grow(out->items, out->count, out->cap, 8);
        out->items[out->count++] = point;
    }
}

void mount_points_find(const char *path, struct mount_points *out)
{
    struct buf buf_auto text = BUF_INIT;
    if (files_read_all("/proc/self/mountinfo", &text, NULL) < 0) return;
    mount_points_parse((struct str){text.data, text.len}, path, out);
}

void mount_points_free(struct mount_points *m)
{
    for (size_t i = 0; i < m->count; i++) mem_free(m->items[i]);
    mem_free(m->items);
    *m = (struct mount_points){0};
}

bool mount_points_has(const char *path)
{
    struct mount_points m = {0};
    bool has = false;
    mount_points_find(path, &m);
    for (size_t i = 0; i < m.count; i++) has |= !strcmp(m.items[i], path);
    mount_points_free(&m);
    return has;
}

bool mount_points_any(const char *path)
{
    struct mount_points m = {0};
    mount_points_find(path, &m);
    bool any = m.count > 0;
    mount_points_free(&m);
    return any;
}

int mount_points_unmount(const char *path, struct error *err)
{
    struct mount_points m = {0};
    int rc = 0;
    mount_points_find(path, &m);
    for (size_t i = m.count; rc == 0 && i-- > 0;)
        if (umount2(m.items[i], UMOUNT_NOFOLLOW) < 0) rc = files_errno(err, "unmount", m.items[i]);
    mount_points_free(&m);
    return rc;
}

/* Returns the file system type from a mountinfo line. The type follows the field "-", whose position varies. */
static struct str mount_type(struct str line)
{
    struct str field = {0};
    while (str_split(&line, ' ', &field))
        if (str_is(field, "-")) return str_split(&line, ' ', &field) ? field : (struct str){0};
    return (struct str){0};
}

struct str mount_type_of_device(struct str mountinfo, dev_t device)
{
    mem_auto char *wanted = mem_printf("%u:%u", major(device), minor(device));
    for (struct str line; str_split(&mountinfo, '\n', &line);) {
        struct str field = {0};
        int left = 3; /* The device is the third field. */
        while (left && str_split(&line, ' ', &field)) left--;
        if (!left && str_is(field, wanted)) return mount_type(line);
    }
    return (struct str){0};
}

bool mount_is_remote_in(struct str mountinfo, const char *path)
{
    struct str line;
    bool remote = false;
    while (str_split(&mountinfo, '\n', &line)) {
        struct mount_points here = {0};
        mount_points_parse(line, path, &here);
        if (here.count && !strcmp(here.items[0], path))
            remote = str_starts(mount_type(line), "nfs");
        mount_points_free(&here);
    }
    return remote;
}

bool mount_is_remote(const char *path)
{
    struct buf buf_auto text = BUF_INIT;
    return files_read_all("/proc/self/mountinfo", &text, NULL) == 0 &&
           mount_is_remote_in((struct str){text.data, text.len}, path);
}

bool mount_is_shared(const char *path)
{
    struct buf buf_auto text = BUF_INIT;
    struct str line, field = {0};
    size_t longest = 0;
    bool shared = false;
    if (files_read_all("/proc/self/mountinfo", &text, NULL)) return false;
    for (struct str rest = buf_str(&text); str_split(&rest, '\n', &line);) {
        int left = 5;
        while (left && str_split(&line, ' ', &field)) left--;
        if (left) continue;
        mem_auto char *point = unescape(field);
        size_t n = strcmp(point, "/") == 0 ? 0 : strlen(point);
        if (n < longest || strncmp(point, path, n) != 0 || (path[n] && path[n] != '/')) continue;
        longest = n;
        shared = false;
        while (str_split(&line, ' ', &field) && !str_is(field, "-"))
            shared |= str_starts(field, "shared:");
    }
    return shared;
}

void mount_detach(const char *path)
{
    (void)mount(NULL, path, NULL, MS_PRIVATE | MS_REC, NULL);
    (void)umount2(path, MNT_DETACH | UMOUNT_NOFOLLOW);
}

void mount_detach_fd(int fd)
{
    mem_auto char *path = mem_printf("/proc/self/fd/%d", fd);
    (void)mount(NULL, path, NULL, MS_PRIVATE | MS_REC, NULL);
    (void)umount2(path, MNT_DETACH);
}
