#include "master/members/concerns.h"

#include "base/trace.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

void concern_raise(struct concerns *c, enum concern which, unsigned effects, const char *format,
                   ...)
{
    char text[CONCERN_TEXT];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    bool known = c->of[which].effects == effects && strcmp(c->of[which].text, text) == 0;
    if (known) return;
    c->of[which].effects = effects;
    memcpy(c->of[which].text, text, sizeof text);
    const char *effect = effects & CONCERN_SERVES_NOT ? "does not serve clients: " : "";
    if (effects & CONCERN_PASSES)
        trace_info("core", "%s%s", effect, text);
    else
        trace_warn("core", "%s%s", effect, text);
}

void concern_clear(struct concerns *c, enum concern which)
{
    if (!c->of[which].effects) return;
    trace_info("core", "no longer so: %s", c->of[which].text);
    c->of[which].effects = 0;
    c->of[which].text[0] = '\0';
}

unsigned concerns_effects(const struct concerns *c)
{
    unsigned effects = 0;
    for (unsigned i = 0; i < CONCERN_COUNT; i++) effects |= c->of[i].effects;
    return effects;
}

const char *concerns_at(const struct concerns *c, unsigned k)
{
    for (unsigned i = 0; i < 2 * CONCERN_COUNT; i++) {
        unsigned effects = c->of[i % CONCERN_COUNT].effects;
        bool serves_not = effects & CONCERN_SERVES_NOT;
        if (effects && serves_not == (i < CONCERN_COUNT) && k-- == 0)
            return c->of[i % CONCERN_COUNT].text;
    }
    return NULL;
}

void concerns_put(const struct concerns *c, char *out, size_t size)
{
    const char *text;
    size_t at = 0;
    out[0] = '\0';
    for (unsigned k = 0; (text = concerns_at(c, k)); k++) {
        size_t n = strlen(text) + (at > 0);
        if (at + n >= size) continue;
        snprintf(out + at, size - at, "%s%s", at ? "\n" : "", text);
        at += n;
    }
}
