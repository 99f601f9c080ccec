#include "master/members/health.h"

#include "api/server/advice.h"
#include "base/mem.h"
#include "base/trace.h"

static bool has_line(const char *text, struct str wanted)
{
    for (struct str rest = str_of(text ? text : ""), line; str_split(&rest, '\n', &line);)
        if (str_eq(line, wanted)) return true;
    return false;
}

static void health_problem_log(unsigned effects, struct str line)
{
    const char *effect = effects & HEALTH_NOT_SERVING ? "does not serve clients: " : "";
    if (effects & HEALTH_TRANSIENT)
        trace_info("core", "%s%.*s", effect, STR_ARGS(line));
    else
        trace_warn("core", "%s%.*s", effect, STR_ARGS(line));
}

void health_problem_set_lines(struct health_problems *c, enum health_problem which,
                              unsigned effects, struct str lines)
{
    if (lines.n && lines.p[lines.n - 1] == '\n') lines.n--;
    if (!lines.n) {
        health_problem_clear(c, which);
        return;
    }
    const char *known = c->of[which].effects == effects ? c->of[which].text : NULL;
    if (known && str_is(lines, known)) return;
    for (struct str rest = lines, line; str_split(&rest, '\n', &line);)
        if (!has_line(known, line)) health_problem_log(effects, line);
    mem_free(c->of[which].text);
    c->of[which].text = mem_strndup(lines.p, lines.n);
    c->of[which].effects = effects;
}

void health_problem_set(struct health_problems *c, enum health_problem which, unsigned effects,
                        const struct advice *advice, const char *format, ...)
{
    buf_auto struct buf line = BUF_INIT;
    va_list args;
    va_start(args, format);
    advice_vput_problem(&line, advice, format, args);
    va_end(args);
    health_problem_set_lines(c, which, effects, buf_str(&line));
}

void health_problem_clear(struct health_problems *c, enum health_problem which)
{
    if (!c->of[which].effects) return;
    for (struct str rest = str_of(c->of[which].text), line; str_split(&rest, '\n', &line);)
        trace_info("core", "no longer so: %.*s", STR_ARGS(line));
    c->of[which].effects = 0;
    mem_free(c->of[which].text);
    c->of[which].text = NULL;
}

unsigned health_effects(const struct health_problems *c)
{
    unsigned effects = 0;
    for (unsigned i = 0; i < HEALTH_COUNT; i++) effects |= c->of[i].effects;
    return effects;
}

const char *health_not_serving_reason(const struct health_problems *c)
{
    for (unsigned i = 0; i < HEALTH_COUNT; i++)
        if (c->of[i].effects & HEALTH_NOT_SERVING) return c->of[i].text;
    return NULL;
}

void health_problems_put(const struct health_problems *c, struct buf *out)
{
    size_t start = out->len;
    for (unsigned i = 0; i < 2 * HEALTH_COUNT; i++) {
        unsigned effects = c->of[i % HEALTH_COUNT].effects;
        bool serves_not = effects & HEALTH_NOT_SERVING;
        if (!effects || serves_not != (i < HEALTH_COUNT)) continue;
        if (out->len > start) buf_putc(out, '\n');
        buf_puts(out, c->of[i % HEALTH_COUNT].text);
    }
}
