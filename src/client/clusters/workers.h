/* Runs a query against all sites at once, each in a child process. A process can be killed wherever it is stuck, even
 * in a DNS lookup or a credential plugin, and a subcommand can print there as it does for a single cluster. */
#pragma once

#include "client/clusters/sites.h"
#include "client/past/past_cli.h"

/* Runs in the child process, where the `struct past_cli` is connected to the site. Returns an error, or the exit status
 * of a command that succeeded. It may also execute another program, whose exit status then counts. */
typedef int site_work_fn(void *ctx, struct error *err);

/* Fills in the report, output and messages of each site, and assesses them. A site that has not responded within
 * p->connect_timeout is unreachable. */
void sites_query(struct past_cli *p, struct site_list *l, site_work_fn *work, void *ctx);
/* Runs `work` for the sites that are their own source, even if they cannot be reached yet, and passes their output on
 * as it arrives. Returns when all have ended, or after SIGINT or SIGTERM, with the number that failed. */
size_t sites_stream(struct past_cli *p, struct site_list *l, site_work_fn *work, void *ctx);
/* Prints the complete lines of the site's messages to stderr, each after the site's name, and removes them. */
void site_print_messages(struct site *s);
/* Writes a msgpack document as the output of the site whose work is running. */
void site_reply(const struct buf *document);
