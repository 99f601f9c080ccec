/* Makes a capsule of a cluster's log: the objects of one namespace, and those of the cluster that they depend on, as
 * far as the asker may list them. What is hidden is counted.
 *
 * Revisions are numbered anew, without gaps. The uid of an object follows from the revision that created it, so those
 * that were created in that time get other uids, also where they are referred to. */
#ifndef LOGSHIP_HISTORY_SANDBOX_CAPSULE_EXTRACT_H
#define LOGSHIP_HISTORY_SANDBOX_CAPSULE_EXTRACT_H

#include "history/sandbox/capsule/capsule.h"

struct extract_options {
    const char *ns;
    bool secret_names; /* Secrets are in it, without data and annotations. Else they are not */
    /* By the index of a kind: the asker may list it, in this namespace if it has one. NULL: everything. */
    const bool *may_list;
    unsigned kinds; /* of may_list; later ones are hidden */
};

/* Pure. `then`: the cluster at the beginning; it is not kept. `cluster`: a new id. */
struct extract;
struct extract *extract_begin(const struct extract_options *options, struct world *then,
                              const struct capsule_head *head, const char *cluster);
/* For entry_find, with the extract as ctx. E_TOOBIG: it has outgrown CAPSULE_BYTES_MAX. */
entry_wants_fn extract_wants;
entry_event_fn extract_event;
/* Frees the extract. NULL: there was no such namespace in that time. */
struct capsule *extract_finish(struct extract *x);

/* All of these steps for a period of a log. */
struct period;
int extract_period(const struct extract_options *options, const struct period *period,
                   struct capsule **out, struct error *err);

#endif
