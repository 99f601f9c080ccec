/* The diagnostic logging of a process, which is unrelated to the event log. Each message is one line on stderr, such as
 * "2026-11-23T16:31:02.123Z INFO quorum: ...". Any thread may log. The variable trace_level sets the minimum level,
 * which is INFO by default. */
#pragma once

struct buf;

enum trace_level { TRACE_DEBUG, TRACE_INFO, TRACE_WARN, TRACE_ERROR };
extern enum trace_level trace_level;

void trace_line(enum trace_level level, const char *module, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

#define trace_debug(module, ...)                                                                   \
    do {                                                                                           \
        if (trace_level <= TRACE_DEBUG) trace_line(TRACE_DEBUG, module, __VA_ARGS__);              \
    } while (0)
#define trace_info(module, ...)  trace_line(TRACE_INFO, module, __VA_ARGS__)
#define trace_warn(module, ...)  trace_line(TRACE_WARN, module, __VA_ARGS__)
#define trace_error(module, ...) trace_line(TRACE_ERROR, module, __VA_ARGS__)
/* Logs the message and aborts the process. Use it when an invariant is broken. */
void trace_fatal(const char *module, const char *format, ...)
    __attribute__((format(printf, 2, 3), noreturn));

/* From now on, the newest lines are also kept in memory, because a sandboxed master cannot read its own journal. */
void trace_keep_recent(void);
/* Appends the lines that are kept, which are between 128 and 256 KiB once that much has been logged. */
void trace_put_recent(struct buf *out);
