/* The options of a master for OpenID Connect and for the issuer of service account tokens. They have the names and the
 * meaning of kube-apiserver's options. */
#ifndef LOGSHIP_CLI_MASTER_AUTHENTICATION_ARGS_H
#define LOGSHIP_CLI_MASTER_AUTHENTICATION_ARGS_H

#include "cli/options/options.h"
#include "master/authentication_options.h"

extern struct option_rows authentication_rows;

/* Checks the parsed options, configures the issuer of service account tokens for this process, and fills in *out.
 * Prints an error and returns false if the options or the files that they name are invalid. */
bool authentication_args_read(const char *verb, struct authentication_options *out);
/* Replaces the parsed options with those that `value` returns by name, and then checks them in the same way. */
bool authentication_args_check(const char *verb,
                               const char *(*value)(const void *ctx, const char *name),
                               const void *ctx);
/* Appends the options that were given and that a joining master inherits, which are those that name no file. */
void authentication_args_put_shared(struct arg_list *out);

#endif
