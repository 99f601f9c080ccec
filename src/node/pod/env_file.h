/* Reads the files that fileKeyRef names. Their syntax is a subset of the shell's: lines of the form NAME='value',
 * where the value is literal and may span lines, along with blank lines and # comments. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "base/error.h"
#include "base/str.h"

enum { ENV_FILE_MAX = 1 << 20 };

/* Replaces the contents of `value` with the first value of `key`. Returns E_NOTFOUND if there is none, and E_INVALID
 * for a syntax error up to that point. Errors name the line but never quote it, because it may hold a secret. */
MUST_CHECK int env_file_find(struct str text, struct str key, struct buf *value, struct error *err);
