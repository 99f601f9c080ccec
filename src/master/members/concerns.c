#include "master/members/concerns.h"

#include "api/server/advice.h"
#include "base/mem.h"
#include "base/trace.h"

static bool has_line(const char *text, struct str wanted)
{
    for (struct str rest = str_of(text ? text : ""), line; str_split(&rest, '\n', &line);)
        if (str_eq(line, wanted)) return true;
    return false;
}

static void concern_log(unsigned effects, struct str line)
{
    const char *effect = effects & CONCERN_SERVES_NOT ? "does not serve clients: " : "";
    if (effects & CONCERN_PASSES)
        trace_info("core", "%s%.*s", effect, STR_ARGS(line));
    else
        trace_warn("core", "%s%.*s", effect, STR_ARGS(line));
}

void concern_set_lines(struct concerns *c, enum concern which, unsigned effects, struct str lines)
{
    if (lines.n && lines.p[lines.n - 1] == '\n') lines.n--;
    if (!lines.n) {
        concern_clear(c, which);
        return;
    }
    const char *known = c->of[which].effects == effects ? c->of[which].text : NULL;
    if (known && str_is(lines, known)) return;
    for (struct str rest = lines, line; str_split(&rest, '\n', &line);)
        if (!has_line(known, line)) concern_log(effects, line);
    mem_free(c->of[which].text);
    c->of[which].text = mem_strndup(lines.p, lines.n);
    c->of[which].effects = effects;
}

void concern_raise(struct concerns *c, enum concern which, unsigned effects,
                   const struct advice *advice, const char *format, ...)
{
    buf_auto struct buf line = BUF_INIT;
    va_list args;
    va_start(args, format);
    advice_vput_problem(&line, advice, format, args);
    va_end(args);
    concern_set_lines(c, which, effects, buf_str(&line));
}

void concern_clear(struct concerns *c, enum concern which)
{
    if (!c->of[which].effects) return;
    for (struct str rest = str_of(c->of[which].text), line; str_split(&rest, '\n', &line);)
        trace_info("core", "no longer so: %.*s", STR_ARGS(line));
    c->of[which].effects = 0;
    mem_free(c->of[which].text);
    c->of[which].text = NULL;
}

unsigned concerns_effects(const struct concerns *c)
{
    unsigned effects = 0;
    for (unsigned i = 0; i < CONCERN_COUNT; i++) effects |= c->of[i].effects;
    return effects;
}

const char *concerns_not_serving_reason(const struct concerns *c)
{
    for (unsigned i = 0; i < CONCERN_COUNT; i++)
        if (c->of[i].effects & CONCERN_SERVES_NOT) return c->of[i].text;
    return NULL;
}

void concerns_put(const struct concerns *c, struct buf *out)
{
    size_t start = out->len;
    for (unsigned i = 0; i < 2 * CONCERN_COUNT; i++) {
        unsigned effects = c->of[i % CONCERN_COUNT].effects;
        bool serves_not = effects & CONCERN_SERVES_NOT;
        if (!effects || serves_not != (i < CONCERN_COUNT)) continue;
        if (out->len > start) buf_putc(out, '\n');
        buf_puts(out, c->of[i % CONCERN_COUNT].text);
    }
}
