/* Searches a value at any depth. Unlike a search of its bytes, this never takes a key or a length for text. */
#pragma once

#include "proto/codec/mp.h"

/* Returns whether a map at any depth of the value has this key. Unless `texts` is NULL, its value must be one of these
 * strings, which "|" separates. */
bool mp_has_member(struct mp value, const char *key, const char *texts);
/* Returns whether the value, or any value within it, equals `part`. */
bool mp_has_part(struct mp value, struct mp part);
/* Returns whether the value, or any value within it, is a string that contains the text. */
bool mp_has_text(struct mp value, struct str text);
