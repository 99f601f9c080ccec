/* Validates lists of standard conditions (metav1.Condition), in those statuses where Kubernetes validates them. */
#include "kube/validation/rules/rules_internal.h"

#include "base/mem.h"

#include <ctype.h>

static bool is_reason(struct str s)
{
    for (size_t i = 0; i < s.n; i++) {
        unsigned char ch = (unsigned char)s.p[i];
        bool inner = i + 1 < s.n && (ch == ',' || ch == ':');
        if (!isalpha(ch) && (i == 0 || !(isdigit(ch) || ch == '_' || inner))) return false;
    }
    return true;
}

static void check_condition(struct checker *c, struct mp condition)
{
    enum { REASON_MAX = 1024, MESSAGE_MAX = 32 * 1024 };
    static const char *const statuses[] = {"False", "True", "Unknown", NULL};
    struct str type = mp_str(mp_get(condition, "type")),
               status = mp_str(mp_get(condition, "status"));
    struct str reason = mp_str(mp_get(condition, "reason"));
    struct mp generation = mp_get(condition, "observedGeneration");
    const char *wrong = name_check_qualified(type);
    if (wrong) check_invalid_str(c, "type", type, wrong);
    if (!check_among(status, statuses)) check_unsupported(c, "status", status, statuses);
    if (mp_i64(generation, 0) < 0)
        check_invalid(c, "observedGeneration", generation, "must be greater than or equal to zero");
    if (check_empty(mp_get(condition, "lastTransitionTime")))
        check_required(c, "lastTransitionTime", NULL);
    if (!reason.n) check_required(c, "reason", NULL);
    if (!is_reason(reason))
        check_invalid_str(c, "reason", reason,
                          "a condition reason must start with alphabetic character, optionally "
                          "followed by a string of alphanumeric characters or '_,:', and must end "
                          "with an alphanumeric character or '_'");
    check_max_length(c, "reason", reason.n, REASON_MAX);
    check_max_length(c, "message", mp_str(mp_get(condition, "message")).n, MESSAGE_MAX);
}

check_fn check_conditions;
void check_conditions(struct checker *c, const struct check_scope *at)
{
    unsigned i = 0;
    if (!check_writes_status(c)) return;
    check_unique(c, "conditions", at->value, "type");
    for (struct mp_iter it = mp_items(at->value); mp_iter_next(&it); i++) {
        size_t mark = path_field(&c->path, STR("conditions"));
        path_index(&c->path, i);
        check_condition(c, it.value);
        path_cut(&c->path, mark);
    }
}
