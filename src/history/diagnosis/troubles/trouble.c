#include "history/diagnosis/troubles/trouble.h"

#include "base/mem.h"

#include <stdlib.h>

/* Symptoms with no longer pauses between them are one trouble. */
enum { MOMENT_MS = 2 * SECOND_MS, RECURS_MS = 5 * MINUTE_MS };

static const struct {
    const char *word;
    int gravity;
    const char *of_pods;
} reasons[] = {
#define X(name, word, gravity, pods) {word, gravity, pods},
    TROUBLE_REASONS(X)
#undef X
};

const char *trouble_word(enum trouble_reason reason)
{
    return reasons[reason].word;
}

int trouble_gravity(const struct trouble *t)
{
    return t->doubtful || t->minor ? 1 : reasons[t->reason].gravity;
}

struct trouble *troubles_add(struct troubles *all, const struct trouble *symptom)
{
    struct trouble *t = arena_new_of(all->scene->arena, struct trouble);
    *t = *symptom;
    t->times = t->times ? t->times : 1;
    if (!t->onset.revision) t->onset = t->from;
    if (!t->source) t->source = t->subject;
    if (all->count == all->cap) {
        all->cap = all->cap ? 2 * all->cap : 16;
        all->items = mem_resize(all->items, all->cap * sizeof(struct trouble *));
    }
    return all->items[all->count++] = t;
}

bool trouble_affects(const struct trouble *t, const struct history *workload)
{
    for (unsigned i = 0; i < t->affected_count; i++)
        if (t->affected[i] == workload) return true;
    return false;
}

void trouble_add_affected(struct trouble *t, struct history *workload)
{
    if (t->affected_count < AFFECTED_MAX && !trouble_affects(t, workload))
        t->affected[t->affected_count++] = workload;
}

bool trouble_overlaps(const struct trouble *t, struct instant from, struct instant to)
{
    return (!t->to.revision || t->to.ms + MOMENT_MS >= from.ms) &&
           (!to.revision || t->from.ms - MOMENT_MS <= to.ms);
}

bool trouble_may_follow(const struct trouble *t, const struct trouble *other)
{
    struct instant latest = t->from;
    if (t->is_planned) latest.ms += MINUTE_MS;
    if (t->is_planned && t->to.revision && t->to.ms < latest.ms) latest = t->to;
    return trouble_overlaps(other, t->onset, latest);
}

int64_t trouble_ms(const struct scene *s, const struct trouble *t)
{
    int64_t ms = (t->to.revision ? t->to.ms : s->end.ms) - t->from.ms;
    return ms > 0 ? ms : 0;
}

size_t trouble_pods(const struct trouble *t, const struct object **out, size_t max)
{
    struct map seen = {0};
    for (; t; t = t->others) {
        if (!t->pod || map_put(&seen, t->pod->id->name, t->pod->id->name_len, &seen)) continue;
        if (out && seen.count <= max) out[seen.count - 1] = t->pod;
    }
    size_t count = seen.count;
    map_free(&seen);
    return count;
}

static void put_name(const struct history *h, struct buf *out)
{
    buf_printf(out, "%s %.*s", h->kind->custom ? h->kind->key : h->kind->kind, STR_ARGS(h->name));
}

void trouble_put_text(const struct trouble *t, bool may_see_named, struct buf *out)
{
    size_t pods = trouble_pods(t, NULL, 0);
    put_name(t->subject, out);
    if (t->text)
        buf_printf(out, " %s", t->text);
    else if (t->subject->kind == kind_pod)
        buf_printf(out, ": %s", reasons[t->reason].of_pods);
    else
        buf_printf(out, ": %zu pod%s %s", pods, pods == 1 ? "" : "s", reasons[t->reason].of_pods);
    if (!t->text && t->doubtful) buf_puts(out, " yet");
    if (t->named) buf_putc(out, ' ');
    if (t->named && may_see_named) put_name(t->named, out);
    if (t->named && !may_see_named) buf_puts(out, "an object that you may not see");
    if (t->times > 1) buf_printf(out, " (%u times)", t->times);
}

/* --- from symptoms to troubles --- */

static struct str node_of(const struct trouble *t)
{
    return istr_str(t->reason == TROUBLE_NODE && t->pod ? t->pod->node : NULL);
}

