/* The error handling convention of the whole codebase.
 *
 * A function that can fail returns an int, which is 0 on success and one of the negative codes below on failure. If the
 * caller will need a message, the function also fills in `struct error *err`, which may be NULL. Callers add context
 * with error_wrap as the error propagates, so that the user reads "segment 00000012: record 88123: checksum mismatch"
 * instead of an errno. Output parameters are not modified on failure. */
#pragma once

#include "base/must_check.h"

#define ERROR_CODES(X)                                                                             \
    X(E_INVALID, -1, "invalid input")                                                              \
    X(E_NOTFOUND, -2, "not found")                                                                 \
    X(E_EXISTS, -3, "already exists")                                                              \
    X(E_CONFLICT, -4, "conflict")                                                                  \
    X(E_CORRUPT, -5, "data is damaged")                                                            \
    X(E_IO, -6, "input/output error")                                                              \
    X(E_FULL, -7, "no space left")                                                                 \
    X(E_TIMEOUT, -8, "timed out")                                                                  \
    X(E_BUSY, -9, "busy, try again")                                                               \
    X(E_TOOBIG, -10, "too large")                                                                  \
    X(E_DENIED, -11, "not allowed")                                                                \
    X(E_NOTLEADER, -12, "not the leader")                                                          \
    X(E_UNKNOWN, -13, "outcome unknown")                                                           \
    X(E_CLOSED, -14, "closed")                                                                     \
    X(E_LOCKED, -15, "in use by another process")                                                  \
    X(E_GONE, -16, "no longer available")                                                          \
    X(E_UNSUPPORTED, -17, "not supported")

enum {
#define X(name, value, text) name = value,
    ERROR_CODES(X)
#undef X
};

struct error {
    int code;
    char text[400];
};

/* Stores the code and the formatted message in err. It returns the code, so that a function can fail in one line with
 * `return error_set(err, E_INVALID, "...")`. */
int error_set(struct error *err, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prepends the formatted context and ": " to the message in err, and returns the code. */
int error_wrap(struct error *err, int code, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Returns the generic description of a code, such as "data is damaged". */
const char *error_string(int code);

/* Returns `code`. The error_set and error_wrap macros call it to show compilers and static analyzers, which cannot see
 * the function bodies, that the result equals the code. */
static inline int error_same(int code, int filled)
{
    (void)filled;
    return code;
}
#define error_set(err, code, ...)  error_same((code), (error_set)((err), (code), __VA_ARGS__))
#define error_wrap(err, code, ...) error_same((code), (error_wrap)((err), (code), __VA_ARGS__))
