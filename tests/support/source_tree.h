/* Where this checkout is, for tests that use its files. */
#pragma once

#include "base/mem.h"

#include <limits.h>
#include <string.h>
#include <unistd.h>

/* The caller frees the result. __FILE__ is relative to the build folder, in which test programs lie one
 * level down. */
static inline char *source_tree(void)
{
    static const char own[] = "/tests/support/source_tree.h";
    char build[PATH_MAX] = "";
    ssize_t n = readlink("/proc/self/exe", build, sizeof build - 1);
    for (int levels = 2; levels && n > 0; levels--)
        while (n > 0 && build[--n] != '/') build[n] = '\0';
    build[n > 0 ? n : 0] = '\0';
    char *path = __FILE__[0] == '/' ? mem_strdup(__FILE__) : mem_printf("%s/%s", build, __FILE__);
    path[strlen(path) - strlen(own)] = '\0';
    return path;
}
