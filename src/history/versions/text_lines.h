/* Splits a text into lines, and finds the lines that two versions of a text have in common. These functions do no
 * I/O. */
#pragma once

#include "base/str.h"

struct text_lines {
    struct str *items; /* The lines, without their newlines. They point into the text. */
    size_t count, cap;
};
struct text_lines text_lines_of(struct str text);
void text_lines_free(struct text_lines *l);
#define text_lines_auto __attribute__((cleanup(text_lines_free)))

#define LINE_IS_NEW UINT32_MAX
/* Returns an array that gives, for each line of `newer`, its index in `older` or LINE_IS_NEW. The caller frees the
 * array. The matches form a longest common subsequence. If thousands of lines lie between the first and the last
 * difference, order is ignored, and a line is new only if `older` does not have it anywhere in that range. */
uint32_t *text_lines_match(const struct text_lines *older, const struct text_lines *newer);
