/* Diagnoses problems in a text that its author cannot see, such as a wrong encoding, tabs or special space characters.
 *
 * A parser's own error points to where the grammar failed, which is often on a later line than the cause. These
 * functions are called only after such an error. */
#pragma once

#include "base/error.h"
#include "base/str.h"

/* The position at which parsing failed. `line` counts from 0, and `column` counts characters. `skipped` is the number
 * of lines of the file that precede the text. */
struct text_place {
    size_t line, column, skipped;
};

/* Checks the encoding of the text. If it is not UTF-8, sets err to a message like "line 8 is not UTF-8: save the file
 * as UTF-8" and returns true. Returns false if the text is UTF-8. */
bool text_fault_encoding(struct str text, size_t skipped, struct error *err);
/* Looks for an invisible cause of a YAML error at `at`, such as a wrong encoding, a control character, or a tab or
 * special space where YAML needs a plain space. If it finds one, it sets err and returns true. */
bool text_fault_yaml(struct str text, struct text_place at, struct error *err);
/* If the text starts with a special character that looks like a space, returns its length in bytes. Otherwise returns
 * 0. */
size_t text_special_space(struct str text);
