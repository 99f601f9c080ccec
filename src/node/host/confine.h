/* Confines a process that only serves sockets, so that a memory error in it does not give away the machine. */
#pragma once

#include "base/error.h"

/* The user and group ID of a confined process. It needs no entry in /etc/passwd. It is not that of `nobody`, which
 * HAProxy and many pods use, because processes of one user can signal each other. Debian reserves this range, systemd
 * allocates nothing from it, and it exists on a machine that is itself a container with 65,536 IDs. */
enum { CONFINED_ID = 65529 };

/* The defenses that some machines lack. An emulator, for example, has no seccomp. */
struct confinement {
    bool hides_files, filters_calls;
};

/* Confines the calling process for good. It must be root, and have one thread and no event loop yet, because newer
 * versions of libuv open an io_uring, whose operations no filter sees.
 *
 * Afterwards the process has CONFINED_ID and no capabilities, cannot gain privileges, cannot be traced, and is killed
 * when the thread that started it ends. It can allocate memory, run an event loop, and use its descriptors and new TCP
 * and UDP sockets. Every other system call fails with ENOSYS. After an error, the process must exit. */
int confine_process(struct confinement *out, struct error *err);
