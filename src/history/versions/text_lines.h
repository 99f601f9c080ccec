/* Texts as lines, and which lines two versions of a text have in common. Pure. */
#ifndef LOGSHIP_HISTORY_VERSIONS_TEXT_LINES_H
#define LOGSHIP_HISTORY_VERSIONS_TEXT_LINES_H

#include "base/str.h"

struct text_lines {
    struct str *items; /* slices of the text, without their newlines */
    size_t count, cap;
};
struct text_lines text_lines_of(struct str text);
void text_lines_free(struct text_lines *l);
#define text_lines_auto __attribute__((cleanup(text_lines_free)))

#define LINE_IS_NEW UINT32_MAX
/* For each line of `newer` its index in `older`, or LINE_IS_NEW; the caller frees the array. They are a longest common
 * subsequence. Where thousands of lines lie between the first and the last difference, a line is new only if `older`
 * has it nowhere there. */
uint32_t *text_lines_match(const struct text_lines *older, const struct text_lines *newer);

#endif
