#include "master/process/filesystem.h"

#include "base/files.h"
#include "base/mem.h"
#include "node/host/mounts.h"

#include <sys/stat.h>
#include <sys/statfs.h>

enum { FUSE_MAGIC = 0x65735546 };

/* The kernel's headers lack the numbers of filesystems that are not part of it. */
static const struct {
    uint32_t magic;
    const char *type;
} network_types[] = {
    {.magic = 0x6969, .type = "NFS"},        {.magic = 0x517b, .type = "SMB"},
    {.magic = 0xfe534d42, .type = "SMB"},    {.magic = 0xff534d42, .type = "CIFS"},
    {.magic = 0x01021997, .type = "9p"},     {.magic = 0x00c36400, .type = "CephFS"},
    {.magic = 0x0bd00bd0, .type = "Lustre"}, {.magic = 0x5346414f, .type = "AFS"},
    {.magic = 0x6b414653, .type = "AFS"},    {.magic = 0x73757245, .type = "Coda"},
    {.magic = 0x564c, .type = "NCP"},        {.magic = 0x01161970, .type = "GFS2"},
    {.magic = 0x7461636f, .type = "OCFS2"},  {.magic = 0x47504653, .type = "GPFS"},
    {.magic = 0x19830326, .type = "BeeGFS"}, {.magic = 0x20030528, .type = "OrangeFS"},
    {.magic = 0xaad7aaea, .type = "PanFS"},  {.magic = 0x786f4256, .type = "vboxsf"},
};

/* Anybody can write a FUSE filesystem, and most reach over a network, so only these count as local. */
static const char *const local_fuse_types[] = {
    "fuseblk",       "fuse.fuse-overlayfs", "fuse.ext4",  "fuse.bindfs",
    "fuse.mergerfs", "fuse.gocryptfs",      "fuse.encfs", "fuse.shfs",
};

char *filesystem_classify(uint32_t magic, dev_t device, struct str mountinfo)
{
    for (size_t i = 0; i < COUNT_OF(network_types); i++)
        if (network_types[i].magic == magic) return mem_strdup(network_types[i].type);
    if (magic != FUSE_MAGIC) return NULL;
    const struct str type = mount_type_of_device(mountinfo, device);
    for (size_t i = 0; i < COUNT_OF(local_fuse_types); i++)
        if (str_is(type, local_fuse_types[i])) return NULL;
    return type.n ? mem_strndup(type.p, type.n) : mem_strdup("fuse");
}

char *filesystem_network_type(const char *dir)
{
    buf_auto struct buf mountinfo = BUF_INIT;
    struct statfs fs;
    struct stat st;
    if (statfs(dir, &fs) || stat(dir, &st)) return NULL;
    if (files_read_all("/proc/self/mountinfo", &mountinfo, NULL)) buf_clear(&mountinfo);
    return filesystem_classify((uint32_t)fs.f_type, st.st_dev, buf_str(&mountinfo));
}
