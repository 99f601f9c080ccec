/* The text of an HTTP/1.1 status line. */
#ifndef LOGSHIP_NET_HTTP1_HTTP1_STATUS_H
#define LOGSHIP_NET_HTTP1_HTTP1_STATUS_H

#include <stdbool.h>

/* Returns the reason phrase, such as "Not Found", or "Unknown" for a code that has none. */
const char *http1_status_text(int status);

#endif
