/* The upper level of the log's search index (past_index.h). It records which of 64 consecutive parts, called a group,
 * may contain a search term.
 *
 * A group's file works like one Bloom filter per part: each 64-bit word has one bit for each part. A term's hash
 * selects three words, and a part whose bit is clear in any of them does not contain the term. False positives are
 * rare, so looking up a rare term costs three reads per 8 million revisions. Only one thread may use it. */
#pragma once

#include "base/error.h"

#include <stdint.h>

enum { GROUP_PARTS = 64 };

/* The directory of the index files, and the ID of the cluster whose log they index. */
struct index_place {
    const char *dir, *cluster;
};
char *index_part_path(const struct index_place *p, uint64_t part);
uint64_t index_part_seed(const struct index_place *p, uint64_t part);

struct index_groups;
struct index_groups *index_groups_new(void);
void index_groups_free(struct index_groups *g);
/* Returns a bit mask of the group's parts that may contain the term with this hash. All bits are set if the group has
 * no usable file. A damaged file is deleted, so that it is rebuilt later. */
uint64_t index_groups_find(struct index_groups *g, const struct index_place *p, uint64_t hash,
                           uint64_t group);
/* Builds the group's file from the index files of its parts. *parts is a bit mask of all parts of the group that have
 * events. If a part's file is damaged, the function clears that bit, writes no group file and returns the error. */
int index_groups_write(struct index_groups *g, const struct index_place *p, uint64_t group,
                       uint64_t *parts, struct error *err);
bool index_groups_has(const struct index_place *p, uint64_t group);
void index_groups_remove(struct index_groups *g, const struct index_place *p, uint64_t group);
/* Removes the index files of all parts before `part`, and of their groups, once those revisions have been dropped from
 * the log. */
void index_remove_before(struct index_groups *g, const struct index_place *p, uint64_t part);
