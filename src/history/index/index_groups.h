/* The coarser level of the index: which of 64 neighbouring parts may hold a term.
 *
 * A group's file has a word for all its parts together, a bit for each. A term's hash chooses three of these
 * words; a part whose bit is missing in one of them does not hold the term. Few others are found for nothing. So
 * a rare term costs three reads for 8 million revisions. One thread. */
#ifndef LOGSHIP_HISTORY_INDEX_INDEX_GROUPS_H
#define LOGSHIP_HISTORY_INDEX_INDEX_GROUPS_H

#include "base/error.h"

#include <stdbool.h>
#include <stdint.h>

enum { GROUP_PARTS = 64 };

/* Where the files of the index are, and what they are made from. */
struct index_place {
    const char *dir, *cluster;
};
char *index_part_path(const struct index_place *p, uint64_t part);
uint64_t index_part_seed(const struct index_place *p, uint64_t part);

struct index_groups;
struct index_groups *index_groups_new(void);
void index_groups_free(struct index_groups *g);
/* The parts of the group that may hold this term, a bit each: all, if the group has no file. */
uint64_t index_groups_find(struct index_groups *g, const struct index_place *p, uint64_t hash,
                           uint64_t group);
/* Makes the file from those of these parts: all of the group that have events. One whose file is damaged is taken
 * out of *parts, and then there is no file of the group. */
int index_groups_write(struct index_groups *g, const struct index_place *p, uint64_t group,
                       uint64_t *parts, struct error *err);
bool index_groups_has(const struct index_place *p, uint64_t group);
void index_groups_remove(struct index_groups *g, const struct index_place *p, uint64_t group);
/* The files of all parts before this one, whose revisions were dropped. */
void index_remove_before(struct index_groups *g, const struct index_place *p, uint64_t part);

#endif
