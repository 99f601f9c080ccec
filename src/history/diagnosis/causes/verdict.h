/* Determines which changes caused a symptom.
 *
 * Suspects come from three sources. A comparison finds what differs between the last time that the subject worked and
 * its failure. An experiment undoes each suspect in a fork, where the control plane decides the outcome. A symptom of
 * something that the subject depends on passes on its own verdict. Closeness in time is never evidence.
 *
 * A wrong name is worse than no name. The suspects with the best evidence are the likely cause only if one person made
 * them, or if an experiment showed that they act together. Otherwise all are listed and nobody is accused. */
#pragma once

#include "history/diagnosis/symptoms/symptom.h"

/* The kinds of evidence against a change. Each one rules out the suspects that have only the kinds before it. */
enum evidence {
    EVIDENCE_NONE,
    EVIDENCE_WEAK, /* It is a difference, but nothing shows that it matters. This never accuses. */
    EVIDENCE_INDIRECT, /* It is a difference in something that the subject talks to. */
    EVIDENCE_RECEIVED, /* It is a difference in what the subject receives and uses. */
    EVIDENCE_CITED,    /* The failure names the file or the object that it changed. */
    EVIDENCE_NAMED, /* The failure names the very setting, or it broke something that the subject needs. */
    EVIDENCE_PROVEN, /* The symptom is absent without it. */
};

struct suspect {
    struct object_change *change;
    enum evidence evidence;
    const char *why;      /* The evidence as a sentence. */
    struct timelines via; /* The other objects that `why` names. */
    const void *group;    /* Suspects with the same group, unless it is NULL, act together. */
    const char *sentence; /* A replacement for the description of the change, or NULL. */
    /* The user's change to which a controller or an operator reacted with `change`, or `change` itself. It is NULL for
     * a change without an author, which is the loss of a node. */
    struct object_change *origin;
};

struct verdict {
    struct suspect *suspects; /* Those with the best evidence come first. */
    size_t count;
    size_t likely;                 /* How many of the first suspects are the likely cause. */
    const char *explanation;       /* Why there is no likely cause. */
    struct timelines explained_by; /* The other objects that the explanation names. */
    struct symptom *root;          /* The symptom from which this one follows, or itself. */
};

/* Returns whether the symptom is that a container started, but then failed or did not become ready. */
static inline bool is_container_failure(const struct symptom *s)
{
    return s->reason >= SYMPTOM_MEMORY && s->reason <= SYMPTOM_PROBE;
}
/* Returns the symptom's verdict, which is determined on the first call and lives as long as the window. */
const struct verdict *verdict_of(struct symptoms *all, struct symptom *s);
