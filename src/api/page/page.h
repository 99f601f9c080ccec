/* Serves the static files of the web UI (ui/), which are embedded in the binary. Masters and `logship ui` serve them
 * below PAGE_ROOT. The files contain no cluster data, so they need no authentication; the web UI then requests its data
 * with the user's credentials. */
#pragma once

#include "base/str.h"

#define PAGE_ROOT "/logship/ui/"

struct http_exchange;
struct request;

/* Responds with the file that `path` names. */
void page_reply(struct http_exchange *x, struct str path);
/* Returns whether this build contains the web UI. It is left out if npm was not available (see scripts/build-page). */
bool page_exists(void);
void serve_page(struct request *r);
