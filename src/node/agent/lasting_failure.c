#include "node/agent/lasting_failure.h"

#include "base/mem.h"

/* This is less than a minute, so that the retry after a minute counts even if its timer is early. */
enum { LASTING_MS = 50 * 1000 };

void lasting_failure_note(struct lasting_failure *f, const char *error, uint64_t now_ms)
{
    uint64_t since_ms = f->since_ms ? f->since_ms : now_ms;
    lasting_failure_free(f);
    if (!*error) return;
    f->since_ms = since_ms;
    if (now_ms - since_ms >= LASTING_MS) f->text = mem_strdup(error);
}

void lasting_failure_free(struct lasting_failure *f)
{
    mem_free(f->text);
    *f = (struct lasting_failure){0};
}
