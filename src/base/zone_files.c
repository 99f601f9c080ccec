#include "base/zone_files.h"

#include "base/files.h"
#include "base/mem.h"

#define TIME_ZONES "/usr/share/zoneinfo"

int zone_files_read(struct str name, struct buf *out)
{
    mem_auto char *path = mem_printf(TIME_ZONES "/%.*s", STR_ARGS(name));
    if (files_read_all(path, out, NULL) == 0) return 0;
    return files_exists(TIME_ZONES) ? E_NOTFOUND : E_IO;
}
