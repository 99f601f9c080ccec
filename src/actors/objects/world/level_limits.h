/* Decides how far the cluster level (proto/log/features.h) may rise, and explains why it is not higher. The rules read
 * the world each time, because a new leader can fold a change and write an entry before any timer runs. This code does
 * no I/O. */
#pragma once

#include "actors/objects/world/world.h"
#include "proto/log/features.h"

/* What a master knows apart from the world. */
struct level_limits {
    uint64_t supported; /* The highest level that all masters support. */
    /* Which master keeps `supported` low and what to do about it, as a clause. It may be empty. */
    char masters_advice[256];
    /* The setting upgrade-confirmation is "required", as of this revision of the settings' Secret. */
    bool requires_confirmation;
    uint64_t settings_revision;
};

/* Returns the level that the next entry carries as its format. It is never below the committed level. */
uint64_t level_limits_apply(const struct level_limits *l, struct world *w);
/* Returns the level of an entry that deletes the record of an upgrade (upgrade_record.h), and thereby confirms it. */
uint64_t level_limits_confirmed(const struct level_limits *l, const struct world *w);
/* Returns whether only a confirmation can raise the level. */
bool level_limits_await_confirmation(const struct level_limits *l, struct world *w);
/* Returns whether the cluster has the level. If not, it appends "WHAT needs cluster level N", the cause and the fix. */
bool level_limits_allow(const struct level_limits *l, struct world *w, const char *what,
                        uint64_t needed, struct buf *why);
