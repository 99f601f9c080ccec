#include "setup/confinement/data_owner.h"

#include "base/file_calls.h"
#include "base/files.h"
#include "base/mem.h"
#include "base/trace.h"
#include "node/host/tree_walk.h"
#include "setup/machine/reset/reset_files.h"

#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <unistd.h>

struct owner_change {
    const char *dir;
    struct data_entries *entries;
    uid_t earlier_user, user;
    gid_t group;
    int rc;
    struct error *err;
};

/* The file broker trusts a link that belongs to root, so links keep their owner. */
static int owner_visit(void *change, int parent, const char *name, const struct statx *st,
                       struct error *err)
{
    const struct owner_change *c = change;
    if (S_ISLNK(st->stx_mode) || (st->stx_uid == c->user && st->stx_gid == c->group) ||
        !fchownat(parent, name, c->user, c->group, AT_SYMLINK_NOFOLLOW) || errno == ENOENT)
        return 0;
    return files_errno(err, "change the owner of", name);
}

static int owner_set_tree(struct owner_change *c, const char *path, const struct statx *st)
{
    int rc = owner_visit(c, AT_FDCWD, path, st, c->err);
    if (rc || !S_ISDIR(st->stx_mode)) return rc;
    int tree = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (tree < 0) return files_errno(c->err, "open", path);
    rc = tree_walk(tree, owner_visit, c, c->err);
    close(tree);
    return rc;
}

static void note_other_name(void *has_other, const char *name)
{
    if (fnmatch("@(+([0-9]).*|*.tmp|lost+found)", name, FNM_EXTMATCH) != 0)
        *(bool *)has_other = true;
}

/* A link that belongs to root proves little: the master can rename one, and its own links become root's when an
 * administrator copies its data. So the target must also have the directory's owner, and hold only files of a store. */
static int owner_follow_link(struct owner_change *c, const char *path, const struct statx *link)
{
    mem_auto char *target = realpath(path, NULL);
    struct statx st;
    bool has_other = false;
    if (link->stx_uid || !target || statx(AT_FDCWD, target, 0, STATX_BASIC_STATS, &st) ||
        (st.stx_uid != c->earlier_user && st.stx_uid != c->user) ||
        file_list(target, note_other_name, &has_other) || has_other) {
        trace_warn(
            "prepare",
            "the master cannot use the link %s. The link must be owned by root, and point to a "
            "directory that the master's user owns and that holds only the master's data",
            path);
        return 0;
    }
    option_list_add(&c->entries->linked, istr_of(target));
    return owner_set_tree(c, target, &st);
}

/* The master reaches what stays root's through the file broker, as it does files elsewhere. It does not ask the broker
 * within a directory of its own, so it gets the files that root has written there, as happens during a rollback. */
static void owner_consider(void *change, const char *name)
{
    struct owner_change *c = change;
    mem_auto char *path = mem_printf("%s/%s", c->dir, name);
    struct statx st;
    if (c->rc) return;
    if (statx(AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, STATX_BASIC_STATS, &st))
        c->rc = errno == ENOENT ? 0 : files_errno(c->err, "look at", path);
    else if (reset_files_is_masters(name) || (S_ISDIR(st.stx_mode) && st.stx_uid == c->user))
        c->rc =
            S_ISLNK(st.stx_mode) ? owner_follow_link(c, path, &st) : owner_set_tree(c, path, &st);
    else if (st.stx_uid != c->user && st.stx_mode & S_IXUSR && !S_ISLNK(st.stx_mode) &&
             strcmp(name, "lost+found") != 0 && !strpbrk(name, "\r\n"))
        option_list_add(&c->entries->foreign, istr_of(path));
}

/* The directory itself comes last, so that an interrupted change can be repeated. */
int data_owner_set(const char *dir, uid_t user, gid_t group, struct data_entries *out,
                   struct error *err)
{
    struct stat st;
    if (stat(dir, &st)) return files_errno(err, "open", dir);
    struct owner_change c = {.dir = dir,
                             .entries = out,
                             .earlier_user = st.st_uid,
                             .user = user,
                             .group = group,
                             .err = err};
    int rc = file_list(dir, owner_consider, &c) ? files_errno(err, "list", dir) : c.rc;
    if (!rc && chown(dir, user, group)) rc = files_errno(err, "change the owner of", dir);
    return rc ? error_wrap(err, rc, "the master's user must own its data") : 0;
}
