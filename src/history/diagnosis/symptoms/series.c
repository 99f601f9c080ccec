/* Finds the problems that come and go, such as a replica that is briefly unready or a CronJob that sometimes fails. */
#include "history/diagnosis/symptoms/finders.h"

#include <stdlib.h>

struct episode {
    struct symptom *symptom;
    int64_t ms;
};

/* Returns 0 for two episodes of the same problem. */
static int compare_problems(const struct symptom *a, const struct symptom *b)
{
    if (a->subject != b->subject) return (uintptr_t)a->subject < (uintptr_t)b->subject ? -1 : 1;
    if (a->reason != b->reason) return reason_compare(a->reason, b->reason);
    if (!a->ready != !b->ready) return a->ready ? 1 : -1;
    if (a->planned != b->planned) return a->planned - b->planned;
    int order = str_cmp(a->type, b->type);
    if (order || a->reason != SYMPTOM_CRASH) return order;
    /* The part before the colon has the container and its exit code. */
    struct str rest[] = {a->message, b->message}, start[2] = {0};
    for (int i = 0; i < 2; i++) str_split(&rest[i], ':', &start[i]);
    return str_cmp(start[0], start[1]);
}

/* The episodes of a problem that have ended come first, from the shortest to the longest. */
static int by_problem_and_length(const void *left, const void *right)
{
    const struct episode *a = left, *b = right;
    int order = compare_problems(a->symptom, b->symptom);
    if (!order) order = !a->symptom->to.revision - !b->symptom->to.revision;
    return order ? order : (a->ms > b->ms) - (a->ms < b->ms);
}

/* The yardstick is the upper quartile, so that one long outage does not make the next one look normal. */
static void link_episodes(struct window *w, const struct episode *episodes, size_t count)
{
    size_t ended = 0;
    while (ended < count && episodes[ended].symptom->to.revision) ended++;
    if (!ended || count < 2) return;
    const struct episode *usual = &episodes[(ended - 1) * 3 / 4];
    struct series *series = arena_new_of(w->arena, struct series);
    for (const struct episode *e = episodes; e < episodes + count; e++) {
        struct symptom *s = e->symptom;
        if (e->ms > 2 * usual->ms + PROMPT_MS) continue;
        if (!series->first || s->from.revision < series->first->from.revision) series->first = s;
        if (!series->last || s->from.revision > series->last->from.revision) series->last = s;
        series->count++;
        s->series = series;
    }
    if (series->count == 1) usual->symptom->series = NULL;
}

void find_series(struct symptoms *all, size_t first)
{
    mem_auto struct episode *episodes = mem_alloc((all->count - first + 1) * sizeof *episodes);
    size_t count = 0;
    for (size_t i = first; i < all->count; i++)
        if (!all->items[i]->doubtful)
            episodes[count++] =
                (struct episode){all->items[i], symptom_ms(all->window, all->items[i])};
    qsort(episodes, count, sizeof *episodes, by_problem_and_length);
    for (size_t start = 0, end = 0; start < count; start = end) {
        while (end < count && !compare_problems(episodes[start].symptom, episodes[end].symptom))
            end++;
        link_episodes(all->window, episodes + start, end - start);
    }
}
