/* Downloads a backup from a master with GET /logship/backup, for `logship backup --server`. */
#pragma once

#include "base/error.h"

struct backup_writer;
struct tls_config;

struct backup_server {
    const char *url; /* The server's URL, as error messages show it. */
    /* The server's HOST:PORT, and the prefix of all request paths. */
    const char *address, *prefix;
    struct tls_config *tls;
    /* The server name for TLS and additional HTTP headers. Either may be NULL. */
    const char *tls_name, *headers;
};
/* Streams the backup into `to`. `since` is the revision or time from which to include history, or NULL for all of
 * it. */
int backup_from_server(const struct backup_server *from, const char *since,
                       struct backup_writer *to, struct error *err);
