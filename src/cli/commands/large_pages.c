#include "cli/commands/large_pages.h"

#include "base/mem.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

void large_pages_use(int argc, char **argv)
{
    static const char variable[] = "GLIBC_TUNABLES", name[] = "glibc.malloc.hugetlb";
    const char *others = getenv(variable);
    if (others && strstr(others, name)) return;
    mem_auto char *all = mem_printf("%s%s%s=1", others ? others : "", others ? ":" : "", name);
    setenv(variable, all, 1);
    /* If this fails, the process continues with normal pages. */
    program_start_again(argc, argv);
}

void program_start_again(int argc, char **argv)
{
    mem_auto char **again = mem_zalloc((size_t)(argc + 2) * sizeof *again);
    again[0] = program_invocation_name;
    memcpy(again + 1, argv, (size_t)argc * sizeof *argv);
    execv("/proc/self/exe", again);
}
