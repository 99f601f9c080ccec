/* The options of `logship master` for the Kubernetes audit log. They have the same names as in kube-apiserver. */
#ifndef LOGSHIP_CLI_MASTER_AUDIT_ARGS_H
#define LOGSHIP_CLI_MASTER_AUDIT_ARGS_H

#include "master/audit_options.h"

#include <stdbool.h>

struct audit_args { /* The raw option values. An option that was not given is NULL or 0. */
    const char *policy_file, *log_path, *log_format, *webhook_config, *webhook_wait;
    unsigned log_maxsize, log_maxage, log_maxbackup;
    unsigned long long webhook_batch, webhook_buffer;
};

/* Validates the options and converts them into *out, which includes reading the webhook's kubeconfig. Prints an error
 * and returns false if they are invalid. */
bool audit_args_read(const struct audit_args *a, struct audit_options *out);
/* Returns whether `file` holds a valid audit policy, and prints an error if it does not. NULL and "" are accepted. */
bool audit_policy_is_valid(const char *verb, const char *file);

#endif
