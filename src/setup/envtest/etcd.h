/* The stand-in for etcd. It passes envtest's health check, and tells the API server to keep its log in etcd's data
 * directory. Objects thus live as long as they do with the real programs: they survive a restart of the API server. */
#pragma once

#include "base/error.h"
#include "base/str.h"

struct envtest_storage {
    const char *dir;
    bool no_sync;
    unsigned max_request_bytes; /* The value of --max-request-bytes, or 0 without that option. */
};

/* Serves at the URL until a signal ends the process. It returns only an error. */
MUST_CHECK int envtest_etcd_run(const char *url, struct envtest_storage storage, struct error *err);
/* Asks the server at the URL for its storage. If that is a real etcd, *out stays unchanged. */
MUST_CHECK int envtest_etcd_ask(const char *url, struct envtest_storage *out, struct error *err);
