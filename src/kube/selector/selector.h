/* Parses and evaluates equality-based and set-based label selectors. A compiled selector is immutable, and any thread
 * may use it. */
#pragma once

#include "base/error.h"
#include "proto/codec/mp.h"

struct selector; /* A list of requirements that must all hold. */

/* The maximum number of requirements in a label or field selector that is given as a string. Each of them may be
 * evaluated for every object of a list. The values of a set do not count, because they are searched in sorted order. */
enum { SELECTOR_REQUIREMENTS_MAX = 16 * 1024 };
/* The maximum number of values in all sets of such a label selector, which a watch keeps in memory. */
enum { SELECTOR_VALUES_MAX = 32 * 1024 };

/* Compiles a selector in the string form of ?labelSelector=, such as "app=web,tier in (a,b),!old,x!=y,n>5". An empty
 * string selects everything. */
MUST_CHECK int selector_parse(struct str text, struct selector **out, struct error *err);
/* Compiles a LabelSelector object {matchLabels, matchExpressions}, as used by ReplicaSets. A missing object (MP_END)
 * selects nothing. */
MUST_CHECK int selector_from_doc(struct mp label_selector, struct selector **out,
                                 struct error *err);
/* Compiles a plain map such as {"app": "web"}, as used by Services. An empty or missing map selects nothing. */
int selector_from_map(struct mp map, struct selector **out, struct error *err);
void selector_free(struct selector *s);
/* A NULL selector matches everything. */
bool selector_matches(const struct selector *s, struct mp labels);
/* Finds one label, with its value, that every selected object must have. Returns false if the selector requires none.
 * Callers can index selectors by this label and look them up by the labels of an object. The returned strings live as
 * long as the selector. */
bool selector_required_label(const struct selector *s, struct str *key, struct str *value);
/* Iterates over all labels that every selected object must have. Start with *at set to 0. */
bool selector_next_required_label(const struct selector *s, size_t *at, struct str *key,
                                  struct str *value);
/* Appends the selector in string form, sorted by key. */
void selector_format(const struct selector *s, struct buf *out);
