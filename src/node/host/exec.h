/* Runs a program, such as runc or ctr, and waits for it to exit. The call blocks, so it must not be made on a loop
 * thread after startup. A program that exceeds its time limit is killed. The program inherits only the three standard
 * descriptors. */
#pragma once

#include "base/buf.h"
#include "base/error.h"

struct exec_options {
    /* A NULL-terminated array of "NAME=value" variables to add to the inherited environment, or NULL. */
    const char *const *env;
    const char *input; /* The data for the program's stdin, or NULL. */
    size_t input_len;
    unsigned timeout_ms; /* The time limit, or 0 for 60 seconds. */
    /* A descriptor that kills the program and its whole process group when it becomes readable, or 0 for none. */
    int cancel;
    struct buf *errors; /* Receives the program's stderr, up to about 4 MiB. It may be NULL. */
    /* The run fails with E_TOOBIG if stdout is larger than this. With 0, stdout is cut off after about 4 MiB. */
    size_t out_max;
    /* These give the program the stdin or stderr of this process, so that it can talk to the user. With a shared
     * stderr, errors quote none of its output. */
    bool shares_stdin, shares_stderr;
};
/* Runs the program and appends its stdout to `out`. `out` and `options` may be NULL. Returns 0 if the exit code is 0,
 * E_TIMEOUT if the time limit passed, and E_GONE if the run was canceled. Any other failure is E_IO, and the error text
 * ends with the tail of the program's stderr, or of its stdout if stderr is empty. */
int exec_run(const char *const *argv, const struct exec_options *options, struct buf *out,
             struct error *err);
/* Returns the path of an installed program, or NULL. The caller frees the result with mem_free. The system directories
 * are searched too, because PATH may lack them. A name that contains a slash is treated as a path. */
char *exec_find(const char *name);
#define EXEC(...) ((const char *const[]){__VA_ARGS__, NULL})
