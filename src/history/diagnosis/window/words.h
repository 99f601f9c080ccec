/* Searches messages, field paths and values for words and names. These functions do no I/O. */
#pragma once

#include "base/map.h"
#include "proto/codec/mp.h"

/* Returns whether the text contains any of these parts, which "|" separates. */
bool text_has(struct str text, const char *parts);
/* Returns whether the text contains the name as a whole word. */
bool text_names(struct str text, struct str name);
/* Returns the rest of the text after the first occurrence of `part`, or an empty string. */
struct str text_after(struct str text, const char *part);
/* Stores the next run of letters, digits and `extra` characters in *word, and advances *rest past it. */
bool text_next_word(struct str *rest, const char *extra, struct str *word);
/* Adds the words of a text to a set, in which "-", "_" and "." are part of a word. The set points into the text. */
void text_add_words(struct str text, struct map *words);
/* Returns the member `message` of a status, condition or Event, cut to a size that is cheap to search. */
struct str message_of(struct mp map);
/* Appends all strings and integers in the value, one per line. */
void value_put_text(struct mp value, struct buf *out);
