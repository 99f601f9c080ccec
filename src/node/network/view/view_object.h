/* Identifies the API object behind an entry of the view. The identity is a copy, so it stays valid after the entry has
 * been freed. Nothing here does I/O. */
#pragma once

#include "node/network/view/view.h"

struct view_object {
    /* NETWORK_POLICY, NETWORK_INGRESS, NETWORK_GATEWAY or NETWORK_ROUTE, or 0 for no object. */
    enum network_type type;
    istr ns;
    char name[254];
    struct network_origin origin;
};

/* Returns the identity of an entry, which must be a NetworkPolicy, Ingress, Gateway or HTTPRoute. */
struct view_object view_object_of(const struct view_entry *e);
const char *view_object_kind(const struct view_object *o);
const char *view_object_api_version(const struct view_object *o);
bool view_object_same(const struct view_object *a, const struct view_object *b);
/* Returns a negative number if `a` is older than `b`. Objects whose age is unknown or equal are ordered by namespace
 * and name. */
int view_object_compare_age(const struct view_object *a, const struct view_object *b);
