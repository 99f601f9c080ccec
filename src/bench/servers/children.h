/* Starts the programs of a temporary cluster, and turns termination signals into a request to stop them. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "bench/measure/flush_counter.h"

#include <signal.h>
#include <sys/types.h>

/* The number of SIGINT, SIGTERM and SIGHUP signals received. The first stops the run, and the second its cleanup. */
extern volatile sig_atomic_t bench_interrupts;
void bench_catch_interrupts(void);

/* Starts a program, which is looked up on PATH unless its name has a slash, with its output appended to `log`. The
 * program has its own process group, so that Ctrl-C does not reach it, and it is killed if this process dies.
 * Unless `counter` is NULL, it counts the flushes of the program and its descendants. */
int child_start(const char *program, const char *const *argv, const char *log,
                struct flush_counter *counter, pid_t *out, struct error *err);
/* Runs a program to its end. If it fails, the error ends with the last line of its output. */
int child_run(const char *program, const char *const *argv, const char *log,
              struct flush_counter *counter, struct error *err);
/* Runs the program argv[0] like child_run, and appends its output to `out`. */
MUST_CHECK int child_capture(const char *const *argv, struct buf *out, struct error *err);
/* Appends a clause with the last line of a program's output. */
void child_put_last_words(const char *log, struct buf *out);
/* Returns an error if the program has exited. It then kills the rest of its process group, and sets *pid to 0. */
int child_check(pid_t *pid, const char *name, const char *log, struct error *err);
/* Kills the program with its process group and waits for it, unless `pid` is 0. */
void child_kill(pid_t pid);
bool child_is_on_path(const char *program);
/* Appends the first line that the program prints for --version. */
void child_put_version(const char *program, struct buf *out);
