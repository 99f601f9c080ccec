/* Runs the exec credential plugin of a kubeconfig, as client-go does. A login may need a person, so the whole process
 * shares each result until it expires or a server rejects it. Any thread may call these functions. */
#pragma once

#include "client/kubeconfig.h"

struct plugin_answer {
    struct str token, cert, key;
    int64_t expires_ms; /* The Unix time, or 0 if the plugin has named none. */
    uint64_t run;       /* The runs of each plugin are numbered from 1. */
};
/* Reads the ExecCredential that a plugin has printed into `packed`, into which *out points. It does no I/O. */
MUST_CHECK int credential_plugin_parse(struct str json, struct buf *packed,
                                       struct plugin_answer *out, struct error *err);

enum plugin_wait {
    PLUGIN_WAIT,
    PLUGIN_POLL, /* The plugin runs in the background, and the caller gets E_BUSY until it has ended. */
};
struct plugin_demand {
    struct str ca;         /* The cluster's CA certificates. */
    uint64_t rejected_run; /* The results of this run and of earlier ones are not reused. */
    enum plugin_wait wait;
};
/* Returns the plugin's credentials, and runs it if necessary. *out points into `packed`. */
MUST_CHECK int credential_plugin_ask(const struct kube_access *a,
                                     const struct plugin_demand *demand, struct buf *packed,
                                     struct plugin_answer *out, struct error *err);
