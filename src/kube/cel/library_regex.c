/* The CEL regular expression functions. They use RE2, which matches in linear time. */
#include "kube/cel/container.h"
#include "kube/cel/function.h"
#include "kube/cel/regex.h"
#include "kube/cel/utf8.h"

/* Searches the text and counts the work. Returns false if there is no match or the evaluation has been stopped. `hit`
 * may be NULL. */
static bool search(struct cel_run *run, const struct regex *r, struct str text, size_t at,
                   struct str *hit)
{
    uint64_t worst = regex_worst_steps(r, text.n - at);
    if ((!hit || worst > CEL_WORK_MAX) && !cel_charge_work(run, worst)) return false;
    if (!hit) return regex_matches(r, text);
    bool found = regex_find(r, text, at, hit);
    size_t end = found ? (size_t)(hit->p - text.p) + hit->n : text.n;
    return cel_charge_work(run, regex_worst_steps(r, end - at)) && found;
}

static struct cel_value string_matches(CEL_CALL)
{
    struct cel_value wrong;
    const struct regex *r = cel_regex(run, args[1], &wrong);
    if (!r) return wrong;
    return cel_bool(cel_charge_work(run, args[0].s.n / 4) && search(run, r, args[0].s, 0, NULL));
}

static struct cel_value string_find(CEL_CALL)
{
    struct cel_value wrong;
    struct str hit;
    const struct regex *r = cel_regex(run, args[1], &wrong);
    if (!r) return wrong;
    return search(run, r, args[0].s, 0, &hit) ? cel_string(hit) : cel_string((struct str){0});
}

static struct cel_value string_find_all(CEL_CALL)
{
    struct cel_value wrong;
    struct cel_builder hits = {0};
    struct str s = args[0].s, hit;
    int64_t limit = count > 2 ? args[2].i : -1;
    const struct regex *r = cel_regex(run, args[1], &wrong);
    if (!r) return wrong;
    /* After an empty match, the search continues after the next character. Each search is charged for the rest of the
     * string, because RE2 may scan all of it. */
    for (size_t at = 0, last = SIZE_MAX;
         hits.count != limit && at <= s.n && cel_charge_work(run, 10 + (s.n - at) / 64);) {
        if (!search(run, r, s, at, &hit)) break;
        size_t start = (size_t)(hit.p - s.p), end = start + hit.n;
        if (hit.n || start != last) cel_add(run, &hits, cel_string(hit));
        last = end;
        at = hit.n ? end : end + (end < s.n ? utf8_width(s.p[end]) : 1);
    }
    return cel_list(hits.items, hits.count);
}

const struct cel_function_row cel_library_regex[] = {
    {.name = "matches",
     .signature = "string.(string) bool",
     .run = string_matches,
     .cost = CEL_COST_REGEX},
    {.name = "matches",
     .signature = "(string, string) bool",
     .run = string_matches,
     .cost = CEL_COST_REGEX},
    {.name = "find",
     .signature = "string.(string) string",
     .run = string_find,
     .cost = CEL_COST_FIND},
    {.name = "findAll",
     .signature = "string.(string) list(string)",
     .run = string_find_all,
     .cost = CEL_COST_FIND},
    {.name = "findAll",
     .signature = "string.(string, int) list(string)",
     .run = string_find_all,
     .cost = CEL_COST_FIND},
    {0},
};
