/* The text of an HTTP/1.1 status line. */
#pragma once

/* Returns the reason phrase, such as "Not Found", or "Unknown" for a code that has none. */
const char *http1_status_text(int status);
