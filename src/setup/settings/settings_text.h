/* Formats the responses of /logship/settings for people. This module does no I/O. */
#pragma once

#include "proto/codec/mp.h"

/* Appends a document as msgpack, in the form of a settings file. `legacy_behavior` may be NULL. */
void settings_put_shown(struct mp document, const char *legacy_behavior, bool with_secrets,
                        struct buf *packed);
/* Appends the lines in which two documents differ, without any secret value. */
void settings_put_diff(struct mp before, struct mp after, struct buf *out);
/* Appends one line, beginning with `prefix`, about the adopted settings and about each way in which masters deviate
 * from the stored settings. `state` is the response to a GET. */
void settings_put_notes(struct mp state, const char *prefix, struct buf *out);
