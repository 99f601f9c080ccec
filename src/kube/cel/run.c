#include "kube/cel/run.h"

#include <stdio.h>

void *cel_alloc(struct cel_run *run, size_t count, size_t size)
{
    if (run->stopped) return NULL;
    if (size && count > (CEL_MEMORY_MAX - run->memory_used) / size) {
        cel_stop(run, "operation cancelled: evaluation takes too much memory");
        return NULL;
    }
    run->memory_used += count * size;
    return arena_alloc(run->memory, count * size);
}

struct cel_value cel_fail(struct cel_run *run, const char *format, ...)
{
    char text[256];
    va_list args;
    va_start(args, format);
    int n = vsnprintf(text, sizeof text, format, args);
    va_end(args);
    struct cel_value v = cel_copy_text(run, (struct str){text, strnlen(text, sizeof text)});
    (void)n;
    v.kind = CEL_ERROR;
    return v;
}

struct cel_value cel_copy_text(struct cel_run *run, struct str text)
{
    char *copy = cel_alloc(run, text.n + 1, 1);
    if (!copy) return cel_string((struct str){0});
    if (text.n) memcpy(copy, text.p, text.n);
    return cel_string((struct str){copy, text.n});
}

struct cel_value cel_some(struct cel_run *run, struct cel_value v)
{
    struct cel_value *copy = cel_new(run, struct cel_value, 1), some = cel_none();
    if (copy) *copy = v;
    some.items = copy;
    return some;
}
