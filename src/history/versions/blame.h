/* A manifest as lines of YAML, and for each line the change that set it last. Pure.
 *
 * It begins with the version that is shown, and is then told of older and older ones. A line belongs to the first
 * change, going back, before which it was different or missing. Fields and the elements of lists with keys are followed
 * by their names (members.h), so a container that moves keeps its authors. Long texts and plain lists are compared line
 * by line. */
#ifndef LOGSHIP_HISTORY_VERSIONS_BLAME_H
#define LOGSHIP_HISTORY_VERSIONS_BLAME_H

#include "proto/codec/mp.h"

struct type;

#define BLAME_OPEN UINT32_MAX
struct blame_line {
    struct str text, path; /* the path of its field, as in difference.h */
    uint32_t change;       /* BLAME_OPEN: the oldest version so far has it, too */
    uint32_t at;           /* which line of its field it is in that version */
};

struct blame {
    struct blame_line *lines;
    size_t count, cap;
    size_t open; /* lines without a change */
    bool hides_data;
    struct blame_field *root;
    struct buf oldest;
    struct arena *memory;
};

/* `type` NULL: unknown. `hides_data`: the values below "data" are shown as ***. */
void blame_begin(struct blame *b, const struct type *type, struct mp manifest, bool hides_data);
/* The change with this number made the oldest version so far out of `older`; MP_END: out of nothing. False: it set no
 * line that is still there. */
bool blame_step(struct blame *b, struct mp older, uint32_t change);
void blame_free(struct blame *b);

#endif
