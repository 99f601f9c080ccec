/* Classifies the output of a failing program. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/str.h"

/* The classes are bits, so that a table can say which of them a setting can cause. */
enum failure_class {
    FAILURE_UNKNOWN = 0,
    FAILURE_DNS = 1 << 0,
    FAILURE_CERTIFICATE = 1 << 1,
    FAILURE_LOGIN = 1 << 2,
    FAILURE_DENIED = 1 << 3,
    FAILURE_UNREACHABLE = 1 << 4,
    FAILURE_TIMEOUT = 1 << 5,
    FAILURE_SERVER = 1 << 6, /* A server responded with an error. */
    FAILURE_DISK = 1 << 7,
    FAILURE_MEMORY = 1 << 8,
    FAILURE_EXHAUSTED = 1 << 9, /* The process has run out of descriptors, threads or the like. */
    FAILURE_FILE = 1 << 10,
    FAILURE_PORT = 1 << 11,
    FAILURE_IMAGE = 1 << 12, /* The program or one of its libraries cannot be loaded. */
    FAILURE_SETTING = 1 << 13,
    FAILURE_BUG = 1 << 14,

    FAILURES_REMOTE = FAILURE_DISK - 1,
    FAILURES_LOCAL = (2 * FAILURE_BUG - 1) & ~FAILURES_REMOTE,
    FAILURES_ALL = FAILURES_REMOTE | FAILURES_LOCAL
};
const char *failure_class_word(enum failure_class class);

/* Returns the class of the last error in a log. It appends the log's text to `text`, with JSON decoded and without
 * stack frames, and fills `errors` with the lines that belong to errors. */
enum failure_class failure_classify(struct str log, struct buf *text, struct buf *errors);

/* Appends the distinctive words from the last lines of such a `text`, which may be the program's complaint in any
 * language. A routine line ends them, and lines that only list settings are left out. */
void failure_put_last_words(struct str text, struct buf *out);
