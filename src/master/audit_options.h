/* Options for a master's Kubernetes audit log: what is recorded, and where it is sent. Everything that the pointers
 * refer to must stay valid while the master runs. */
#ifndef LOGSHIP_MASTER_AUDIT_OPTIONS_H
#define LOGSHIP_MASTER_AUDIT_OPTIONS_H

#include <stddef.h>
#include <stdint.h>

struct tls_config;

/* An HTTP server that receives audit events in batches. */
struct audit_webhook_options {
    const char *address; /* The server's host:port, or NULL if there is no webhook. */
    const char *target;  /* The URL path. */
    const char *headers; /* Additional header lines, such as credentials, or NULL. */
    /* The name expected in the server's certificate, or NULL for the host in `address`. */
    const char *tls_name;
    struct tls_config *tls; /* The TLS configuration, or NULL for plain HTTP. */
    size_t batch_max;       /* The maximum number of events in a batch. 0 means 400. */
    unsigned batch_wait_ms; /* How long to wait for a full batch. 0 means 30 s. */
    size_t buffer_max;      /* The maximum number of queued events. 0 means 10,000. */
};

struct audit_options {
    const char *policy_file; /* The audit policy file, or NULL to disable the audit log. */
    const char *log_path;    /* The log file, "-" for standard output, or NULL for neither. */
    uint64_t log_bytes_max;  /* The size at which the file is rotated. 0 means 100 MiB. */
    unsigned log_days_max;   /* How many days rotated files are kept. 0 means forever. */
    unsigned log_backup_max; /* How many rotated files are kept. 0 means no limit. */
    struct audit_webhook_options webhook;
};

#endif
