/* The walk that validates a document by its structural schema, and its reports. Private to
 * structural_*.c. */
#ifndef LOGSHIP_KUBE_VALIDATION_STRUCTURAL_INTERNAL_H
#define LOGSHIP_KUBE_VALIDATION_STRUCTURAL_INTERNAL_H

#include "kube/validation/structural_validate.h"
#include "proto/schema/field_path.h"

struct structural_walk {
    struct buf path;
    struct causes *causes;
    /* What the value was before the update. Errors of a value that is still the same are dropped.
     * MP_END: nothing, or nobody asks. */
    struct mp old;
    uint64_t matches; /* how many checks applied (structural_subschemas.c) */
    uint64_t work;    /* number of values looked at; a schema can make it grow exponentially */
};
enum { WORK_MAX = 10 * 1000 * 1000 };
/* Counts the work before it is done. False: the limit is reached, and the object is refused. */
static inline bool structural_spend(struct structural_walk *w, uint64_t things)
{
    if (w->work > WORK_MAX || things > WORK_MAX - w->work)
        w->work = WORK_MAX + 1;
    else
        w->work += things;
    return w->work <= WORK_MAX;
}

void structural_check_value(struct structural_walk *w, const struct structural *s, struct mp v);

/* structural_embedded.c */
void structural_check_embedded(struct structural_walk *w, struct mp object);

/* structural_rules.c */
void structural_check_rules(struct structural_walk *w, const struct structural *s, struct mp v);
void structural_check_list_keys(struct structural_walk *w, const struct structural *s,
                                struct mp list);

/* structural_subschemas.c */
void structural_check_subschemas(struct structural_walk *w, const struct structural_rules *r,
                                 struct mp v);
/* How many of Kubernetes' checks apply to a value, without those of its parts. */
uint64_t structural_matches(const struct structural *s, struct mp v, bool type_fits);

/* structural_report.c: what is wrong, as Kubernetes writes it. */
/* "<path> in body <what>" */
void report_invalid(struct structural_walk *w, struct mp value, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void report_too_few(struct structural_walk *w, uint32_t count, int64_t least, const char *what);
void report_too_many(struct structural_walk *w, uint32_t count, int64_t most);
void report_too_long(struct structural_walk *w, int64_t most);
void report_wrong_type(struct structural_walk *w, const char *wanted, struct mp value);
void report_wrong_format(struct structural_walk *w, const char *format, struct mp value);
void report_out_of_range(struct structural_walk *w, const char *type, const char *format);
void report_required(struct structural_walk *w, struct str field);
void report_unsupported(struct structural_walk *w, struct mp value, struct mp choices);
void report_duplicate(struct structural_walk *w, struct mp value);
void report_subschemas(struct structural_walk *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *json_type_name(struct mp v);
void put_go_number(double d, struct buf *out); /* as Go's %v does */

#endif
