/* All that the driver knows is in files, so it may be killed at any time:
 *
 *   STORE/nodes/NODE
 *   STORE/volumes/ID/    size, data/ or disk, attached.NODE, staged.NODE, published.NODE.HASH, expanded.NODE
 *   STORE/snapshots/ID/  size, data/, source */
#include "driver.h"

#include "base/files.h"
#include "node/host/exec.h"
#include "node/host/paths.h"
#include "proto/node/csi_names.h"

#include <fcntl.h>
#include <glob.h>
#include <unistd.h>

char *text_of(struct call *c, const char *format, ...)
{
    struct buf buf_auto b = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&b, format, args);
    va_end(args);
    return arena_text(c->arena, buf_str(&b));
}

char *id_of(struct call *c, const char *prefix, struct str name)
{
    return text_of(c, "%s%.16s", prefix, csi_hashed_name(name, STR(""), STR("")).text + 4);
}

char *stored(struct call *c, const char *kind, const char *id, const char *file)
{
    return text_of(c, "%s/%s/%s/%s", settings.store, kind, strchr(id, '/') ? "none" : id, file);
}

bool is_stored(struct call *c, const char *kind, const char *id)
{
    return path_exists(stored(c, kind, id, "size"));
}

char *load(struct call *c, const char *path)
{
    struct buf buf_auto b = BUF_INIT;
    return arena_text(c->arena, path_read(path, &b, NULL) == 0 ? buf_str(&b) : STR(""));
}

void save(const char *path, const char *text)
{
    if (path_replace(path, str_of(text), 0644, NULL) < 0) note("BROKEN cannot write %s", path);
}

size_t count_files(const char *pattern)
{
    glob_t found;
    size_t count = glob(pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    globfree(&found);
    return count;
}

bool run(const char *const *argv, struct buf *output)
{
    struct error err = {0};
    if (exec_run(argv, &(struct exec_options){.timeout_ms = 60000}, output, &err) == 0) return true;
    note("BROKEN %s", err.text);
    return false;
}

void note(const char *format, ...)
{
    struct buf buf_auto line = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&line, format, args);
    va_end(args);
    buf_putc(&line, '\n');
    mem_auto char *path = mem_printf("%s/calls", settings.state);
    int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0644);
    if (fd < 0) return;
    (void)!write(fd, line.data, line.len);
    close(fd);
}

void put_topology(struct buf *b, unsigned number)
{
    struct buf segments = {0};
    if (!*settings.zone) return;
    put_entry(&segments, 1, "disks.example/zone", settings.zone);
    put_message(b, number, &segments);
}
