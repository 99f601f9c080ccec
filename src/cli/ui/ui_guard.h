/* Who may use the cluster through `logship ui`: only the page, opened with the secret that the command
 * printed. Pure.
 *
 * The server listens on loopback, where other users of the machine and every web site that the browser
 * shows could reach it. Neither knows the secret. A site whose name leads to 127.0.0.1 is recognized by the
 * Host header, and one that sends requests elsewhere by Origin. */
#ifndef LOGSHIP_CLI_UI_UI_GUARD_H
#define LOGSHIP_CLI_UI_UI_GUARD_H

#include "base/str.h"

enum { UI_SECRET_TEXT = 65 };

struct ui_caller { /* headers; p == NULL: not given */
    struct str host, origin, authorization;
};

/* Why the request is refused, as a text for the user; NULL: it may pass. */
const char *ui_guard_page(const struct ui_caller *c);                    /* the page's own files */
const char *ui_guard_api(const struct ui_caller *c, const char *secret); /* UI_SECRET_TEXT */
/* A request for another protocol, which has passed ui_guard_api: only the page's own WebSocket to a shell may. Browsers
 * let every site open WebSockets to any address, but always name that site. */
const char *ui_guard_upgrade(const struct ui_caller *c, struct str path, bool websocket);

#endif
