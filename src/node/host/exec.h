/* Runs a program (runc, umoci, ctr) and waits for its end. Blocking: do not call it on a loop thread
 * after the start. A program that exceeds its time limit is killed. It inherits only the three
 * standard descriptors. */
#ifndef LOGSHIP_NODE_EXEC_H
#define LOGSHIP_NODE_EXEC_H

#include "base/buf.h"
#include "base/error.h"

#include <stdbool.h>

struct exec_options {
    const char *const *env; /* variables "A=b" beside the inherited ones, or NULL */
    const char *input;      /* for stdin, or NULL */
    size_t input_len;
    unsigned timeout_ms; /* 0: 60 s */
    /* A descriptor that becomes readable when the program is to end early, with all that it has started; 0:
     * none. */
    int cancel;
    struct buf *errors; /* gets all of the program's stderr, or NULL */
};
/* Returns 0 if the exit code is 0. E_TIMEOUT; E_GONE: cancelled; E_IO with the end of the program's stderr in the
 * text, or of its stdout if stderr is empty. out gets the program's stdout. out and options may be
 * NULL. */
int exec_run(const char *const *argv, const struct exec_options *options, struct buf *out,
             struct error *err);
/* The path of an installed program, or NULL; mem_free. Looks also where system programs are, since
 * PATH may lack that. A name with a slash is a path already. */
char *exec_find(const char *name);
#define EXEC(...) ((const char *const[]){__VA_ARGS__, NULL})

#endif
