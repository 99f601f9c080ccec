/* Chooses the addresses that a Service's Endpoints object lists, and encodes them.
 *
 * The object holds at most 1,000 addresses, and prefers ready ones. A listed address stays listed for as long as it
 * may, also under a new leader, so most changes in a larger Service do not rewrite the object. */
#pragma once

#include "actors/controllers/endpoints/slices.h"
#include "proto/record/record.h"

struct address;
struct address_list {
    struct tree listed; /* The listed addresses, ordered by IP address and pod name. */
    /* The other addresses, unready and ready. They are ordered by UID, which says nothing about a pod's name, age or
     * node, so that a rollout or a drain does not hit the listed pods more often than others. */
    struct tree spare[2];
    size_t listed_unready;
    bool is_truncated;
    bool has_changed; /* The object must be built again. The user of the list resets this. */
};

void address_list_init(struct address_list *l);
/* Replaces a pod's address `old`, which may be NULL, and returns the new one. If `e` is NULL, there is none. `pod` and
 * `e` must live as long as the address. */
struct address *address_list_set(struct address_list *l, struct address *old,
                                 const struct ident *pod, const struct slice_endpoint *e,
                                 bool ready);
/* Fills the list. An empty list starts with the addresses in `stored`, which is the object's body or NULL. */
void address_list_choose(struct address_list *l, const struct doc *stored);
void address_list_put_subsets(const struct address_list *l, struct record_list *out);
