#include "actors/system/gate_status.h"

#include "base/mem.h"

const char *gate_status_keep(struct gate_status *s, struct str text)
{
    if (!text.n) return "";
    mem_grow(s->texts, s->text_count, s->text_cap, 8);
    return s->texts[s->text_count++] = mem_strndup(text.p, text.n);
}

void gate_status_free(struct gate_status *s)
{
    for (size_t i = 0; i < s->text_count; i++) mem_free(s->texts[i]);
    mem_free(s->texts);
    s->texts = NULL;
    s->text_count = s->text_cap = 0;
}
