#include "history/diagnosis/symptoms/reasons.h"

#include "history/diagnosis/window/objects.h"

#define X(name, ...) [SYMPTOM_##name] = {__VA_ARGS__},
const struct reason_row reason_rows[SYMPTOM_REASON_COUNT] = {[SYMPTOM_NONE] = {.depth = INT32_MAX},
                                                             SYMPTOM_REASONS(X)};
#undef X

bool reason_may_come_from(enum symptom_reason reason, const struct kind *kind)
{
    return kind_is_among(kind, reason_rows[reason].kinds) ||
           (reason_has(reason, TRAIT_DECIDED) && kind_has(kind, KIND_NEEDED_BY_FORKS));
}

enum symptom_reason reason_of_rejection(struct str message)
{
    return text_has(message, " quota: ") ? SYMPTOM_QUOTA : SYMPTOM_REFUSED;
}
