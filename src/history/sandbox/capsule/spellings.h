/* Lists the ways in which a person's name is commonly written in object names, labels and messages. These functions do
 * no I/O. */
#pragma once

#include "base/str.h"

/* Writes the text.n bytes of the lowercase text to `out`. It knows the letters of ASCII and Latin-1. */
void spellings_lower(struct str text, char *out);
/* Calls `fn` with the spellings of a lowercase name such as "jörg.meier": jörg-meier, joerg_meier, meier-jorg,
 * jorgmeier, jmeier, meier and so on. Some may be repeated. */
void spellings_each(struct str name, void (*fn)(void *ctx, struct str spelling), void *ctx);
