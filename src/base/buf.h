/* A growable byte buffer, owned by one thread at a time. Every append leaves a NUL at data[len], so that text can be
 * printed. Emptying the buffer does not write a NUL. */
#pragma once

#include "base/str.h"

#include <stdarg.h>

struct buf {
    char *data;
    size_t len;
    size_t cap;
};

#define BUF_INIT ((struct buf){0})
/* Returns the contents as a slice, which is valid until the buffer is next modified. */
static inline struct str buf_str(const struct buf *b)
{
    return (struct str){b->data, b->len};
}

/* Ensures that there is space for `extra` more bytes, and returns a pointer to the end of the contents. */
char *buf_reserve(struct buf *b, size_t extra);
void buf_append(struct buf *b, const void *bytes, size_t n);
static inline void buf_puts(struct buf *b, const char *text)
{
    /* This function is inline so that the compiler can compute the length of a string literal. */
    buf_append(b, text, strlen(text));
}
/* Appends the number in decimal. This is faster than buf_printf, which matters for long lists full of numbers. */
void buf_put_int(struct buf *b, int64_t n);
void buf_put_uint(struct buf *b, uint64_t n);
void buf_putc(struct buf *b, char c);
void buf_printf(struct buf *b, const char *format, ...) __attribute__((format(printf, 2, 3)));
void buf_vprintf(struct buf *b, const char *format, va_list args);
void buf_consume(struct buf *b, size_t n); /* Removes n bytes from the front of the buffer. */
void buf_clear(struct buf *b);             /* Empties the buffer but keeps its memory. */
void buf_free(struct buf *b);
/* Returns the contents as a NUL-terminated string and leaves the buffer empty. The caller frees the result with
 * mem_free. */
char *buf_detach(struct buf *b);
#define buf_auto __attribute__((cleanup(buf_free)))
