/* Lists that come in several answers. */
#ifndef LOGSHIP_CLI_PAST_ASK_PAST_LIST_H
#define LOGSHIP_CLI_PAST_ASK_PAST_LIST_H

#include "cli/past/ask/past_cli.h"

/* Asks for the list at `target` (with a query or without) until it has `limit` items (0: all), and
 * appends it to out as one document. Its "continue" says that there are more. */
int past_cli_list(struct past_cli *p, const char *target, unsigned long long limit, struct buf *out,
                  struct error *err);
/* For a named object of which nothing was found. E_NOTFOUND: the log has no such object at all. */
int past_cli_check_existed(struct past_cli *p, const struct past_target *t, struct error *err);
int past_cli_never_was(const struct past_cli *p, const struct past_target *t, struct mp answer,
                       struct error *err);

#endif