/* 0: they may be one trouble. */
static int compare_matters(const struct trouble *a, const struct trouble *b)
{
    int order = str_cmp(a->subject->ns, b->subject->ns);
    if (!order) order = str_cmp(a->subject->name, b->subject->name);
    if (!order) order = strcmp(a->subject->kind->key, b->subject->kind->key);
    if (!order) order = (int)a->reason - (int)b->reason;
    return order ? order : str_cmp(node_of(a), node_of(b));
}

static int by_matter_and_time(const void *left, const void *right)
{
    const struct trouble *a = *(struct trouble *const *)left, *b = *(struct trouble *const *)right;
    int order = compare_matters(a, b);
    return order ? order
                 : (a->from.revision > b->from.revision) - (a->from.revision < b->from.revision);
}

static bool continues(const struct trouble *t, const struct trouble *last,
                      const struct trouble *next)
{
    if (compare_matters(t, next) || next->reason == TROUBLE_ENDPOINTS) return false;
    if (next->made_by && next->reason != TROUBLE_NODE) return false;
    bool crashes = t->reason == TROUBLE_CRASH || t->reason == TROUBLE_MEMORY;
    bool recurs = t->reason == TROUBLE_NODE || t->reason == TROUBLE_RIGHTS ||
                  (crashes && last->source == next->source);
    return !t->to.revision || next->from.ms - t->to.ms <= (recurs ? RECURS_MS : MOMENT_MS);
}

static void absorb(struct trouble *t, const struct trouble *next)
{
    t->times += t->to.revision && next->from.revision > t->to.revision &&
                next->from.ms > t->to.ms && t->to.ms > t->from.ms;
    if (t->to.revision && (!next->to.revision || next->to.revision > t->to.revision))
        t->to = next->to;
    t->doubtful &= next->doubtful;
    t->minor &= next->minor;
    if (t->message.n) return;
    t->message = next->message;
    t->source = next->source;
    t->told_by_event = next->told_by_event;
}

static void join_symptoms(struct troubles *all)
{
    size_t kept = 0;
    struct trouble *last = NULL;
    if (all->count) qsort(all->items, all->count, sizeof(struct trouble *), by_matter_and_time);
    for (size_t i = 0; i < all->count; i++) {
        struct trouble *next = all->items[i];
        if (last && continues(all->items[kept - 1], last, next)) {
            absorb(all->items[kept - 1], next);
            last->others = next;
        } else {
            all->items[kept++] = next;
        }
        last = next;
    }
    all->count = kept;
}

static bool is_remedy(const struct troubles *all, const struct trouble *t)
{
    if (!t->made_by || reasons[t->reason].gravity > 1) return false;
    for (size_t i = 0; i < all->count; i++) {
        const struct trouble *ill = all->items[i];
        if (ill->subject == t->subject && reasons[ill->reason].gravity > 1 &&
            ill->from.revision < t->from.revision &&
            (!ill->to.revision || ill->to.revision >= t->from.revision ||
             (ill->reason <= TROUBLE_PROBE && ill->times > 1 &&
              t->from.ms - ill->to.ms < MINUTE_MS)))
            return true;
    }
    return false;
}

/* Who undoes a bad rollout, or stops what fails, makes no trouble. */
static void drop_remedies(struct troubles *all)
{
    size_t kept = 0;
    for (size_t i = 0; i < all->count; i++)
        if (is_remedy(all, all->items[i])) all->items[i]->times = 0;
    for (size_t i = 0; i < all->count; i++)
        if (all->items[i]->times) all->items[kept++] = all->items[i];
    all->count = kept;
}

/* No finder may use up the lookups: a thousand lost nodes must not hide a Service. */
static void find_with_half(struct troubles *all, void (*find)(struct troubles *all))
{
    unsigned kept = all->scene->lookups / 2;
    all->scene->lookups -= kept;
    find(all);
    all->scene->lookups += kept;
}

struct troubles troubles_find(struct scene *s)
{
    static void (*const finders[])(struct troubles *) = {
        find_workload_troubles, find_fights,           find_cut_connections,
        find_lost_rights,       find_bad_certificates, find_warned_troubles,
        find_piles_of_jobs,     find_pod_troubles,     find_lost_nodes};
    struct troubles all = {.scene = s};
    for (size_t i = 0; i < COUNT_OF(finders); i++) find_with_half(&all, finders[i]);
    join_symptoms(&all);
    drop_remedies(&all);
    find_with_half(&all, find_service_troubles);
    return all;
}
