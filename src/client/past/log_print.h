/* Prints the events of a log, one per line, for `logship log`. */
#pragma once

#include "client/session.h"

struct log_args {
    const char *dir, *master, *since, *until, *kind, *name, *ns, *request;
    unsigned long long last;
    bool json, follow, lost;
    uint64_t lost_after; /* With --lost and --dir, the last revision that is not lost. */
};

MUST_CHECK int log_from_files(const struct log_args *w, struct error *err);
/* With w->follow, a stream that breaks continues on another master, and no event is lost or repeated. */
MUST_CHECK int log_from_server(struct session *s, const struct log_args *w, struct error *err);
