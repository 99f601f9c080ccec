/* Changes as rows: a row for each field, with time, user, old and new value. Pure. */
#ifndef LOGSHIP_CLI_PAST_TEXT_CHANGES_TEXT_H
#define LOGSHIP_CLI_PAST_TEXT_CHANGES_TEXT_H

#include "cli/past/text/grid.h"
#include "proto/codec/mp.h"

struct time_zone;

struct changes_style {
    const struct time_zone *zone;
    bool wide;       /* values in full length */
    bool one_object; /* no columns for its name; recreated objects are told apart */
    bool namespaces; /* a column for the namespace */
};

void changes_put_header(struct grid *g, const struct changes_style *style);
/* items: the list of GET /logship/past/changes. */
void changes_put(struct grid *g, struct mp items, const struct changes_style *style);
/* The cells for a field's path, old and new value (keys "path", "old", "new"). resource: of its object.
 * Values of Secrets are "***", as in `kubectl diff`; JSON has them. */
void field_put(struct grid *g, struct str resource, struct mp field, bool wide);
/* chain: the causes of GET /logship/past/why, a row for each. */
void chain_put(struct grid *g, struct mp chain, const struct time_zone *zone);
/* Appends "configmap/web-config"; kinds of groups as "deployment.apps/web". */
void put_object_name(struct mp object, struct buf *out);

#endif
