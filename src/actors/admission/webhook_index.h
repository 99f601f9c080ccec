/* Which commands admission webhooks are registered for. It looks at operation, group and resource only, and
 * keeps the result for each kind: nearly every command is for nobody, and must not pay for the question. What
 * else a webhook's rules say is checked by whoever calls it. */
#ifndef LOGSHIP_ACTORS_ADMISSION_WEBHOOK_INDEX_H
#define LOGSHIP_ACTORS_ADMISSION_WEBHOOK_INDEX_H

#include "actors/command/review.h"

struct webhook_index {
    struct world *world;
    size_t configurations; /* that are stored */
    size_t changers;       /* those of them that change objects */
    uint32_t *by_kind;     /* the steps for each operation; 0: not known yet */
    size_t kinds;
};
void webhook_index_init(struct webhook_index *x, struct world *w);
void webhook_index_free(struct webhook_index *x);
void webhook_index_changed(struct webhook_index *x, const struct change *change);
void webhook_index_restored(struct webhook_index *x);

/* Is this step to be taken for such commands? */
bool webhook_index_has(struct webhook_index *x, enum review_step step, const struct kind *kind,
                       bool subresource, enum rule_operation operation);
/* Gives the review the configurations of its step. */
void webhook_index_list(const struct webhook_index *x, struct review *r);

/* Webhooks and policies themselves are never reviewed: else nobody could repair them. */
bool webhook_index_exempts(const struct kind *kind);

#endif
