/* The walk that validates a document against its structural schema, and the functions that report its errors. This
 * header is private to structural_*.c. */
#pragma once

#include "kube/validation/structural_validate.h"
#include "proto/schema/field_path.h"

struct structural_walk {
    struct buf path;
    /* Messages, unlike the fields of causes, leave out this many bytes at the start of the path. */
    size_t base_len;
    struct causes *causes;
    /* The current value as it was before the update. Errors are dropped for a value that has not changed. It is MP_END
     * if there was no previous value, or if this walk does not compare. */
    struct mp old;
    bool omits_paths; /* The walk only finds out whether there is an error. */
    /* A list of type set or map was found to have duplicates. If the object had any before an update, all lists may
     * have them. */
    bool has_duplicates, allows_duplicates;
    /* The number of checks that have applied, which ranks failing subschemas (structural_subschemas.c). */
    uint64_t matches;
    /* The work done so far: one unit for each value visited, plus the cost of checks such as patterns and enums. It is
     * limited to WORK_MAX because a schema can make it grow exponentially. */
    uint64_t work;
};
enum { WORK_MAX = 10 * 1000 * 1000 };
/* Accounts for work before it is done. Returns false if the work limit is exceeded, in which case the object is
 * rejected. */
static inline bool structural_charge_work(struct structural_walk *w, uint64_t things)
{
    if (w->work > WORK_MAX || things > WORK_MAX - w->work)
        w->work = WORK_MAX + 1;
    else
        w->work += things;
    return w->work <= WORK_MAX;
}

void structural_check_value(struct structural_walk *w, const struct structural *s, struct mp v);

/* Checks the apiVersion, kind and metadata of an embedded object (structural_embedded.c). */
void structural_check_embedded(struct structural_walk *w, struct mp object);

/* These two functions check a value's constraints, and the uniqueness of the items in a list of type set or map
 * (structural_rules.c). */
void structural_check_rules(struct structural_walk *w, const struct structural *s, struct mp v);
void structural_check_list_keys(struct structural_walk *w, const struct structural *s,
                                struct mp list);

/* Checks allOf, anyOf, oneOf and not (structural_subschemas.c). */
void structural_check_subschemas(struct structural_walk *w, const struct structural_rules *r,
                                 struct mp v);
/* Returns how many of the checks in Kubernetes' validator apply to a value, excluding the checks of its fields and
 * items. */
uint64_t structural_count_checks(const struct structural *s, struct mp v, bool type_fits);

/* --- error reports in the same words as Kubernetes (structural_report.c) --- */
/* Reports an invalid value with the message "<path> in body <formatted text>". */
void report_invalid(struct structural_walk *w, struct mp value, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
void report_too_few(struct structural_walk *w, uint32_t count, int64_t least, const char *what);
void report_too_many(struct structural_walk *w, uint32_t count, int64_t most);
void report_too_long(struct structural_walk *w, int64_t most);
void report_wrong_type(struct structural_walk *w, const char *wanted, struct mp value);
void report_wrong_format(struct structural_walk *w, const char *format, struct mp value);
void report_out_of_range(struct structural_walk *w, const char *type, const char *format);
void report_forbidden_property(struct structural_walk *w, struct str name);
void report_required(struct structural_walk *w, struct str field);
void report_unsupported(struct structural_walk *w, struct mp value, struct mp choices);
void report_duplicate(struct structural_walk *w, struct mp value);
void report_subschemas(struct structural_walk *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
const char *json_type_name(struct mp v);
void put_go_number(double d, struct buf *out); /* Appends a number as Go's %v formats it. */
