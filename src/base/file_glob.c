#include "base/file_glob.h"

#include "base/buf.h"

#include <string.h>

bool file_glob_find(const char *dir, const char *pattern, glob_t *out)
{
    buf_auto struct buf whole = BUF_INIT;
    for (const char *c = dir; *c; c++) {
        if (strchr("*?[\\", *c)) buf_putc(&whole, '\\');
        buf_putc(&whole, *c);
    }
    buf_printf(&whole, "/%s", pattern);
    return glob(whole.data, 0, NULL, out) == 0;
}
