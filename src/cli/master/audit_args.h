/* The options of `logship master` for Kubernetes' audit log, with the names that kube-apiserver has for them. */
#ifndef LOGSHIP_CLI_MASTER_AUDIT_ARGS_H
#define LOGSHIP_CLI_MASTER_AUDIT_ARGS_H

#include "master/audit_options.h"

#include <stdbool.h>

struct audit_args { /* NULL and 0: not given */
    const char *policy_file, *log_path, *log_format, *webhook_config, *webhook_wait;
    unsigned log_maxsize, log_maxage, log_maxbackup;
    unsigned long long webhook_batch, webhook_buffer;
};

/* Reads the kubeconfig. False: the mistake was printed. */
bool audit_args_read(const struct audit_args *a, struct audit_options *out);
/* Is this policy one? NULL and "" are fine. False: the mistake was printed. */
bool audit_policy_is_valid(const char *verb, const char *file);

#endif
