/* Parses and evaluates a condition on objects, as `kubectl past bisect` accepts it. These functions do no I/O.
 *
 *   ready >= 4                 a count: ready, available, updated, replicas, restarts, endpoints, count
 *   ready                      all desired replicas are ready
 *   .spec.replicas != 0        a field, as a JSONPath or as `past changes` shows it; phase is .status.phase
 *   .spec.paused               the field is present and is not false
 *   exists                     the object exists
 *
 * The forms of `kubectl wait --for` are also accepted: condition=Available[=False], jsonpath={.status.phase}[=Running],
 * create and delete.
 *
 * With several objects, counts are summed. Any other condition must hold for every object, and there must be at least
 * one. */
#pragma once

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct predicate;

/* Parses a condition, and allocates the result in the arena. Returns E_INVALID with a message that lists the valid
 * forms. */
MUST_CHECK int predicate_parse(struct arena *memory, struct str text, const struct predicate **out,
                               struct error *err);
/* Returns whether the condition reads fields that the user chose, which could be the values of a Secret. */
bool predicate_reads_fields(const struct predicate *p);
bool predicate_is_of_existence(const struct predicate *p);

/* A verdict accumulates the results of predicate_add over several objects. A zeroed verdict means that there is no
 * object. */
enum { VERDICT_VALUE = 80 };
struct verdict {
    int64_t objects, failing;
    int64_t sum, wanted;
    /* The value in the first object that fails, or otherwise in the last object. */
    char value[VERDICT_VALUE];
};
void predicate_add(const struct predicate *p, struct mp object, struct verdict *v);
/* Returns whether the condition holds, and appends the observed value to `found`, such as "3", "False" or "no such
 * object". */
bool predicate_holds(const struct predicate *p, const struct verdict *v, struct buf *found);
