/* The label and field selectors of a list, a watch or a deletecollection. */
#ifndef LOGSHIP_API_READ_FILTER_H
#define LOGSHIP_API_READ_FILTER_H

#include "kube/selector/field_selector.h"
#include "kube/selector/selector.h"

struct request;

struct filter {
    struct selector *labels;       /* NULL: all */
    struct field_selector *fields; /* NULL: all */
};
/* From ?labelSelector= and ?fieldSelector=; false: answered with 400. */
bool filter_parse(struct request *r, struct filter *out);
void filter_free(struct filter *f);
bool filter_matches(const struct filter *f, const struct object *o);
/* The only name that can match, so that one object has to be read instead of all; or p == NULL. */
struct str filter_name(const struct filter *f);

#endif
