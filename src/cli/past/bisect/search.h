/* Which stretch of revisions a bisection tries next, where some states cannot be judged. Pure. */
#ifndef LOGSHIP_CLI_PAST_BISECT_SEARCH_H
#define LOGSHIP_CLI_PAST_BISECT_SEARCH_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { SEARCH_SKIPS_MAX = 32 };
enum search_result { SEARCH_GOOD, SEARCH_BAD, SEARCH_SKIP };

/* The last good revision, the skipped ones behind it, and the first bad one. */
struct search {
    struct {
        uint64_t revision;
        bool adjoins; /* no revision lies between it and the next one */
    } marks[SEARCH_SKIPS_MAX + 2];
    size_t count;
};

struct search search_begin(uint64_t good, uint64_t bad);
/* The widest stretch between two marks, by the index of the first. False: there is nothing more to try, or too many
 * were skipped. */
bool search_next(const struct search *s, size_t *stretch);
/* What a revision within the stretch turned out to be. Revision 0: there is none in it. */
void search_tell(struct search *s, size_t stretch, uint64_t revision, enum search_result result);

#endif
