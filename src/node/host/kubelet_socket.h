/* Manages the sockets named kubelet.sock, at which device plugins and monitoring agents expect a kubelet.
 *
 * A real kubelet may use the same directory, and its socket must be respected even while it is stopped. An agent's
 * socket is told apart by its second name, logship.sock, which is a hard link. */
#pragma once

#include "base/error.h"

/* Returns whether the directory has a kubelet.sock that no agent has created. */
bool kubelet_socket_is_foreign(const char *dir);
/* Creates the directory, removes all sockets in it, and stores a new listening socket in *fd. Plugins register again
 * when they notice either change. The caller must have ruled out that a kubelet uses the directory. */
MUST_CHECK int kubelet_socket_listen(const char *dir, int *fd, struct error *err);
/* Removes the agent's socket, which an older version would take for that of a kubelet. */
void kubelet_socket_remove(const char *dir);
