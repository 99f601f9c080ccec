/* Decides where a node looks for a site that has a better claim to it than the masters that it is connected to. Such a
 * site was promoted while the line between the sites was cut, or still leads beside a restored copy of the cluster.
 * This code does no I/O.
 *
 * A master's public information has the field `sites`, with its `branch`, the `addresses` of all sites, and the
 * `silent` addresses of which it has no news. Nodes poll only those, so healthy sites are not polled. The field
 * also says whether the master `follows`, and has a `slowdown` for the polls, which grows with the number of nodes. */
#pragma once

#include "node/identity/join_call.h"
#include "proto/node/branch_path.h"

struct search_addresses {
    istr at[KNOWN_MASTERS_MAX + KNOWN_SHARED_MAX];
    unsigned count;
};

/* A search starts as all zeros. */
struct site_search {
    struct branch_path obeyed; /* The branch that the node has last obeyed. */
    bool is_connected;         /* A leader has welcomed the node. The caller clears this field. */
    bool is_refusing; /* That leader is on another branch, and the node does not obey it. */
    /* The last answer came from neither that branch nor a successor. */
    bool is_misinformed;
    /* The silent addresses in the last answer, and all addresses in the last one that came from the right branch. */
    struct search_addresses silent, home;
    unsigned slowdown;
    istr found; /* The API address of a master to whose site the node should move, or NULL. */
};

/* Records a welcome message. `obeyed` is the branch that the node obeys after it. */
void site_search_note_welcome(struct site_search *s, const struct branch_path *obeyed,
                              bool is_refusing);
/* Records the public information from which the node has updated its files. */
void site_search_note_answer(struct site_search *s, const char *address, struct mp answer);
/* Returns whether the node should ask a voter. A standby master may not know that it was removed or left behind. */
bool site_search_prefers_voter(const struct site_search *s, struct mp answer);
/* Returns the mean pause between polls, each of which costs a master a TLS handshake. */
unsigned site_search_pause_ms(const struct site_search *s);
/* Returns the API addresses to poll. */
const struct search_addresses *site_search_targets(const struct site_search *s);
/* Returns whether the node should update its files from this answer to a poll. */
bool site_search_wants(const struct site_search *s, struct mp answer);
