/* The profile `admission`: the rules of webhooks come and go, and match what controllers, the scheduler, nodes and
 * clients write.
 *
 *   clients/admission_client.c  creates and deletes the rules, Services and autoscalers
 *   masters/webhooks.c          answers the reviews, slowly, with refusals or not at all
 *   checks/webhook_rules.c      defines the webhook rules, and tracks which of them exist in the cluster
 *   checks/verdicts.c           all that the webhooks have answered
 *   checks/admission_rules.c    compares the log with these answers */
#pragma once

#include "sim.h"

#include "actors/objects/command/review.h"

/* A write as the API request that makes it. */
struct write {
    struct str user;
    const struct kind *kind;
    istr ns;
    const char *name, *subresource; /* The subresource is "" if there is none. */
    enum rule_operation operation;
};

/* --- checks/webhook_rules.c --- */

/* Each is stored as a mutating and as a validating configuration, whose name is "r" and its position. */
struct webhook_rule {
    const char *resource, *subresource;
    unsigned operations;
};
enum { WEBHOOK_RULES = 16 };
extern const struct webhook_rule webhook_rules[WEBHOOK_RULES];

struct stored_rule {
    uint64_t revision, entry; /* of its creation; 0: it is not stored */
    unsigned mood;            /* masters/webhooks.c */
    uint64_t mood_until_us;
};
const struct kind *webhook_rule_kind(enum review_phase phase);
struct stored_rule *stored_rule(struct sim *s, enum review_phase phase, unsigned position);
unsigned webhook_rule_position(const struct object *configuration);
bool webhook_rule_matches(const struct webhook_rule *rule, const struct write *w);
bool write_is_exempt(const struct write *w);
void webhook_rules_note(struct sim *s, const struct change *c);

/* Each call of a client has a user of its own, so the log tells which call has made a write. */
struct call {
    uint64_t revision; /* the last one that was committed when the call began */
    bool scales;       /* It is for the subresource "scale". */
    bool is_single;    /* It is for one object, so a refusal means that nothing was written. */
    bool is_refused, is_written;
};
/* Returns the name of the user, which the caller frees. */
char *call_begin(struct sim *s, const char *method, const char *target);
struct call *call_of(struct sim *s, struct str user); /* NULL: the cluster itself writes */
void call_answered(struct sim *s, const char *user, struct mp answer);
void call_check(struct sim *s, struct str user, const struct call *call);

/* --- checks/verdicts.c --- */

#define WEBHOOK_DENIAL "the simulated webhook denied the request"

struct verdict {
    struct verdict *earlier; /* about the same write */
    enum review_phase phase;
    uint64_t old_revision; /* of the stored object that was shown; 0: there was none */
    struct doc *shown;     /* the body or the Binding, after the mutation; NULL for a deletion */
    bool is_refusal, is_used;
    uint64_t at_us, asked_entry, pod_changes;
    const struct master_process *asker;
};
struct write write_of_review(const struct review *r);
char *write_describe(const struct write *w);
void verdict_add(struct master_process *asker, const struct review *r, uint64_t asked_entry);
struct verdict *verdicts_about(struct sim *s, const struct write *w); /* the newest first */

/* --- checks/admission_rules.c --- */

/* The events that one command has made. They follow each other in one entry. */
struct logged_write {
    char *user; /* NULL: there is none */
    uint64_t revision, entry;
    struct object *before, *after; /* `after` is the last version, also if it was then removed. */
    enum event_type first;
    bool binds, deletes;
};
struct admission_info {
    struct stored_rule rules[2][WEBHOOK_RULES];
    struct call *calls;
    size_t call_count, call_capacity;
    struct map verdicts; /* by the description of the write */
    struct logged_write open;
    uint64_t mutations, pod_changes;
};
void admission_check_question(struct master_process *proc, const struct review *r);

/* --- masters/webhooks.c --- */
void sim_webhooks_review(struct master_process *proc, struct review *r);
