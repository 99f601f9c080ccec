/* `logship backup --server`: GET /logship/backup from a master. */
#ifndef LOGSHIP_CLI_COMMANDS_BACKUP_FROM_SERVER_H
#define LOGSHIP_CLI_COMMANDS_BACKUP_FROM_SERVER_H

#include "base/error.h"

struct backup_writer;
struct tls_config;

struct backup_server {
    const char *url;              /* as messages name it */
    const char *address, *prefix; /* HOST:PORT, and what all paths begin with */
    struct tls_config *tls;
    const char *tls_name, *headers; /* or NULL */
};
/* since: a revision or a time, or NULL. */
int backup_from_server(const struct backup_server *from, const char *since,
                       struct backup_writer *to, struct error *err);

#endif
