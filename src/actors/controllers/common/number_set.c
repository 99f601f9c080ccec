#include "actors/controllers/common/number_set.h"

#include "base/hash.h"
#include "base/mem.h"
#include "base/work.h"

/* The runs of a set neither overlap nor touch. */
struct number_run {
    struct tree_node node;
    int64_t first, last;
};

static struct number_run *run_of(const struct tree_node *node)
{
    return node ? container_of(node, struct number_run, node) : NULL;
}

static int run_compare(const void *key, const struct tree_node *node)
{
    const struct number_run *run = container_of(node, struct number_run, node);
    int64_t number = *(const int64_t *)key;
    work_add(WORK_STEP);
    return number < run->first ? -1 : number > run->last;
}

static struct number_run *run_find(const struct number_set *s, int64_t number)
{
    return run_of(tree_find(&s->runs, &number));
}

static void run_insert(struct number_set *s, int64_t first, int64_t last)
{
    struct number_run *run = mem_alloc(sizeof *run);
    *run = (struct number_run){.first = first, .last = last};
    s->runs.compare = run_compare;
    tree_insert(&s->runs, &first, &run->node, (uint32_t)hash_bytes(&first, sizeof first));
}

static void run_remove(struct number_set *s, struct number_run *run)
{
    tree_remove(&s->runs, &run->node);
    mem_free(run);
}

static void number_add(struct number_set *s, int64_t number)
{
    struct number_run *below = run_find(s, number - 1), *above = run_find(s, number + 1);
    s->count++;
    if (below) {
        below->last = above ? above->last : number;
        if (above) run_remove(s, above);
    } else if (above) {
        above->first = number;
    } else {
        run_insert(s, number, number);
    }
}

static void number_remove(struct number_set *s, struct number_run *run, int64_t number)
{
    int64_t last = run->last;
    s->count--;
    if (run->first == last) {
        run_remove(s, run);
    } else if (run->first == number) {
        run->first++;
    } else {
        run->last = number - 1;
        if (number < last) run_insert(s, number + 1, last);
    }
}

void number_set_put(struct number_set *s, int64_t number, bool is_member)
{
    struct number_run *run = run_find(s, number);
    if (is_member && !run) number_add(s, number);
    if (!is_member && run) number_remove(s, run, number);
}

static void runs_free(struct tree_node *node)
{
    if (!node) return;
    work_add(WORK_STEP);
    runs_free(node->left);
    runs_free(node->right);
    mem_free(run_of(node));
}

void number_set_clear(struct number_set *s)
{
    runs_free(s->runs.root);
    *s = (struct number_set){0};
}

bool number_set_has(const struct number_set *s, int64_t number)
{
    return run_find(s, number) != NULL;
}

int64_t number_set_ceiling(const struct number_set *s, int64_t from)
{
    const struct number_run *run = run_of(tree_ceiling(&s->runs, &from));
    return !run ? -1 : run->first > from ? run->first : from;
}

int64_t number_set_floor(const struct number_set *s, int64_t from)
{
    int64_t best = -1;
    for (const struct tree_node *node = s->runs.root; node;) {
        int order = run_compare(&from, node);
        if (!order) return from;
        if (order > 0) best = run_of(node)->last;
        node = order < 0 ? node->left : node->right;
    }
    return best;
}

int64_t number_set_gap(const struct number_set *s, int64_t from)
{
    const struct number_run *run = run_find(s, from);
    return run ? run->last + 1 : from;
}
