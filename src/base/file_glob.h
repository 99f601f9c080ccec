/* Finds files by a pattern below a directory whose own name is never taken as a pattern. */
#pragma once

#include <glob.h>

/* Returns whether any path below `dir` matches. If so, the caller frees *out with globfree. */
bool file_glob_find(const char *dir, const char *pattern, glob_t *out);
