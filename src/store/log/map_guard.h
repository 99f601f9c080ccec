/* Turns a fault while LMDB reads its memory map into an error.
 *
 * The pages of a file are checked before it is mapped, but a disk can damage them at any later time. LMDB trusts its
 * pages, so it may then read outside of the file (SIGSEGV, SIGBUS) or fail an assertion. A sector that cannot be read
 * raises SIGBUS too. None of this may end a master, whose other data is still good.
 *
 * A guarded function is left by longjmp. So it may only read through LMDB and compute: it must not write through LMDB,
 * hold a lock, or own memory that its caller cannot free. Any thread. */
#ifndef LOGSHIP_STORE_LOG_MAP_GUARD_H
#define LOGSHIP_STORE_LOG_MAP_GUARD_H

#include <lmdb.h>
#include <stdbool.h>

/* Call this for each environment before it is read. It also installs the process's signal handlers. Faults outside of a
 * guarded function still reach the handlers that were installed before. */
void map_guard_attach(MDB_env *env);

/* Calls `read` and stores its result in *out. Returns false if it was interrupted by a fault. */
bool map_guard_run(int (*read)(void *arg), void *arg, int *out);

#endif
