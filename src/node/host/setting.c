#include "node/host/setting.h"

#include "base/buf.h"
#include "base/text_file.h"
#include "node/host/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

int64_t setting_read(const char *file)
{
    struct buf buf_auto text = BUF_INIT;
    int64_t value;
    bool known = path_read(file, &text, NULL) == 0 && str_to_i64(text_trim(buf_str(&text)), &value);
    return known ? value : -1;
}

int setting_write(const char *file, const char *value, struct error *err)
{
    struct buf buf_auto now = BUF_INIT;
    if (path_read(file, &now, NULL) == 0 && str_is(text_trim(buf_str(&now)), value)) return 0;
    int fd = open(file, O_WRONLY | O_CLOEXEC);
    bool written = fd >= 0 && write(fd, value, strlen(value)) == (ssize_t)strlen(value);
    int rc = written ? 0 : error_set(err, E_IO, "%s: %s", file, strerror(errno));
    if (fd >= 0) close(fd);
    return rc;
}
