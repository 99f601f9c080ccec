/* The machine on which a fuzzer runs a whole server. It replaces functions of the C library and libuv, so that the
 * server's own code runs unchanged, but repeatably and without a network:
 *
 *   Time      The monotonic clock stands still until machine_wait moves it. The wall clock is the real one.
 *   Threads   A thread stops for good when it would run its event loop. The fuzzer's thread runs all loops in turn, and
 *             also the jobs for libuv's pool.
 *   Network   Each TCP port is a Unix socket of this process, whatever the host is, and no name resolves. So an address
 *             in an input leads nowhere else. */
#pragma once

#include "base/error.h"
#include "base/str.h"

#include <uv.h>

/* Prints the message, and aborts. */
[[noreturn]] void machine_fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* The error for calls that must succeed, such as `machine_must(call(&machine_error))`. */
extern struct error machine_error;
void machine_must(int rc);

/* Returns the path of a file in a temporary directory, which is removed at the exit. */
const char *machine_path(const char *name);
/* Writes such a file, and returns its path. */
const char *machine_file(const char *name, struct str content);

/* Returns a new event loop, which the machine runs. */
uv_loop_t *machine_new_loop(void);
/* Runs the event loops until none has anything left to do at the present time. */
void machine_settle(void);
/* Moves the clock ahead in one step, and settles. */
void machine_wait(unsigned ms);
/* Returns a nonblocking socket that is connected to the port. */
int machine_connect(unsigned port);
