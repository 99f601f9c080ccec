/* Names the object behind an entry of the view, also after the entry has gone. Pure. */
#ifndef LOGSHIP_NODE_NETWORK_VIEW_VIEW_OBJECT_H
#define LOGSHIP_NODE_NETWORK_VIEW_VIEW_OBJECT_H

#include "node/network/view/view.h"

struct view_object {
    enum network_type type; /* POLICY, INGRESS, GATEWAY or ROUTE; 0: no object */
    istr ns;
    char name[254];
    struct network_origin origin;
};

struct view_object view_object_of(const struct view_entry *e); /* of one of those types */
const char *view_object_kind(const struct view_object *o);
const char *view_object_api_version(const struct view_object *o);
bool view_object_same(const struct view_object *a, const struct view_object *b);
/* Negative if `a` is older. Objects whose age is unknown or equal go by namespace and name. */
int view_object_compare_age(const struct view_object *a, const struct view_object *b);

#endif
