/* The local server of `logship ui`. It serves the web UI to the user's browser, and forwards the UI's requests to a
 * master with the user's credentials. */
#pragma once

#include "client/recorded_cluster.h"

struct ui_server;

struct ui_server_options {
    struct uv_loop_s *loop;  /* NULL means the default loop. */
    struct session *session; /* It must outlive the server. */
    /* If the session leads to a recording, undo and restore write to this cluster. `access` opened the session. */
    struct recorded_cluster source;
    struct access_options access;
    unsigned port; /* The port on 127.0.0.1, or 0 for any free port. */
    /* The view that the web UI shows first, as the part of a link after '#', or NULL for the default. */
    const char *view;
};

int ui_server_start(struct ui_server **out, const struct ui_server_options *options,
                    struct error *err);
/* Returns the URL to open in the browser, which includes the secret. */
const char *ui_server_link(const struct ui_server *s);
/* Serves requests until the process is stopped. */
void ui_server_run(struct ui_server *s, bool opens_browser);
