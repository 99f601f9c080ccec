/* Serves the node's current view of the cluster network on a Unix socket that only root can use, for `logship node
 * explain`. Each connection receives the view in the format of view_file.h and is then closed. */
#pragma once

#include "node/network/view/view.h"

#include <uv.h>

struct view_socket;

/* Starts listening at `path`. Call it on the loop's thread. If the socket cannot be created, it logs a warning and
 * returns NULL. */
struct view_socket *view_socket_open(uv_loop_t *loop, const char *path, const struct view *view);
/* Closes the socket and aborts any responses that slow clients are still reading. The memory is freed once the loop has
 * closed the handles. */
void view_socket_close(struct view_socket *s);

/* Fills a new view from the agent's socket, or from the file if the agent is not running. Returns false if it used the
 * file, which may be a few minutes old. The call blocks. */
MUST_CHECK bool view_fetch(const char *socket, const char *file, struct view *v);
