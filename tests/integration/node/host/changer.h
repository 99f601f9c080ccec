/* A directory that a thread changes all the time, as a container could do with its volume: it makes,
 * moves and replaces directories and links, some of which lead out. DIR/volume is the volume, and
 * DIR/outside must never be reached. */
#pragma once

#include "node/host/tree_walk.h"

#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

struct changer {
    char dir[64], outside[80]; /* paths */
    int top, root;             /* DIR and DIR/volume */
    struct stat before;        /* of DIR/outside */
    pthread_t thread;
    atomic_bool stop;
    atomic_int confined; /* 1: changes go on; -1: the thread may not do that, and does nothing */
    atomic_int allowed;  /* so many directories and links may still be made */
    uint64_t random;
};

static inline uint64_t next_random(uint64_t *r)
{
    *r ^= *r << 13;
    *r ^= *r >> 7;
    *r ^= *r << 17;
    return *r;
}

/* Up to four names; only the changed volume has the names a to d. */
static inline void random_path(uint64_t *r, unsigned names, char out[64])
{
    static const char *const all[] = {"a", "b", "c", "d", "secret", ".."};
    unsigned n = 1 + next_random(r) % 4;
    *out = '\0';
    for (unsigned i = 0; i < n; i++) {
        if (i) strcat(out, "/");
        strcat(out, all[next_random(r) % (i ? names : 4)]);
    }
}

/* Like a container, the thread has the volume as its root directory, so that the links that it makes
 * cannot lead it out. */
static void *changer_run(void *data)
{
    struct changer *c = data;
    const char *const targets[] = {"..", "../outside", "../../outside", c->outside,
                                   "a",  "../b",       "c/d",           "."};
    char path[64], other[64];
    bool confined = unshare(CLONE_FS) == 0 && fchdir(c->root) == 0 && chroot(".") == 0;
    atomic_store(&c->confined, confined ? 1 : -1);
    while (confined && !atomic_load(&c->stop)) {
        random_path(&c->random, 5, path);
        random_path(&c->random, 5, other);
        unsigned action = next_random(&c->random) % 8;
        if (action < 4 && atomic_fetch_sub(&c->allowed, 1) <= 0) {
            atomic_store(&c->allowed, 0);
            continue;
        }
        if (action < 3) (void)!mkdir(path, 0755);
        if (action == 3) (void)!symlink(targets[next_random(&c->random) % 8], path);
        if (action == 4) (void)!rename(path, other);
        if (action == 5) (void)!renameat2(AT_FDCWD, path, AT_FDCWD, other, RENAME_EXCHANGE);
        if (action == 6) (void)!rmdir(path);
        if (action == 7) (void)!unlink(path);
    }
    return NULL;
}

static inline void changer_make(struct changer *c)
{
    *c = (struct changer){.dir = "/tmp/logship-changer.XXXXXX"};
    assert_non_null(mkdtemp(c->dir));
    snprintf(c->outside, sizeof c->outside, "%s/outside", c->dir);
    c->top = open(c->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_int_equal(mkdirat(c->top, "outside", 0755), 0);
    assert_int_equal(mkdirat(c->top, "volume", 0755), 0);
    int fd = openat(c->top, "outside/secret", O_CREAT | O_WRONLY | O_CLOEXEC, 0644);
    assert_true(fd >= 0);
    close(fd);
    assert_int_equal(fstatat(c->top, "outside", &c->before, 0), 0);
    c->root = openat(c->top, "volume", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    assert_true(c->root >= 0);
}

/* False: only root can do this, and the test says that it is skipped. */
static inline bool changer_start(struct changer *c, uint64_t seed)
{
    c->random = seed * 0x9e3779b97f4a7c15u;
    assert_int_equal(pthread_create(&c->thread, NULL, changer_run, c), 0);
    while (!atomic_load(&c->confined)) sched_yield();
    if (atomic_load(&c->confined) > 0) return true;
    print_message("skipped: only root may give a thread its own root directory\n");
    return false;
}

/* Lets the tree grow a little more. To be called now and then. */
static inline void changer_allow(struct changer *c)
{
    atomic_store(&c->allowed, 20);
}

static inline void changer_stop(struct changer *c)
{
    atomic_store(&c->stop, true);
    pthread_join(c->thread, NULL);
}

/* Also checks that nothing outside was made, removed or given away. */
static inline void changer_remove(struct changer *c)
{
    struct stat after, secret;
    assert_int_equal(fstatat(c->top, "outside", &after, 0), 0);
    assert_int_equal(fstatat(c->top, "outside/secret", &secret, 0), 0);
    assert_int_equal(after.st_mtim.tv_nsec, c->before.st_mtim.tv_nsec);
    assert_int_equal(after.st_ctim.tv_nsec, c->before.st_ctim.tv_nsec);
    assert_int_equal(secret.st_gid, c->before.st_gid);
    assert_int_equal(secret.st_mode & 07777, 0644);
    close(c->root);
    close(c->top);
    assert_int_equal(tree_erase(c->dir, NULL), 0);
}
