/* Captures the product's log lines, including the last words of a child process that has to terminate. */
#pragma once

#include "base/error.h"
#include "base/trace.h"
#include "failing_calls.h"

#include <ctype.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

enum { CAPTURED_BYTES = 256 * 1024, ABORTED_STATUS = 77 };
static char *captured_text;
static FILE *original_stderr;

/* Log lines start with their time. Other output, such as that of a failed assertion, stays visible. */
static inline ssize_t capture_write(void *cookie, const char *bytes, size_t n)
{
    (void)cookie;
    size_t used = strlen(captured_text);
    snprintf(captured_text + used, CAPTURED_BYTES - used, "%.*s", (int)n, bytes);
    if (original_stderr && !isdigit((unsigned char)*bytes)) fwrite(bytes, 1, n, original_stderr);
    return (ssize_t)n;
}

static inline void capture_begin(void)
{
    captured_text =
        mmap(NULL, CAPTURED_BYTES, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    assert_true(captured_text != MAP_FAILED);
    original_stderr = stderr;
    stderr = fopencookie(NULL, "w", (cookie_io_functions_t){.write = capture_write});
    setbuf(stderr, NULL);
}

static inline void capture_end(void)
{
    fclose(stderr);
    stderr = original_stderr;
    munmap(captured_text, CAPTURED_BYTES);
}

/* Returns how often the text has been logged in this test case. */
static inline unsigned logged(const char *text)
{
    unsigned n = 0;
    for (const char *at = captured_text; (at = strstr(at, text)); at++) n++;
    return n;
}

#define assert_logged(text, times)  assert_int_equal(logged(text), times)
#define assert_contains(text, part) assert_string_equal(strstr(text, part) ? (part) : (text), part)
/* Checks the code that a call returns, and the message that it leaves in the variable `err`. */
#define assert_error(call, code, part)                                                             \
    do {                                                                                           \
        err = (struct error){0};                                                                   \
        assert_int_equal(call, code);                                                              \
        assert_contains(err.text, part);                                                           \
    } while (0)

static inline void exit_as_aborted(int number)
{
    (void)number;
    _exit(ABORTED_STATUS);
}

static inline int child_status(pid_t child)
{
    int status;
    assert_int_equal(waitpid(child, &status, 0), child);
    failing_calls_end(); /* A child that aborts cannot end the failures that it has begun. */
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

/* Runs the statements in a child process, which must abort with this message. The child shares the test's files. */
#define assert_fatal(message, ...)                                                                 \
    do {                                                                                           \
        captured_text[0] = '\0';                                                                   \
        pid_t child = fork();                                                                      \
        if (!child) {                                                                              \
            original_stderr = NULL;                                                                \
            signal(SIGABRT, exit_as_aborted);                                                      \
            __VA_ARGS__;                                                                           \
            _exit(0);                                                                              \
        }                                                                                          \
        assert_int_equal(child_status(child), ABORTED_STATUS);                                     \
        assert_contains(captured_text, message);                                                   \
    } while (0)
