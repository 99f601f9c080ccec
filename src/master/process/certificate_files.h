/* Reloads renewed certificates without a restart of the master, and reports their expiry times to the core. Use it only
 * on the core thread. */
#pragma once

#include "master/core.h"

struct tls_config;

enum { CERTIFICATE_CONFIGS = 3, CERTIFICATE_LOOK_MS = 2000 };

struct certificate_files {
    /* The TLS configurations to reload. All are built from the --cert, --key and --ca files. */
    struct tls_config *configs[CERTIFICATE_CONFIGS];
    uint64_t due_ms;
};

/* Call this on every heartbeat. */
void certificate_files_tick(struct certificate_files *f, struct core *core);
