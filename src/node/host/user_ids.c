#include "node/host/user_ids.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/mem.h"
#include "node/host/paths.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { DEFAULT_FIRST_ID = 0x70000000, DEFAULT_ID_RANGES = 4094 };

/* --- the pool --- */

static struct str subordinate_entry(struct str text)
{
    for (struct str line, user; text.n && str_split(&text, '\n', &line);)
        if (str_split(&line, ':', &user) && str_is(user, "kubelet")) return line;
    return (struct str){0};
}

int user_ids_pool(struct str subuid, struct str subgid, struct user_id_pool *out, struct error *err)
{
    struct str entry = subordinate_entry(subuid), start;
    uint64_t first, count;
    *out = (struct user_id_pool){DEFAULT_FIRST_ID, DEFAULT_ID_RANGES};
    if (!str_eq(entry, subordinate_entry(subgid)))
        return error_set(err, E_INVALID,
                         "/etc/subuid and /etc/subgid differ for the user kubelet; give it the "
                         "same range in both");
    if (!entry.n) return 0;
    if (!str_split(&entry, ':', &start) || !str_to_u64(start, &first) ||
        !str_to_u64(entry, &count) || !first || !count || (first | count) % USER_IDS_PER_POD ||
        first > UINT32_MAX || count > UINT32_MAX - first + 1)
        return error_set(err, E_INVALID,
                         "the range of the user kubelet in /etc/subuid is invalid; its start and "
                         "length must be positive multiples of %d, within 32 bits",
                         USER_IDS_PER_POD);
    /* The kernel cannot map the highest ID. */
    if (first + count > UINT32_MAX) count -= USER_IDS_PER_POD;
    *out = (struct user_id_pool){(uint32_t)first, (uint32_t)(count / USER_IDS_PER_POD)};
    return 0;
}

/* --- the ranges of pods --- */

static char *range_file(const char *pods, const char *uid)
{
    return mem_printf("%s/%s/userns", pods, uid);
}

int user_ids_read(const char *pods, const char *uid, uint32_t *first, struct error *err)
{
    buf_auto struct buf text = BUF_INIT;
    mem_auto char *file = range_file(pods, uid);
    uint64_t id;
    int rc = path_read(file, &text, err);
    if (rc < 0) return rc;
    /* Only a power failure leaves an incomplete file, and it also ends the processes that had the IDs. */
    if (!str_to_u64(buf_str(&text), &id) || !id || id > UINT32_MAX || id % USER_IDS_PER_POD)
        return error_set(err, E_NOTFOUND, "%s holds no range of user IDs; replace the pod", file);
    *first = (uint32_t)id;
    return 0;
}

static int ranges_mark_taken(const char *pods, struct user_id_pool pool, bool *taken,
                             struct error *err)
{
    DIR *list = opendir(pods);
    int rc = 0;
    if (!list) return files_errno(err, "read", pods);
    for (struct dirent *entry; rc == 0 && (entry = readdir(list));) {
        uint32_t first = 0;
        if (entry->d_name[0] == '.' || entry->d_type == DT_REG) continue;
        rc = user_ids_read(pods, entry->d_name, &first, err);
        if (rc == E_NOTFOUND) rc = 0;
        if (first >= pool.first && (first - pool.first) / USER_IDS_PER_POD < pool.ranges)
            taken[(first - pool.first) / USER_IDS_PER_POD] = true;
    }
    closedir(list);
    return rc;
}

/* The search starts at a hash of the UID, so that a freed range is rarely reused at once. */
static int range_take(const char *pods, const char *uid, struct user_id_pool pool, uint32_t *first,
                      struct error *err)
{
    mem_auto bool *taken = mem_zalloc((pool.ranges + 1) * sizeof *taken);
    uint64_t start = digest_of(uid, strlen(uid)).lane[0] >> 1;
    int rc = ranges_mark_taken(pods, pool, taken, err);
    if (rc < 0) return rc;
    for (uint32_t i = 0; i < pool.ranges; i++) {
        uint32_t range = (uint32_t)((start + i) % pool.ranges);
        if (taken[range]) continue;
        *first = pool.first + range * USER_IDS_PER_POD;
        mem_auto char *file = range_file(pods, uid), *text = mem_printf("%u", *first);
        return path_replace(file, str_of(text), 0600, err);
    }
    return error_set(err, E_FULL,
                     "all %u ranges of user IDs are in use; give the user kubelet more in "
                     "/etc/subuid and /etc/subgid",
                     pool.ranges);
}

int user_ids_assign(const char *pods, const char *uid, struct user_id_pool pool, uint32_t *first,
                    struct error *err)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&lock);
    int rc = user_ids_read(pods, uid, first, err);
    if (rc == E_NOTFOUND) rc = range_take(pods, uid, pool, first, err);
    pthread_mutex_unlock(&lock);
    return rc;
}

void user_ids_release(const char *pods, const char *uid)
{
    mem_auto char *file = range_file(pods, uid);
    (void)unlink(file);
}

/* --- the kernel --- */

static bool id_map_write(pid_t pid, const char *name)
{
    mem_auto char *file = mem_printf("/proc/%d/%s", (int)pid, name);
    mem_auto char *map = mem_printf("0 %d %d", DEFAULT_FIRST_ID, USER_IDS_PER_POD);
    int fd = open(file, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, map, strlen(map)) > 0;
    if (fd >= 0) close(fd);
    return written;
}

/* Returns a descriptor of a new user namespace, or -1. A process with threads cannot enter one, so a child does. */
static int user_namespace_open(void)
{
    pid_t parent = getpid(),
          pid = (pid_t)syscall(SYS_clone, CLONE_NEWUSER | SIGCHLD, 0L, 0L, 0L, 0L);
    if (pid < 0) return -1;
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() == parent) pause();
        _exit(0);
    }
    mem_auto char *file = mem_printf("/proc/%d/ns/user", (int)pid);
    bool mapped = id_map_write(pid, "uid_map") && id_map_write(pid, "gid_map");
    int fd = mapped ? open(file, O_RDONLY | O_CLOEXEC) : -1;
    kill(pid, SIGKILL);
    while (waitpid(pid, NULL, 0) < 0 && errno == EINTR) continue;
    return fd;
}

/* The kernel's version would not tell, because distributions backport the feature or disable user namespaces. */
bool user_ids_can_map(const char *dir)
{
    /* Older C libraries lack these definitions. The numbers are the same on amd64 and arm64. */
    enum {
        CALL_OPEN_TREE = 428,
        CALL_MOUNT_SETATTR = 442,
        TREE_CLONE = 1,
        ATTRIBUTE_IDMAP = 0x100000
    };
    int users = user_namespace_open();
    if (users < 0) return false;
    const struct {
        uint64_t set, clear, propagation, users;
    } attributes = {.set = ATTRIBUTE_IDMAP, .users = (uint64_t)users};
    int tree = (int)syscall(CALL_OPEN_TREE, AT_FDCWD, dir, TREE_CLONE | O_CLOEXEC);
    bool works = tree >= 0 && syscall(CALL_MOUNT_SETATTR, tree, "", AT_EMPTY_PATH, &attributes,
                                      sizeof attributes) == 0;
    if (tree >= 0) close(tree);
    close(users);
    return works;
}
