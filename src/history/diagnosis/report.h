/* What the answers about incidents share. Causes are worked out from everything, so that nobody is blamed because the
 * true cause is hidden; what the client may not list is then counted, and not named. */
#ifndef LOGSHIP_HISTORY_DIAGNOSIS_REPORT_H
#define LOGSHIP_HISTORY_DIAGNOSIS_REPORT_H

#include "history/diagnosis/causes/verdict.h"

struct report {
    struct describer describer;
    struct past_filter filter; /* of the question */
    struct instant since;      /* troubles that had ended before are left out */
    struct scene scene;
    struct troubles troubles;
    struct map permissions; /* what was asked of the reader, by history */
    unsigned hidden, more;  /* troubles that are left out: for lack of rights, or of room */
};

/* Reads the question's filter. `default_ms`: how far it goes back without `since`. The report must not be moved, and
 * must be freed after an error, too. */
int report_begin(struct report *r, struct past_question *q, struct past_log *log,
                 int64_t default_ms);
/* Reads the scene that ends at r->scene.end, in place of an earlier one. */
int report_read_scene(struct report *r, struct str ns, unsigned lookups);
void report_free(struct report *r);

bool report_may_see(struct report *r, struct history *h);
bool report_covers(const struct report *r, const struct trouble *t);
void report_put_text(struct report *r, const struct trouble *t, struct buf *out);
/* These add pairs, for FIELD_PAIRS. */
void report_add_time(const struct report *r, const struct trouble *t, struct record_list *members);
void report_add_verdict(struct report *r, struct trouble *t, struct record_list *members);
void report_add_limits(const struct report *r, struct record_list *members);

#endif
