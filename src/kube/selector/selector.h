/* Label selectors, equality and set based. A compiled selector is immutable and may be used by any
 * thread. */
#ifndef LOGSHIP_KUBE_SELECTOR_SELECTOR_H
#define LOGSHIP_KUBE_SELECTOR_SELECTOR_H

#include "base/error.h"
#include "proto/codec/mp.h"

struct selector; /* requirements that must all hold */

/* "app=web,tier in (a,b),!old,x!=y,n>5", as in ?labelSelector=. An empty text selects
 * everything. */
int selector_parse(struct str text, struct selector **out, struct error *err);
/* A LabelSelector object {matchLabels, matchExpressions}, as in replica sets. A missing one
 * (MP_END) selects nothing. */
int selector_from_doc(struct mp label_selector, struct selector **out, struct error *err);
/* A plain map {"app": "web"}, as in services. An empty or missing one selects nothing. */
int selector_from_map(struct mp map, struct selector **out, struct error *err);
void selector_free(struct selector *s);
/* A NULL selector matches everything. */
bool selector_matches(const struct selector *s, struct mp labels);
/* One label that every selected object must have, with its value. False: the selector requires
 * none. With it, selectors can be indexed and found by the labels of an object. The slices live as
 * long as the selector. */
bool selector_required_label(const struct selector *s, struct str *key, struct str *value);
/* Iterates over all such labels. *at begins at 0. */
bool selector_next_required_label(const struct selector *s, size_t *at, struct str *key,
                                  struct str *value);
void selector_format(const struct selector *s,
                     struct buf *out); /* appends the text, sorted by key */

#endif
