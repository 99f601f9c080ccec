/* Tells a person at a terminal what a slow command is doing, in one line on standard error that a thread redraws:
 *
 *     Copying the data (log entry 1200 of 5000)... 4 s
 *
 * The line appears after a second, and only for a foreground job whose standard output is not a pipe, because the
 * reader of a pipe may be a pager. It belongs to the first thread that asks for it, and never to a forked child. */
#pragma once

#include <stdint.h>

struct progress_step {
    bool is_active;
    const char *outer_text;
};

/* Shows `text`, which must outlive the step, or does nothing if it is NULL. Steps may be nested. */
struct progress_step progress_line_begin(const char *text);
/* Ending a step a second time has no effect. */
void progress_line_end(struct progress_step *step);
/* Shows `text` until the end of the enclosing block, or until progress_line_end(&name). */
#define PROGRESS_LINE(name, text)                                                                  \
    __attribute__((cleanup(progress_line_end), unused)) struct progress_step name =                \
        progress_line_begin(text)

/* Adds a count to the calling thread's step, if it has one, so code that servers share may call this too. `unit` is a
 * literal, or NULL to remove the count. `total` is 0 if it is unknown. */
void progress_line_count(const char *unit, uint64_t done, uint64_t total);

/* Erases the line for a second. Any thread must call this before it prints during a step, as trace_line and print_line
 * do. */
void progress_line_erase(void);
/* Any thread may put these two around a longer use of the terminal, such as a prompt. */
void progress_line_pause(void);
void progress_line_resume(void);
