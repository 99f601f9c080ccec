/* Shortens text without breaking a character. Text that is not UTF-8 cannot be stored in the log or in a keyframe. */
#pragma once

#include <stddef.h>
#include <string.h>

/* Returns the length of the first n bytes without a last character that lacks some of its bytes. */
static inline size_t utf8_whole_length(const char *text, size_t n)
{
    for (size_t have = 1; have <= 3 && have <= n; have++) {
        const unsigned char byte = (unsigned char)text[n - have];
        if ((byte & 0xc0) == 0x80) continue;
        const size_t needed = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : byte >= 0xc0 ? 2 : 1;
        return have < needed ? n - have : n;
    }
    return n;
}

/* Removes the incomplete character that a function such as snprintf may have left at the end of a text. */
static inline void utf8_mend_end(char *text)
{
    text[utf8_whole_length(text, strlen(text))] = '\0';
}
