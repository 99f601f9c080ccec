/* Finds out whether a master or node agent could listen at an address, and whether the one that uses a directory
 * listens already. Each of them keeps a lock file in its directory open, which holds its PID. The functions block. */
#pragma once

#include "base/error.h"

/* Returns false if no process on this machine holds this lock file and listens on a TCP port. The copy of a lock file
 * has no holder, although it names a process. A process that cannot be examined counts as the holder. */
bool listeners_holder_may_serve(const char *lock_file);
/* Listens at host:port as a server does, and stops again. A port that the holder of the lock file uses counts as free,
 * because a restart releases it. */
MUST_CHECK int listeners_try(const char *address, const char *lock_file, struct error *err);
