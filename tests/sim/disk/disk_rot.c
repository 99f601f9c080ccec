/* Bit rot in files that are not being written: flipped bits and garbage pages in segments and
 * keyframes, and damage to files that are kept in two copies. Old files may also be damaged in
 * every page, so that every reader notices. */
#include "disk/medium.h"

#include "base/files.h"
#include "store/state/state_internal.h"

#include <assert.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void disk_flip_bit(struct sim *s, struct sim_master *m, const char *path, uint64_t at)
{
    unsigned char byte = 0;
    int fd = disk_raw_open(path, O_RDWR);
    if (fd < 0) return;
    if (syscall(SYS_pread64, fd, &byte, 1, at) == 1) {
        byte ^= (unsigned char)(1u << random_below(s, 8));
        if (syscall(SYS_pwrite64, fd, &byte, 1, at) == 1)
            sim_log(s, "%s: a bit flips in %s at %llu", m->name, path + strlen(m->dir) + 1,
                    (unsigned long long)at);
    }
    close(fd);
}

/* Damages one copy of a pair, only while the other one is intact. */
void disk_rot_copy(struct sim *s, struct sim_master *m)
{
    bool slots = random_chance(s, 500);
    mem_auto char *path = mem_printf("%s/%s", m->dir, slots ? "slots" : "past");
    unsigned char bytes[2 * HARD_STATE_SIZE];
    unsigned copy = (unsigned)random_below(s, 2);
    static_assert((int)HARD_STATE_SIZE == (int)STALE_DISK_SIZE, "both are pairs of sectors");
    int fd = disk_raw_open(path, O_RDONLY);
    bool read = fd >= 0 && syscall(SYS_pread64, fd, bytes, sizeof bytes, 0) == sizeof bytes;
    if (fd >= 0) close(fd);
    struct hard_state_value value;
    const unsigned char *other = bytes + (size_t)(1 - copy) * HARD_STATE_SIZE;
    if (read &&
        (slots ? hard_state_decode(other, &value) == 0 : stale_disk_copy_is_intact(other))) {
        m->copy_damaged = true;
        disk_flip_bit(s, m, path, copy * HARD_STATE_SIZE + random_below(s, HARD_STATE_SIZE));
    }
}

/* A random file of the directory; NULL: there is none. */
static char *disk_pick_file(struct sim *s, const char *dir, bool old_only)
{
    uint64_t *numbers = NULL;
    size_t n = 0;
    if (files_numbers(dir, ".mdb", &numbers, &n, NULL)) return NULL;
    if (old_only && n) n--;
    char *path =
        n ? mem_printf("%s/%020llu.mdb", dir, (unsigned long long)numbers[random_below(s, n)])
          : NULL;
    mem_free(numbers);
    return path;
}

static void disk_rot_page(struct sim *s, struct sim_master *m, const char *path, uint64_t size)
{
    char page[MEDIUM_PAGE];
    uint64_t at = random_below(s, size / MEDIUM_PAGE) * MEDIUM_PAGE;
    for (size_t i = 0; i < sizeof page; i++) page[i] = (char)sim_random(s);
    int fd = disk_raw_open(path, O_RDWR);
    if (syscall(SYS_pwrite64, fd, page, sizeof page, at) == sizeof page)
        sim_log(s, "%s: a page of %s at %llu is garbage", m->name, path + strlen(m->dir) + 1,
                (unsigned long long)at);
    close(fd);
}

/* Damages both copies of a pair. A master that finds this must not start. */
static void disk_rot_pair(struct sim *s, struct sim_master *m)
{
    mem_auto char *path = mem_printf("%s/%s", m->dir, random_chance(s, 500) ? "slots" : "past");
    disk_mark_damaged(m);
    if (random_chance(s, 200)) {
        sim_log(s, "%s: %s is lost", m->name, path + strlen(m->dir) + 1);
        syscall(SYS_unlinkat, AT_FDCWD, path, 0);
        return;
    }
    disk_flip_bit(s, m, path, random_below(s, 40));
    disk_flip_bit(s, m, path, HARD_STATE_SIZE + random_below(s, 40));
}

void disk_rot(struct sim *s, struct sim_master *m)
{
    if (!m->process && random_chance(s, 150)) {
        disk_rot_pair(s, m);
        return;
    }
    mem_auto char *log = mem_printf("%s/log", m->dir),
                  *keyframes = mem_printf("%s/keyframes", m->dir);
    bool in_log = random_chance(s, 700);
    mem_auto char *path = in_log && random_chance(s, 250)
                              ? mem_printf("%s/wal", m->dir)
                              : disk_pick_file(s, in_log ? log : keyframes, in_log && m->process);
    struct stat st;
    if (!path || stat(path, &st) || st.st_size < 2 * MEDIUM_PAGE) return;
    disk_mark_damaged(m);
    uint64_t size = (uint64_t)st.st_size, pages = size / MEDIUM_PAGE;
    switch (random_below(s, 5)) {
    case 0:
        disk_flip_bit(s, m, path, random_below(s, size));
        break;
    case 1: /* header of a page */
        disk_flip_bit(s, m, path, random_below(s, pages) * MEDIUM_PAGE + random_below(s, 48));
        break;
    case 2: /* the two meta pages */
        disk_flip_bit(s, m, path, random_below(s, 2) * MEDIUM_PAGE + random_below(s, 168));
        break;
    case 3:
        if (disk_lose_segment(s, m)) break;
        __attribute__((fallthrough));
    default:
        disk_rot_page(s, m, path, size);
    }
}

/* Damages every page of an old segment or keyframe: the page numbers, and the headers of the two
 * meta pages. */
void disk_scratch_old_file(struct sim *s, struct sim_master *m)
{
    mem_auto char *log = mem_printf("%s/log", m->dir),
                  *keyframes = mem_printf("%s/keyframes", m->dir);
    bool in_log = random_chance(s, 700);
    mem_auto char *path = disk_pick_file(s, in_log ? log : keyframes, true);
    if (!path) return;
    int fd = disk_raw_open(path, O_RDWR);
    long size = fd < 0 ? 0 : lseek(fd, 0, SEEK_END);
    disk_mark_damaged(m);
    for (long at = 0; at < size; at += MEDIUM_PAGE)
        if (syscall(SYS_pwrite64, fd, "scratch", 7, at) != 7) abort();
    if (fd >= 0) close(fd);
    sim_log(s, "%s: every page of %s is damaged", m->name, path + strlen(m->dir) + 1);
}
