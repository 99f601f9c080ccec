/* Enables huge pages (2 MiB) for a process that uses a lot of memory. With them, a master needs about 10% less CPU time
 * per pod. */
#pragma once

/* Re-executes the program once, with the same arguments and with huge pages enabled, and does not return in that case.
 * This is necessary because the allocator reads the setting only from the environment at startup. Call it before
 * anything else. `argv` starts with the subcommand.
 *
 * An administrator's own setting takes precedence: with glibc.malloc.hugetlb=0 in GLIBC_TUNABLES, normal pages are
 * used. */
void large_pages_use(int argc, char **argv);
/* Replaces the process by the same program with the arguments of a subcommand. It returns only if that fails. */
void program_start_again(int argc, char **argv);
