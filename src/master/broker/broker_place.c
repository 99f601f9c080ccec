#include "master/broker/broker_place.h"

#include "base/broker_protocol.h"
#include "base/mem.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { LINKS_MAX = 40, NOT_A_LINK = -1 };

static int place_enter(struct broker_place *p, const char *name)
{
    int dir = openat(p->dir, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (dir < 0) return errno;
    if (p->dir != AT_FDCWD) close(p->dir);
    p->dir = dir;
    return 0;
}

static bool is_of_master(int fd, const struct broker_lookup *lookup)
{
    struct stat st;
    return fstat(fd, &st) || (lookup->master && st.st_uid == lookup->master);
}

/* Returns 0, NOT_A_LINK or an errno. The owner and the target come from the same descriptor, so the link cannot be
 * replaced in between. */
static int place_read_link(const struct broker_place *p, const struct broker_lookup *lookup,
                           char target[PATH_MAX])
{
    int link = openat(p->dir, p->name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
    if (link < 0) return NOT_A_LINK;
    ssize_t n = readlinkat(link, "", target, PATH_MAX - 1);
    bool is_suspect =
        is_of_master(link, lookup) || (!lookup->is_named && is_of_master(p->dir, lookup));
    close(link);
    if (n <= 0) return NOT_A_LINK;
    target[n] = '\0';
    return is_suspect ? BROKER_REFUSED : 0;
}

static int place_walk(const char *path, const struct broker_lookup *lookup, struct broker_place *p)
{
    mem_auto char *text = mem_strdup(path);
    const char *rest = text;
    int rc = place_enter(p, *rest == '/' ? "/" : ".");
    for (unsigned links = 0; !rc;) {
        char target[PATH_MAX];
        rest += strspn(rest, "/");
        size_t n = strcspn(rest, "/");
        if (n > NAME_MAX) return ENAMETOOLONG;
        snprintf(p->name, sizeof p->name, "%.*s", n ? (int)n : 1, n ? rest : ".");
        rest += n;
        p->is_below_master |= is_of_master(p->dir, lookup);
        bool is_last = !rest[strspn(rest, "/")];
        if (is_last && !lookup->follows_last) return 0;
        rc = is_last ? ENOTDIR : place_enter(p, p->name);
        if (rc != ENOTDIR) continue;
        rc = place_read_link(p, lookup, target);
        if (rc) return rc != NOT_A_LINK ? rc : is_last ? 0 : ENOTDIR;
        if (++links > LINKS_MAX) return ELOOP;
        char *spliced = mem_printf("%s%s", target, rest);
        mem_free(text);
        rest = text = spliced;
        if (*rest == '/') rc = place_enter(p, "/");
    }
    return rc;
}

int broker_place_open(const char *path, const struct broker_lookup *lookup,
                      struct broker_place *out)
{
    *out = (struct broker_place){.dir = AT_FDCWD};
    int rc = place_walk(path, lookup, out);
    if (rc && out->dir != AT_FDCWD) close(out->dir);
    return rc;
}
