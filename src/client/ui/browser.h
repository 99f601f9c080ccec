/* Opens a URL in the user's browser, if there is one. */
#pragma once

struct uv_loop_s;

/* Returns false if there is no graphical session or the browser cannot be launched.
 *
 * `link` is not passed as an argument, because other users can see process arguments. Instead, the browser opens a file
 * that only this user can read and that redirects to `link`. The file is removed after 20 seconds. */
bool browser_open(struct uv_loop_s *loop, const char *link);
