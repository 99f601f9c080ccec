/* Decides whether a machine's master may be reset, from what the cluster reports about its members. It does no I/O. */
#ifndef LOGSHIP_CLI_MACHINE_RESET_RESET_VERDICT_H
#define LOGSHIP_CLI_MACHINE_RESET_RESET_VERDICT_H

#include "base/buf.h"
#include "proto/codec/mp.h"

struct membership_view {
    const char *name; /* The name of this machine's master, such as "m2". */
    /* The hosts that this master's options give as its address. The array is NULL-terminated. */
    const char *const *hosts;
    bool has_data;
    bool knows_others;  /* The machine's own files name other masters. */
    struct mp masters;  /* A response of /logship/masters, or MP_END if no master has responded. */
    bool is_from_other; /* The response comes from another master. */
};

enum reset_verdict {
    RESET_NO_MEMBER, /* The machine has no master, or the cluster has already removed it. */
    RESET_LEAVES,    /* The other masters can remove this one and keep their quorum. */
    RESET_LAST,      /* The cluster has no other voting master. */
    /* No master responds, but this one has no data that a quorum could depend on. */
    RESET_EMPTY,
    RESET_REFUSED,
};
/* Returns the verdict, and appends its consequence to `why`. For RESET_REFUSED, that is the cause and the fix. */
enum reset_verdict reset_verdict_of(const struct membership_view *view, struct buf *why);

#endif
