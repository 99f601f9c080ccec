/* Input: the path of a file in a volume, and a table of mounts. Whatever a pod calls its files, they
 * stay in their volume; and mount points are found without reading beyond their lines. */
#include "base/mem.h"
#include "node/host/inside.h"
#include "node/host/machine_report.h"
#include "node/host/mounts.h"
#include "node/volumes/volume_files.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void fuzz_path(struct str path)
{
    struct volume_files files = {0};
    struct volume_file *file = volume_files_add(&files, path, NULL);
    if (file) {
        struct str clean = str_of(file->path);
        assert(inside_is_plain(clean) && !str_starts(clean, ".."));
        assert(!strstr(clean.p, "//") && !str_ends(clean, "/"));
        assert(volume_files_add(&files, clean, NULL) == file && files.count == 1);
    }
    volume_files_free(&files);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static const char dir[] = "/pods/a b";
    struct str text = {(const char *)data, size};
    struct mount_points mounts = {0};
    fuzz_path(text);
    mount_points_parse(text, dir, &mounts);
    for (size_t i = 0; i < mounts.count; i++) {
        char end = mounts.items[i][sizeof dir - 1];
        assert(str_starts(str_of(mounts.items[i]), dir) && (!end || end == '/'));
    }
    mount_points_free(&mounts);
    buf_auto struct buf report = BUF_INIT;
    machine_report_put_mounts(text, &report);
    return 0;
}
