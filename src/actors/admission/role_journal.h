/* Records the most recent changes to roles and role bindings. Expressions in admission policies can query the
 * authorizer, so the code that evaluates them keeps its own table of roles. With this journal, the cost of updating
 * that table is proportional to the number of changes. */
#pragma once

#include "actors/objects/world/world.h"

struct role_change {
    /* A reference to the new version of the object, or to its last version if it was removed. */
    struct object *object;
    uint64_t revision;
    bool is_removal;
};

enum { ROLE_JOURNAL_MAX = 1024 };
struct role_journal {
    struct role_change ring[ROLE_JOURNAL_MAX];
    uint64_t count; /* The total number of changes added since the last reset. */
    uint64_t since; /* The journal has every change after this revision. */
};
/* Empties the journal and restarts it at this revision. The journal may be zero-initialized. */
void role_journal_reset(struct role_journal *j, uint64_t revision);
void role_journal_changed(struct role_journal *j, const struct change *change);

/* The changes that bring a table of roles up to date. */
struct role_update {
    struct role_change *changes;
    size_t count;
    bool is_whole;     /* The changes list all objects and must be applied to an empty table. */
    uint64_t revision; /* The revision of the table after the changes are applied. */
};
/* Returns the update for a table that is at revision `known`, which is 0 if there is no table yet. The caller frees the
 * result with role_update_free. */
struct role_update role_journal_read(const struct role_journal *j, struct world *w, uint64_t known);
void role_update_free(struct role_update *u);
