/* Handles termination messages. A message comes from a host file that is mounted into the container, or from the end of
 * the container's log. */
#include "node/runtime/runtime_internal.h"

#include "base/mem.h"
#include "node/host/paths.h"

#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

enum { MESSAGE_MAX = 4096, LOG_MAX = 2048, LOG_LINES = 80, LOG_TAIL = 64 * 1024 };

char *termination_file(const struct pod_environment *v, struct str container, unsigned attempt)
{
    return mem_printf("%s/containers/%.*s/%u", v->dir, STR_ARGS(container), attempt);
}

int termination_file_make(const char *file, struct error *err)
{
    mem_auto char *dir = mem_strdup(file);
    *strrchr(dir, '/') = '\0';
    int rc = path_make_dir(dir, 0750, err);
    if (rc == 0) rc = path_write(file, STR(""), 0666, err);
    if (rc == 0 && chmod(file, 0666) < 0) /* The mode must not depend on the umask. */
        rc = error_set(err, E_IO, "%s: cannot make the file world-writable", file);
    return rc;
}

/* Reads only the last bytes of a file, because a container can make it arbitrarily large. */
static void read_tail(const char *file, size_t max, struct buf *out)
{
    int fd = open(file, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
    struct stat st;
    if (fd < 0) return;
    if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode)) {
        off_t from = st.st_size > (off_t)max ? st.st_size - (off_t)max : 0;
        ssize_t n = pread(fd, buf_reserve(out, max), max, from);
        if (n > 0) out->len += (size_t)n;
    }
    close(fd);
}

/* Appends the last lines of a log without their "TIME stream F " prefixes, up to LOG_LINES lines and LOG_MAX bytes. */
static void log_end(const char *log, struct buf *out)
{
    struct buf buf_auto raw = BUF_INIT, text = BUF_INIT;
    read_tail(log, LOG_TAIL, &raw);
    struct str rest = {raw.data, raw.len}, line, word;
    /* The first line may be incomplete. */
    if (raw.len == LOG_TAIL) str_split(&rest, '\n', &line);
    while (rest.n && str_split(&rest, '\n', &line)) {
        int left = 3; /* Skip the time, the stream and the F or P tag. */
        while (left && str_split(&line, ' ', &word)) left--;
        if (left) continue;
        buf_append(&text, line.p, line.n);
        if (str_is(word, "F")) buf_putc(&text, '\n');
    }
    size_t from = text.len, lines = 0;
    while (from > 0 && text.len - from < LOG_MAX) {
        if (text.data[from - 1] == '\n' && from < text.len && ++lines >= LOG_LINES) break;
        from--;
    }
    if (text.len > from) buf_append(out, text.data + from, text.len - from);
}

/* Returns the length in bytes of the first character, or 0 if it is not valid UTF-8. */
static size_t utf8_width(struct str text)
{
    for (size_t n = 1; n <= 4 && n <= text.n; n++) {
        if (str_is_utf8((struct str){text.p, n})) return n;
    }
    return 0;
}

/* Copies the end of the text and replaces invalid bytes, because a pod status must be valid UTF-8. */
static void copy_utf8_end(const struct buf *text, char *out, size_t n)
{
    size_t room = n - 1 < MESSAGE_MAX ? n - 1 : MESSAGE_MAX, to = 0;
    size_t from = text->len > room ? text->len - room : 0;
    while (from > 0 && from < text->len && ((unsigned char)text->data[from] & 0xc0) == 0x80) from++;
    while (from < text->len) {
        size_t width = utf8_width((struct str){text->data + from, text->len - from});
        if (width == 0 || text->data[from] == '\0') {
            out[to++] = '?';
            from++;
            continue;
        }
        memcpy(out + to, text->data + from, width);
        to += width;
        from += width;
    }
    out[to] = '\0';
}

void termination_read(const struct pod_environment *v, struct mp container, unsigned attempt,
                      bool failed, char *out, size_t n)
{
    struct buf buf_auto text = BUF_INIT;
    struct str name = mp_str(mp_get(container, "name"));
    if (!name.n) return;
    mem_auto char *file = termination_file(v, name, attempt);
    read_tail(file, MESSAGE_MAX, &text);
    bool fall_back = mp_is(mp_get(container, "terminationMessagePolicy"), "FallbackToLogsOnError");
    if (!text.len && failed && fall_back) {
        mem_auto char *log = mem_printf("%s/%.*s/%u.log", v->log_dir, STR_ARGS(name), attempt);
        log_end(log, &text);
    }
    copy_utf8_end(&text, out, n);
}
