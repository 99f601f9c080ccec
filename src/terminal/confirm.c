#include "terminal/confirm.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

bool confirm(const char *format, ...)
{
    char line[16] = "";
    va_list args;
    fflush(stdout);
    va_start(args, format);
    vfprintf(stderr, format, args);
    va_end(args);
    fputs("? [y/N] ", stderr);
    if (!fgets(line, sizeof line, stdin)) fputc('\n', stderr);
    line[strcspn(line, "\r\n")] = '\0';
    return strcasecmp(line, "y") == 0 || strcasecmp(line, "yes") == 0;
}
