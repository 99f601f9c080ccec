/* Shows the progress and the retries of downloads on standard error. A terminal gets one line that is redrawn, and a
 * log gets a line every few seconds. A short download prints nothing. */
#pragma once

struct archive;

/* Makes an open archive show its downloads, and retry failed requests for minutes. */
void download_display_attach(struct archive *a);
