/* Chooses the interval of revisions that a bisection tries next, allowing for states that cannot be judged and are
 * skipped. This module does no I/O. */
#pragma once

#include <stddef.h>
#include <stdint.h>

enum { SEARCH_SKIPS_MAX = 32 };
enum search_result { SEARCH_GOOD, SEARCH_BAD, SEARCH_SKIP };

/* The state of the search. `marks` holds the last good revision, the skipped revisions after it, and the first bad
 * revision, in that order. */
struct search {
    struct {
        uint64_t revision;
        bool adjoins; /* No revision is left to try between this mark and the next. */
    } marks[SEARCH_SKIPS_MAX + 2];
    size_t count;
};

struct search search_begin(uint64_t good, uint64_t bad);
/* Finds the widest interval between two adjacent marks, and stores the index of its first mark in *stretch. Returns
 * false if nothing is left to try, or if too many revisions were skipped. */
bool search_next(const struct search *s, size_t *stretch);
/* Records the result for a revision inside the interval `stretch`. A revision of 0 means that the interval contains
 * none. */
void search_record_result(struct search *s, size_t stretch, uint64_t revision,
                          enum search_result result);
