/* The latest changes of roles and role bindings. The expressions of admission policies can ask the authorizer, so the
 * reviewer keeps a table of roles; with this journal, keeping it current costs only as much as has changed. */
#ifndef LOGSHIP_ACTORS_ADMISSION_ROLE_JOURNAL_H
#define LOGSHIP_ACTORS_ADMISSION_ROLE_JOURNAL_H

#include "actors/objects/world/world.h"

struct role_change {
    struct object *object; /* a reference to the new version, or to the last one */
    uint64_t revision;
    bool is_removal;
};

enum { ROLE_JOURNAL_MAX = 1024 };
struct role_journal {
    struct role_change ring[ROLE_JOURNAL_MAX];
    uint64_t count; /* of all changes that were ever added */
    uint64_t since; /* The journal has every change after this revision. */
};
/* Empties the journal, which may be all zeros, and starts it at this revision. */
void role_journal_reset(struct role_journal *j, uint64_t revision);
void role_journal_changed(struct role_journal *j, const struct change *change);

/* What brings a table of roles up to date. */
struct role_update {
    struct role_change *changes;
    size_t count;
    bool is_whole;     /* The changes add all objects to an empty table. */
    uint64_t revision; /* that the table has afterwards */
};
/* `known` is the revision of the table, or 0 if there is none yet. */
struct role_update role_journal_read(const struct role_journal *j, struct world *w, uint64_t known);
void role_update_free(struct role_update *u);

#endif
