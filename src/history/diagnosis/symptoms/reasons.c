#include "history/diagnosis/symptoms/reasons.h"

#include "history/diagnosis/window/words.h"

#define X(name, ...) [SYMPTOM_##name] = {__VA_ARGS__},
const struct reason_row reason_rows[SYMPTOM_REASON_COUNT] = {[SYMPTOM_NONE] = {.depth = INT32_MAX},
                                                             SYMPTOM_REASONS(X)};
#undef X

enum symptom_reason reason_of_rejection(struct str message)
{
    return text_has(message, " quota: ") ? SYMPTOM_QUOTA : SYMPTOM_REFUSED;
}
