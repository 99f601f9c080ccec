/* Finds or creates the key of a recording's digests. Whoever has both the key and the log can test guesses of a
 * password, so the key is kept outside the recording's directory where that is possible. */
#pragma once

#include "recorder/secrets/redact.h"

/* `dir` is the recording's directory, which must exist, and `file` is the value of --digest-key or NULL. If there is
 * something that the user should know, a sentence is appended to `warning`. */
MUST_CHECK int digest_key_load(const char *dir, const char *file,
                               unsigned char key[DIGEST_KEY_BYTES], struct buf *warning,
                               struct error *err);
