/* Resolves a path for the file broker. The master can put symbolic links into its own directories, so the broker
 * follows each link itself, and holds each directory by a descriptor. */
#pragma once

#include <limits.h>
#include <sys/types.h>

struct broker_lookup {
    uid_t master;      /* No link of this user is followed, unless the user is root. */
    bool follows_last; /* Whether a link in the last component is followed. */
    /* Whether root has chosen the path. If not, the master could have renamed one of root's links to fit it, so no link
     * in a directory of the master is followed. */
    bool is_named;
};

/* An entry of a directory, which need not exist. Callers must not follow it if it is a link. */
struct broker_place {
    int dir;
    char name[NAME_MAX + 1];
    bool is_below_master; /* Some directory on the way belongs to the master. */
};

/* Returns 0 or an errno, which is BROKER_REFUSED for a link that may not be followed. After success, the caller closes
 * out->dir. */
int broker_place_open(const char *path, const struct broker_lookup *lookup,
                      struct broker_place *out);
