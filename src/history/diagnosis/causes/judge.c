#include "history/diagnosis/causes/judge.h"

#include <stdlib.h>

#define X(name, ...) {__VA_ARGS__},
struct rule judge_rules[FACT_COUNT] = {FACTS(X)};
#undef X

int judge_points(fact_set facts)
{
    int points = 0;
    for (unsigned i = 0; i < FACT_COUNT; i++)
        if (facts >> i & 1) points += judge_rules[i].points;
    return points;
}

static bool may_accuse(fact_set facts)
{
    for (unsigned i = 0; i < FACT_COUNT; i++)
        if (facts >> i & 1 && !judge_rules[i].may_accuse) return false;
    return judge_points(facts) >= LIKELY_POINTS;
}

static int by_points(const void *left, const void *right)
{
    const struct candidate *a = left, *b = right;
    int order = judge_points(b->facts) - judge_points(a->facts);
    if (!order) order = (a->rank > b->rank) - (a->rank < b->rank);
    return order ? order : (a->sequence < b->sequence) - (a->sequence > b->sequence);
}

static bool act_together(const struct candidate *a, const struct candidate *b)
{
    enum { ONE_RUN_MS = 1000 };
    if (a->group && a->group == b->group) return true;
    return str_eq(a->author, b->author) &&
           (!a->is_shared || llabs(a->time_ms - b->time_ms) < ONE_RUN_MS);
}

size_t judge_candidates(struct candidate *all, size_t count, size_t *leading)
{
    size_t likely = 0;
    bool is_contested = false;
    *leading = 0;
    if (!count) return 0;
    qsort(all, count, sizeof *all, by_points);
    int best = judge_points(all->facts);
    for (const struct candidate *c = all; c < all + count; c++) {
        int points = judge_points(c->facts);
        bool is_close = points > best - MARGIN_POINTS;
        bool is_joint = points == best || (c->group && c->group == all->group);
        if (is_close && !act_together(all, c)) is_contested = true;
        if (is_close && points >= SUSPECT_POINTS) ++*leading;
        if (c == all + likely && is_joint && may_accuse(c->facts)) likely++;
    }
    if (is_contested) return 0;
    if (likely) *leading = 0;
    return likely;
}

void judge_put_evidence(fact_set facts, const char *why, struct buf *out)
{
    const char *support = NULL, *doubt = NULL;
    for (unsigned i = 0; i < FACT_COUNT; i++) {
        if (!(facts >> i & 1)) continue;
        const char *sentence = judge_rules[i].sentence;
        if (i >= FACT_NUMBER_POSSIBLE)
            doubt = sentence;
        else if (i > FACT_NUMBER_RELATED && !support)
            support = sentence;
        else if (i <= FACT_NUMBER_RELATED && !why)
            why = sentence;
    }
    if (why) buf_puts(out, why);
    /* A mention in a routine line is what remains if the errors do not point to the change. */
    if (facts & FACT_UNEXPLAINED && support == judge_rules[FACT_NUMBER_MENTIONED].sentence)
        support = NULL;
    if (support) buf_printf(out, ", and %s", support);
    if (doubt && !(facts & FACT_UNSETTLED)) buf_printf(out, ", but %s", doubt);
}
