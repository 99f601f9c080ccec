#include "master/members/health.h"

#include "api/server/advice.h"
#include "base/mem.h"
#include "base/trace.h"
#include "proto/scalar/timefmt.h"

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
        trace_info("core", "resolved: %.*s", STR_ARGS(line));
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

/* --- Background work --- */

/* Bulk jobs have long limits, because they may wait for others that take minutes. */
static const struct {
    const char *name, *consequence, *suspect;
    uint64_t limit_s;
} works[HEALTH_WORK_COUNT] = {
    [HEALTH_WORK_SCRUB] = {.name = "the background check",
                           .consequence = "damage to its data would go unnoticed",
                           .suspect = "its disk",
                           .limit_s = 300},
    [HEALTH_WORK_DATA_SIZE] = {.name = "the measurement of its data",
                               .consequence = "its disk usage forecast is out of date",
                               .suspect = "its disk",
                               .limit_s = 300},
    [HEALTH_WORK_ERASURE] = {.name = "an erasure",
                             .consequence = "the values may still be in its files",
                             .suspect = "its disk",
                             .limit_s = 900},
    [HEALTH_WORK_RETENTION] = {.name = "the removal of old history",
                               .consequence = "its data may exceed --keep-past",
                               .suspect = "its disk",
                               .limit_s = 900},
    [HEALTH_WORK_LOG_COPY] = {.name = "the copy of the log",
                              .consequence = "the backups may lack the later changes",
                              .suspect = "the backup location",
                              .limit_s = 20},
    [HEALTH_WORK_REPAIR] = {.name = "a repair",
                            .consequence = "damage to its data stays as it is",
                            .suspect = "its disk or the backup location",
                            .limit_s = 900},
    [HEALTH_WORK_RESTART] = {.name = "the check of its small files",
                             .consequence = "it is unknown whether it could restart",
                             .suspect = "its disk",
                             .limit_s = 300},
};

void health_work_begin(struct health_problems *c, enum health_work which, uint64_t due_ms)
{
    if (c->work[which].is_pending) return;
    c->work[which].is_pending = true;
    c->work[which].due_ms = due_ms;
    c->work[which].due_s = 0;
}

void health_work_end(struct health_problems *c, enum health_work which)
{
    c->work[which].is_pending = false;
}

/* The text has a fixed time instead of an age, because every change of it is logged. */
void health_work_tick(struct health_problems *c, uint64_t now_ms, int64_t now_s)
{
    buf_auto struct buf lines = BUF_INIT;
    char since[TIME_TEXT];
    for (unsigned i = 0; i < HEALTH_WORK_COUNT; i++) {
        uint64_t due_ms = c->work[i].due_ms;
        if (!c->work[i].is_pending || now_ms < due_ms + works[i].limit_s * 1000) continue;
        if (!c->work[i].due_s) c->work[i].due_s = now_s - (int64_t)((now_ms - due_ms) / 1000);
        time_format_s(c->work[i].due_s, since);
        advice_put_problem(
            &lines, NULL,
            "%s has had no result since %s, so %s. Check whether %s hangs or is overloaded",
            works[i].name, since, works[i].consequence, works[i].suspect);
    }
    health_problem_set_lines(c, HEALTH_OVERDUE, HEALTH_NOTICE, buf_str(&lines));
}
