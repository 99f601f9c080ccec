/* The changes before a trouble, ranked by what connects them with it. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_VERDICT_H
#define LOGSHIP_HISTORY_DIAGNOSIS_CAUSES_VERDICT_H

#include "history/diagnosis/causes/rank.h"
#include "history/diagnosis/troubles/trouble.h"

/* Older changes count only if the trouble names their object, or they still have their effect. */
enum { BEFORE_TROUBLE_MS = 15 * MINUTE_MS };

/* The `data` of a candidate. */
struct suspect {
    struct scene *scene;
    struct history *of;
    const struct past_event *event;
    const char *evidence; /* names no object, so it can be shown to whoever may see the change */
    const char *sentence; /* in place of the change's own; NULL: none */
    const char *detail;   /* after that */
    bool has_author;
};

struct trouble_verdict {
    struct candidate *items; /* ranked */
    size_t count;
};

/* Works it out once. It lives as long as the scene. */
const struct trouble_verdict *verdict_of(const struct troubles *all, struct trouble *t);
static inline bool verdict_has_cause(const struct trouble_verdict *v)
{
    return v->count && v->items[0].standing == STANDING_LIKELY;
}

#endif
