/* Searches messages, field paths and values for words and names. These functions do no I/O. */
#pragma once

#include "base/map.h"
#include "base/word_match.h"
#include "proto/codec/mp_search.h"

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
/* Appends the words of a text in lower case, with a space before and after each. A capital after a small letter starts
 * a word, so that "readinessProbe" and "READINESS_PROBE" give the same result. */
void text_put_words(struct str text, struct buf *out);
/* These return whether such words, or those of any text, contain one of the phrases, which "|" separates. */
bool words_have_phrase(struct str words, const char *phrases);
bool text_has_phrase(struct str text, const char *phrases);
/* Appends the lines that are neither blank nor frames of a stack trace of Go, Java, Node.js or Python. */
void text_put_without_frames(struct str text, struct buf *out);
/* Appends the words that `other` lacks, from the lines that only `value` has. With `with_settings`, the first word of
 * such a line in a file counts too. Returns whether there is such a line, apart from comments and empty lines. */
bool put_own_words(struct mp value, struct mp other, bool with_settings, struct buf *out);

/* Returns whether the text has a distinctive word of these names that `except` lacks, as "pool exhausted" has of
 * DB_POOL_SIZE, and whether it has all their longer words. */
enum allusion { ALLUDES_NOT, ALLUDES_PARTLY, ALLUDES_FULLY };
enum allusion text_alludes(struct str text, struct str names, struct str except);
/* Returns whether the text has this number, with or without a unit, and not as a part of a time or an address. */
bool text_has_number(struct str text, struct str digits);
