#include "node/host/pod_network/pod_device_owner.h"

#include "base/digest.h"
#include "base/files.h"
#include "base/mem.h"
#include "node/host/exec.h"

#include <errno.h>
#include <fcntl.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <unistd.h>

#define OWNER "alias logship-" /* This precedes the digest in the output of `ip link`. */

enum { DIGEST_SHOWN = 12 };

/* --- the alias --- */

void pod_device_alias(const char *node, char out[POD_DEVICE_ALIAS])
{
    char hex[DIGEST_HEX];
    mem_auto char *real = realpath(node, NULL);
    const char *dir = real ? real : node;
    struct digest digest = digest_of(dir, strlen(dir));
    digest_hex(&digest, hex);
    int n = snprintf(out, POD_DEVICE_ALIAS, "logship-%.*s %s", DIGEST_SHOWN, hex, dir);
    /* Omit the directory if it is too long, or has characters that `ip -batch` would not read as part of the alias. */
    if (n >= POD_DEVICE_ALIAS || strpbrk(dir, "\"\n\\"))
        snprintf(out, POD_DEVICE_ALIAS, "logship-%.*s", DIGEST_SHOWN, hex);
}

bool pod_device_owner_read(const char *node, const char *name, struct pod_device_owner *out)
{
    struct buf buf_auto link = BUF_INIT;
    char own[POD_DEVICE_ALIAS];
    *out = (struct pod_device_owner){0};
    if (!if_nametoindex(name)) return false;
    if (exec_run(EXEC("ip", "link", "show", "dev", name), NULL, &link, NULL) < 0) return false;
    const char *alias = link.len ? strstr(link.data, OWNER) : NULL;
    if (!alias) return true; /* A device without an alias was created by an older version. */
    pod_device_alias(node, own);
    alias += strlen("alias ");
    size_t shown = strlen("logship-") + DIGEST_SHOWN;
    out->other = strncmp(alias, own, shown) != 0;
    if (strcspn(alias, "\n") > shown + 1)
        snprintf(out->dir, sizeof out->dir, "%.*s", (int)strcspn(alias + shown + 1, "\n"),
                 alias + shown + 1);
    return true;
}

/* --- whether a device is in use --- */

/* A running agent holds a lock on a file in its directory. */
static bool agent_runs(const char *dir)
{
    mem_auto char *file = mem_printf("%s/agent.lock", dir);
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    bool runs = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (fd >= 0) close(fd);
    return runs;
}

/* Returns whether the device belongs to the same node as the device `name`, as "lv0af40300" and "ls0af40300" do. */
static bool is_own_device(struct str device, const char *name)
{
    enum { KIND = 2 };
    return str_starts(device, "l") && device.n > KIND &&
           str_starts((struct str){device.p + KIND, device.n - KIND}, name + KIND);
}

/* Returns whether a line of `ip route show` is a route to a pod on this machine. Each such pod has its own link. */
static bool leads_to_pod(struct str line, const char *name)
{
    struct str word, device;
    while (line.p && str_split(&line, ' ', &word)) {
        if (str_is(word, "via")) return false;
        if (str_is(word, "dev"))
            return str_split(&line, ' ', &device) && !is_own_device(device, name);
    }
    return false;
}

static bool has_pods(const char *name, struct ip_range range)
{
    struct buf buf_auto routes = BUF_INIT;
    struct str rest, line;
    char text[IP_RANGE_TEXT];
    const char *family = range.first.size == 4 ? "-4" : "-6";
    ip_range_text(range, text);
    if (exec_run(EXEC("ip", family, "route", "show", "root", text), NULL, &routes, NULL) < 0)
        return false;
    rest = buf_str(&routes);
    while (rest.n && str_split(&rest, '\n', &line))
        if (leads_to_pod(line, name)) return true;
    return false;
}

bool pod_device_is_used(const char *name, const struct pod_device_owner *owner,
                        const struct ip_range *pods, unsigned count)
{
    /* The name of the packet check's test device, which exists while the agent runs (node/network/packet_check). */
    char test[IF_NAMESIZE];
    snprintf(test, sizeof test, "%.14st", name);
    if (!*owner->dir) return if_nametoindex(test) != 0;
    if (agent_runs(owner->dir)) return true;
    bool used = false;
    for (unsigned i = 0; i < count && files_exists(owner->dir); i++)
        used |= has_pods(name, pods[i]);
    return used;
}
