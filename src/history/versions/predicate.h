/* A condition on objects, as `kubectl past bisect` takes it. Pure.
 *
 *   ready >= 4                 a count: ready, available, updated, replicas, restarts, endpoints, count
 *   ready                      as many as are wanted
 *   .spec.replicas != 0        a field, as a JSONPath or as `past changes` shows it; phase is .status.phase
 *   .spec.paused               the field is there, and is not false
 *   exists
 *
 * and what `kubectl wait --for` takes: condition=Available[=False], jsonpath={.status.phase}[=Running], create, delete.
 *
 * Of several objects, counts are added up. Any other statement must be true for each of them, and for one at least. */
#ifndef LOGSHIP_HISTORY_VERSIONS_PREDICATE_H
#define LOGSHIP_HISTORY_VERSIONS_PREDICATE_H

#include "base/arena.h"
#include "base/error.h"
#include "proto/codec/mp.h"

struct predicate;

/* It lives in the arena. E_INVALID: the error says what is possible. */
int predicate_parse(struct arena *memory, struct str text, const struct predicate **out,
                    struct error *err);
/* Does it look at values that the user chooses, such as those of a Secret? */
bool predicate_reads_fields(const struct predicate *p);
bool predicate_is_of_existence(const struct predicate *p);

/* Zeroed at the beginning: there is no object. */
enum { VERDICT_VALUE = 80 };
struct verdict {
    int64_t objects, failing;
    int64_t sum, wanted;
    char value[VERDICT_VALUE]; /* of the first object that fails, or else of the last one */
};
void predicate_add(const struct predicate *p, struct mp object, struct verdict *v);
/* Appends what was found: "3", "False", "no such object". */
bool predicate_holds(const struct predicate *p, const struct verdict *v, struct buf *found);

#endif
