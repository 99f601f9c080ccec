#include "node/runtime/pod_stats.h"

#include "base/mem.h"
#include "node/csi/csi.h"
#include "node/host/mounts.h"
#include "node/host/paths.h"
#include "node/runtime/runtime_internal.h"

#include <stdio.h>
#include <sys/statvfs.h>

/* --- the network --- */

/* Parses a line such as "eth0: 1 2 3 4 0 0 0 0 5 6 7 8 0 0 0 0". Its first half counts received traffic and its second
 * half sent traffic, each starting with bytes, packets, errors and drops. */
static bool read_interface(struct str line, struct pod_traffic *out)
{
    enum { SENT = 8, FIELDS = 16 };
    uint64_t fields[FIELDS] = {0};
    unsigned count = 0;
    struct str name, word;
    if (!memchr(line.p, ':', line.n) || !str_split(&line, ':', &name)) return false;
    while (name.n && *name.p == ' ') name.p++, name.n--;
    if (!name.n || name.n >= sizeof out->interface || str_is(name, "lo")) return false;
    while (count < FIELDS && str_split(&line, ' ', &word))
        if (word.n && !str_to_u64(word, &fields[count++])) return false;
    if (count < SENT + TRAFFIC_COUNTERS) return false;
    *out = (struct pod_traffic){0};
    memcpy(out->interface, name.p, name.n);
    for (unsigned i = 0; i < TRAFFIC_COUNTERS; i++) {
        out->received[i] = fields[i];
        out->sent[i] = fields[SENT + i];
    }
    return true;
}

bool traffic_read(struct str text, struct pod_traffic *out)
{
    struct str line;
    while (text.n && str_split(&text, '\n', &line))
        if (line.n && read_interface(line, out)) return true;
    return false;
}

bool runtime_pod_traffic(const struct runtime_pod *p, const char *container,
                         struct pod_traffic *out)
{
    struct buf buf_auto text = BUF_INIT;
    int64_t pid = mp_bool(doc_path(p->brief->body, "spec.hostNetwork"), false)
                      ? 0
                      : runtime_process(p->runtime, p->brief, container);
    if (pid <= 0) return false;
    mem_auto char *path = mem_printf("/proc/%lld/net/dev", (long long)pid);
    return path_read(path, &text, NULL) == 0 &&
           traffic_read((struct str){text.data, text.len}, out);
}

/* --- claims --- */

/* CSI drivers measure their own volumes. Network file systems are skipped, because one that hangs would block the
 * node's housekeeping. */
static bool claim_measure(const struct pod_environment *v, struct str volume,
                          struct claim_stats *out)
{
    struct statvfs fs;
    struct csi_stats told;
    if (v->volumes.csi && csi_measure(v->volumes.csi, v->context.uid, str_of(out->name), &told)) {
        out->size = told.size, out->free = told.free, out->used = told.used;
        out->inodes = told.inodes, out->inodes_free = told.inodes_free;
        return told.known;
    }
    mem_auto char *path = mem_printf("%s/volumes/%.*s", v->memory, (int)volume.n, volume.p);
    if (mount_is_remote(path) || statvfs(path, &fs) != 0) return false;
    out->size = (uint64_t)fs.f_blocks * fs.f_frsize;
    out->free = (uint64_t)fs.f_bavail * fs.f_frsize;
    out->used = (uint64_t)(fs.f_blocks - fs.f_bfree) * fs.f_frsize;
    out->inodes = fs.f_files;
    out->inodes_free = fs.f_favail;
    return true;
}

size_t runtime_pod_claims(const struct runtime_pod *p, struct claim_stats **out)
{
    struct pod_environment v;
    size_t count = 0, cap = 0;
    *out = NULL;
    pod_environment_open(p, &v);
    for (struct mp_iter it = mp_items(doc_path(p->brief->body, "spec.volumes"));
         mp_iter_next(&it);) {
        struct claim_stats one = {0};
        if (!pod_claim_name(str_of(p->brief->name), it.value, one.name)) continue;
        if (!claim_measure(&v, mp_str(mp_get(it.value, "name")), &one)) continue;
        mem_grow(*out, count, cap, 2);
        (*out)[count++] = one;
    }
    pod_environment_close(&v);
    return count;
}
