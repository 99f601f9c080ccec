/* Brings a data directory into the role that its site file demands, before the master's core opens it. */
#pragma once

#include "base/host.h"
#include "history/sites/site_file.h"
#include "store/store.h"

/* The outcome of site_start. */
struct site_start {
    /* The content of the site file. Its view is empty if the directory has none. */
    struct site_file file;
    bool has_founded; /* The standby master has just become a voter. */
};

/* Finishes a rewind, gives a standby master its key, and makes a founder a voter. It also sets the directory's identity
 * to `identity`, or checks it. If the master has another ID by now, identity->server_id receives it. Only the
 * simulation clears `keeps_lost`. */
int site_start(struct store *s, const char *dir, struct store_identity *identity, struct host *host,
               bool keeps_lost, struct site_start *out, struct error *err);
/* Returns a random ID for a branch or key for a standby master. */
uint64_t site_random_id(struct host *host);
/* Makes the log continue after the keyframe of this revision, which was received from another site, and removes the
 * older keyframes. It has the threading rules of store_reset. */
int site_install_keyframe(struct store *s, uint64_t revision, struct error *err);
