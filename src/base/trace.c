#include "base/trace.h"

#include "base/clock.h"
#include "base/printable.h"
#include "base/progress_line.h"

#include <pthread.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

enum trace_level trace_level = TRACE_INFO;

enum { RECENT_HALF_BYTES = 128 << 10 };

static struct {
    atomic_bool is_kept;
    pthread_mutex_t lock;
    struct buf older, newer;
} recent = {.lock = PTHREAD_MUTEX_INITIALIZER};

void trace_keep_recent(void)
{
    recent.is_kept = true;
}

static void trace_keep(struct str line)
{
    pthread_mutex_lock(&recent.lock);
    if (recent.newer.len + line.n >= RECENT_HALF_BYTES) {
        buf_free(&recent.older);
        recent.older = recent.newer;
        recent.newer = BUF_INIT;
    }
    buf_append(&recent.newer, line.p, line.n);
    pthread_mutex_unlock(&recent.lock);
}

void trace_put_recent(struct buf *out)
{
    pthread_mutex_lock(&recent.lock);
    buf_append(out, recent.older.data, recent.older.len);
    buf_append(out, recent.newer.data, recent.newer.len);
    pthread_mutex_unlock(&recent.lock);
}

/* Messages can quote user-supplied text, which must not be able to forge further log lines or move the cursor. */
static void trace_put_clean(char *text, size_t n, struct buf *out)
{
    for (size_t i = 0; i < n; i++)
        if (text[i] == '\n' || text[i] == '\r' || text[i] == '\t') text[i] = ' ';
    printable_put((struct str){text, n}, out);
}

static void trace_write(enum trace_level level, const char *module, const char *format,
                        va_list args)
{
    static const char *const names[] = {"DEBUG", "INFO", "WARN", "ERROR"};
    char line[2048];
    int64_t now_ms = clock_wall_ms();
    struct tm utc;
    gmtime_r(&(time_t){now_ms / 1000}, &utc);
    size_t n = strftime(line, sizeof line, "%Y-%m-%dT%H:%M:%S", &utc);
    n += (size_t)snprintf(line + n, sizeof line - n, ".%03ldZ %s %s: ", (long)(now_ms % 1000),
                          names[level], module);
    int more = vsnprintf(line + n, sizeof line - n - 1, format, args);
    n = more < 0 || n + (size_t)more > sizeof line - 2 ? sizeof line - 2 : n + (size_t)more;
    buf_auto struct buf clean = BUF_INIT;
    trace_put_clean(line, n, &clean);
    buf_putc(&clean, '\n');
    if (recent.is_kept) trace_keep(buf_str(&clean));
    progress_line_erase();
    /* A single write keeps the lines of different threads from interleaving. */
    fwrite(clean.data, 1, clean.len, stderr);
}

void trace_line(enum trace_level level, const char *module, const char *format, ...)
{
    if (level < trace_level) return;
    va_list args;
    va_start(args, format);
    trace_write(level, module, format, args);
    va_end(args);
}

void trace_fatal(const char *module, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    trace_write(TRACE_ERROR, module, format, args);
    va_end(args);
    abort();
}
