/* What is changed for a trial: objects from manifests, which hold for its whole time. A Namespace or Node is merged
 * into each version of the real one; any other object takes the real one's place. Pure. */
#ifndef LOGSHIP_HISTORY_SANDBOX_TRIAL_RULES_H
#define LOGSHIP_HISTORY_SANDBOX_TRIAL_RULES_H

#include "actors/objects/world/world.h"

struct trial_rule {
    const struct kind *kind;
    istr ns; /* or NULL */
    char *name;
    struct doc *body, *status; /* status: of a Node, or NULL */
    struct object *definition; /* of a custom kind: it may be younger than the trial's beginning */
    bool merges;
    bool guessed; /* its manifest names no namespace */
    bool met;     /* its namespace, or what it is merged into, existed at some time of the trial */
};
struct trial_rules {
    struct trial_rule *items;
    size_t count, cap;
};
enum { TRIAL_RULES_MAX = 1000 };

/* Checks a manifest as the API does. `ns`: for one that names none. `w` has the definitions of custom kinds.
 * E_INVALID: it is not valid, or its kind cannot change the result of `fork --replay`. */
int trial_rules_add(struct trial_rules *r, struct mp manifest, const char *ns, struct world *w,
                    struct error *err);
void trial_rules_free(struct trial_rules *r);
/* Can they change where pods go, other than by refusing some? */
bool trial_rules_place(const struct trial_rules *r);

/* Puts them into the state at the beginning. */
void trial_rules_impose(struct trial_rules *r, struct world *w);
/* The rule about the event's object, or NULL. */
const struct trial_rule *trial_rules_meet(struct trial_rules *r, const struct event *e);
/* A new reference to `d` with `patch` merged into it. Either may be NULL. */
struct doc *trial_rule_merge(struct doc *d, const struct doc *patch);

/* Appends a line for each rule that is likely a mistake: most cannot have had an effect. `w`: at the trial's end. */
void trial_rules_put_idle(const struct trial_rules *r, struct world *w, struct buf *out);

#endif
