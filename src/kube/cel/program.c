/* Compiles CEL programs and runs evaluations of them. */
#include "base/mem.h"
#include "kube/cel/cel.h"
#include "kube/cel/check.h"
#include "kube/cel/estimate.h"
#include "kube/cel/eval.h"
#include "kube/cel/fold.h"
#include "kube/cel/parser.h"
#include "kube/cel/regex.h"

/* The work steps charged for compiling a regular expression at run time. */
enum { PATTERN_WORK = 20000 };

struct cel_program {
    /* The arena that owns the program and everything that it points to. */
    struct arena *memory;
    struct cel_node *root;
    struct map patterns; /* The compiled constant regular expressions, keyed by their text. */
    unsigned locals;
    uint64_t estimate;
};

static void free_patterns(void *map)
{
    map_free(map);
}

static int compile(struct cel_program *p, const struct cel_environment *env, struct str text,
                   struct error *err)
{
    int rc = cel_parse(p->memory, text, env->version, &p->root, err);
    if (!rc) rc = cel_check(p->memory, env, text, p->root, &p->locals, err);
    if (rc) return rc;
    p->estimate = cel_estimate(env, p->root, p->locals);
    return cel_fold(p->memory, text, env->strict, p->root, &p->patterns, err);
}

int cel_compile(const struct cel_environment *env, struct str text, struct cel_program **out,
                struct error *err)
{
    struct arena *memory = arena_new();
    struct cel_program *p = arena_new_of(memory, struct cel_program);
    struct str copy = {arena_text(memory, text), text.n};
    p->memory = memory;
    arena_on_free(memory, &p->patterns, free_patterns);
    int rc = compile(p, env, copy, err);
    if (rc) {
        arena_free(memory);
        return rc;
    }
    *out = p;
    return 0;
}

void cel_program_free(void *program)
{
    if (program) arena_free(((struct cel_program *)program)->memory);
}

const struct cel_type *cel_program_type(const struct cel_program *p)
{
    return p->root->type;
}

uint64_t cel_program_estimate(const struct cel_program *p)
{
    return p->estimate;
}

static bool uses(const struct cel_node *n, uint32_t variable)
{
    if (n->op == CEL_OP_VARIABLE) return n->slot == variable;
    for (uint32_t i = 0; i < n->count; i++)
        if (uses(n->args[i], variable)) return true;
    return false;
}

bool cel_program_uses(const struct cel_program *p, uint32_t variable)
{
    return uses(p->root, variable);
}

struct cel_run *cel_run_new(uint64_t cost_max)
{
    struct cel_run *run = mem_new(struct cel_run);
    run->memory = arena_new();
    run->total_max = cost_max;
    return run;
}

void cel_run_free(struct cel_run *run)
{
    if (!run) return;
    arena_free(run->memory);
    mem_free(run);
}

struct cel_value cel_evaluate(struct cel_run *run, const struct cel_program *p,
                              const struct cel_value *variables, uint64_t cost_max)
{
    /* The run's state is saved, because this call may be nested in another evaluation to compute a lazy field
     * (cel_lazy_object). */
    const struct cel_run outer = *run;
    uint64_t left = run->total_max - run->total;
    run->variables = variables;
    run->constant_patterns = &p->patterns;
    run->cost = 0;
    run->cost_max = cost_max < left ? cost_max : left;
    if (p->locals > run->local_count || outer.variables) {
        run->locals = cel_new(run, struct cel_value, p->locals);
        run->local_count = p->locals;
    }
    struct cel_value v = cel_eval(run, p->root);
    left = run->total_max - run->total;
    run->total += run->cost < left ? run->cost : left;
    run->variables = outer.variables;
    if (outer.variables) {
        run->constant_patterns = outer.constant_patterns;
        run->cost = outer.cost;
        run->cost_max = outer.cost_max;
        run->locals = outer.locals;
        run->local_count = outer.local_count;
    }
    return run->stopped ? CEL_MAKE(CEL_ERROR, s, str_of(run->stopped)) : v;
}

/* Returns a non-constant pattern from the run's cache, or compiles and caches it. */
static const struct regex *find_pattern(struct cel_run *run, struct str text, struct error *err)
{
    struct regex *regex;
    for (unsigned i = 0; i < CEL_PATTERNS; i++)
        if (run->patterns[i].regex && str_eq(run->patterns[i].text, text))
            return run->patterns[i].regex;
    if (!cel_charge_work(run, PATTERN_WORK + 100 * text.n) || regex_compile(text, &regex, err))
        return NULL;
    arena_on_free(run->memory, regex, regex_free);
    struct cel_value copy = cel_copy_text(run, text);
    run->patterns[run->next_pattern++ % CEL_PATTERNS] = (struct cel_pattern){copy.s, regex};
    return regex;
}

const struct regex *cel_regex(struct cel_run *run, struct cel_value pattern,
                              struct cel_value *wrong)
{
    struct error err = {0};
    const struct regex *regex =
        run->constant_patterns
            ? map_get(run->constant_patterns, pattern.s.n ? pattern.s.p : "", pattern.s.n)
            : NULL;
    if (!regex) regex = find_pattern(run, pattern.s, &err);
    if (!regex) *wrong = cel_fail(run, "%s", err.text);
    return regex;
}
