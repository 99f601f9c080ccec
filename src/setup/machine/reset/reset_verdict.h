/* Decides whether a machine's master may be reset, from what the cluster reports about its members. It does no I/O. */
#pragma once

#include "base/buf.h"
#include "proto/codec/mp.h"
#include "setup/machine/checks/presence.h"

/* What the masters of all sites have said. It is all zeros if the cluster has only one site. */
struct site_answers {
    bool follows, has_copy; /* These describe this machine's master, as in its site file. */
    bool keeps_lost;        /* It keeps changes that a promotion has lost. */
    unsigned followers;     /* The number of masters of other sites that it lists. */
    /* Each of these is the API address of a master that has responded, or NULL: a voter with a leader on this master's
     * branch or a later one, a master of another site that serves the log, and a master of a restored cluster. */
    const char *leading, *copy, *restored;
    bool is_superseded; /* `leading` is on a later branch. */
};

struct membership_view {
    const char *name; /* The name of this machine's master, such as "m2". */
    /* The hosts that this master's options give as its address. The array is NULL-terminated. */
    const char *const *hosts;
    bool has_data;
    bool knows_others;  /* The machine's own files name other masters. */
    struct mp masters;  /* A response of /logship/masters, or MP_END if no master has responded. */
    bool is_from_other; /* The response comes from another master. */
    struct site_answers sites;
    enum presence presence;
    const char *address; /* The address that the cluster has for this master. */
};

enum reset_verdict {
    RESET_NO_MEMBER,  /* The machine has no voting master, or the cluster has already removed it. */
    RESET_LEAVES,     /* The other masters can remove this one and keep their quorum. */
    RESET_LAST,       /* The cluster has no other voting master. */
    RESET_LAST_VOTER, /* It has none, but another site has a copy and can be promoted. */
    /* No master responds, but this one has no data that a quorum could depend on. */
    RESET_EMPTY,
    RESET_COPY, /* The master runs on another machine, of which this one is a copy. */
    RESET_REFUSED,
};
/* Returns the verdict, and appends its consequence to `why`. For RESET_REFUSED, that is the cause and the fix. */
enum reset_verdict reset_verdict_of(const struct membership_view *view, struct buf *why);
