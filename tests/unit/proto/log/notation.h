/* A notation for msgpack that can express binary values and damage, which JSON cannot.
 *
 *   nil true -7 word 'two words'   scalars
 *   [1 2] {key value}              an array and a map
 *   <1 {}>                         a bin that holds the encoded values
 *   @{}                            a bin that holds the digest of the encoded value
 *   #c1ff                          these bytes, which count as one element
 *   *300                           a string of this length
 *
 * All results stay valid until notation_free, which is meant to be the teardown of the group. */
#pragma once

#include "base/mem.h"
#include "proto/object/doc.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>

#include <cmocka.h>

static struct buf notation_blocks, notation_docs;

static inline void notation_put_word(const char *word, struct buf *out)
{
    int64_t number;
    if (*word == '#') {
        for (word++; *word; word += 2)
            buf_putc(out, (char)strtol((char[]){word[0], word[1], 0}, NULL, 16));
    } else if (*word == '*') {
        size_t n = strtoul(word + 1, NULL, 10);
        mp_put_str_head(out, n);
        memset(buf_reserve(out, n), 'x', n);
        out->len += n;
    } else if (!strcmp(word, "nil")) {
        mp_put_nil(out);
    } else if (!strcmp(word, "true") || !strcmp(word, "false")) {
        mp_put_bool(out, *word == 't');
    } else if (str_to_i64(str_of(word), &number)) {
        mp_put_int(out, number);
    } else {
        mp_put_z(out, word);
    }
}

/* Appends the next value. Returns false at the end of a container or of the text. */
static inline bool notation_put(const char **at, struct buf *out)
{
    buf_auto struct buf inner = BUF_INIT;
    *at += strspn(*at, " ");
    char first = *(*at)++;
    if (strchr("]}>", first)) return false;
    if (strchr("[{<", first)) {
        uint32_t count = 0;
        while (notation_put(at, &inner)) count++;
        if (first == '[') mp_put_array(out, count);
        if (first == '{') mp_put_map(out, count / 2);
        if (first == '<') mp_put_bin_head(out, inner.len);
        buf_append(out, inner.data, inner.len);
    } else if (first == '@') {
        notation_put(at, &inner);
        const struct digest digest = digest_of(inner.data, inner.len);
        mp_put_bin(out, &digest, sizeof digest);
    } else if (first == '\'') {
        size_t n = strcspn(*at, "'");
        mp_put_str(out, (struct str){*at, n});
        *at += n + 1;
    } else {
        size_t n = strcspn(*at, " ]}>");
        buf_append(&inner, *at - 1, n + 1);
        notation_put_word(inner.data, out);
        *at += n;
    }
    return true;
}

/* The result has its own allocation of the exact size, so that a sanitizer reports any read beyond it. */
__attribute__((format(printf, 1, 2))) static inline struct str packed(const char *format, ...)
{
    buf_auto struct buf text = BUF_INIT, out = BUF_INIT;
    va_list args;
    va_start(args, format);
    buf_vprintf(&text, format, args);
    va_end(args);
    for (const char *at = str_not_null(text.data); notation_put(&at, &out);) continue;
    if (!out.len) return STR("");
    char *block = mem_copy(out.data, out.len);
    buf_append(&notation_blocks, &block, sizeof block);
    return (struct str){block, out.len};
}

static inline struct mp notation_value(struct str bytes)
{
    return mp_read(bytes.p, bytes.n);
}
#define packed_value(...) notation_value(packed(__VA_ARGS__))

/* Takes over the reference. */
static inline struct doc *notation_keep(struct doc *d)
{
    assert_non_null(d);
    buf_append(&notation_docs, &d, sizeof(struct doc *));
    return d;
}
/* The text is in the form of doc_store, so it can describe an erased document. */
#define packed_doc(...) notation_keep(doc_load(packed(__VA_ARGS__)))

static inline void notation_print(const char *label, struct str bytes)
{
    buf_auto struct buf text = BUF_INIT;
    for (size_t i = 0; i < bytes.n; i++) {
        unsigned char c = (unsigned char)bytes.p[i];
        buf_printf(&text, c >= ' ' && c <= '~' ? "%c" : "\\%02x", c);
    }
    print_error("%s %.*s\n", label, STR_ARGS(buf_str(&text)));
}

static inline bool notation_matches(struct str got, struct str expected)
{
    if (str_eq(got, expected)) return true;
    notation_print("got     ", got);
    notation_print("expected", expected);
    return false;
}
#define assert_packed(got, ...) assert_true(notation_matches(got, packed(__VA_ARGS__)))
#define assert_text(got, text)  assert_true(notation_matches(got, str_of(text)))

static inline int notation_free(void **state)
{
    (void)state;
    for (size_t i = 0; i < notation_blocks.len / sizeof(char *); i++)
        mem_free(((char **)notation_blocks.data)[i]);
    for (size_t i = 0; i < notation_docs.len / sizeof(struct doc *); i++)
        doc_unref(((struct doc **)notation_docs.data)[i]);
    buf_free(&notation_blocks);
    buf_free(&notation_docs);
    return 0;
}
