/* Checks that what a server has sent is well-formed. The checks share no code with the server's HTTP and framing, and
 * abort if they fail. */
#pragma once

#include "base/str.h"

/* `has_head` says that one of the requests may have had the method HEAD. */
void responses_check_http1(struct str received, bool has_head);
void responses_check_http2(struct str received);
/* Checks frames of a link (net/link/link.h). */
void responses_check_frames(struct str received);
