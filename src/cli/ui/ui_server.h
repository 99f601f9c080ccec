/* The server of `logship ui`: gives the page to the browser of this user, and passes its requests on to a
 * master with the user's credentials. */
#ifndef LOGSHIP_CLI_UI_UI_SERVER_H
#define LOGSHIP_CLI_UI_UI_SERVER_H

#include "cli/access/access.h"

struct uv_loop_s;
struct ui_server;

struct ui_server_options {
    struct uv_loop_s *loop;
    const struct access_options *access;
    unsigned port;    /* on 127.0.0.1; 0: any free one */
    const char *view; /* what the page shows at first: the part of a link behind '#'; or NULL */
};

int ui_server_start(struct ui_server **out, const struct ui_server_options *options,
                    struct error *err);
const char *ui_server_link(const struct ui_server *s);    /* with the secret */
const char *ui_server_cluster(const struct ui_server *s); /* the master's URL */

#endif
