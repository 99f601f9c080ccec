/* Writes msgpack from a short text, so that tables can hold frames that the product would never write. */
#pragma once

#include "raft/captured_log.h"
#include "raft/state/quorum_state.h"

#include <stdlib.h>

/* The configuration of one voter with the ID 1 and the address "a". */
#define ONE_VOTER  "<1 1 z7 1 z7 97 0 1 z4>"
#define ONE_MEMBER "[1 2 3 -4 1 3 [[3 3 1 0 <97>]]]"

/* The text has numbers, t and f, n for nil, 'strings', [arrays] and <bins>. Within a bin, a number is one byte, and zN
 * stands for N zeros. Returns the number of values before the closing bracket. */
static inline uint32_t put_values(const char **at, bool is_bin, struct buf *out)
{
    uint32_t count = 0;
    for (char c; (c = **at) && ++*at && c != ']' && c != '>'; count += c != ' ') {
        buf_auto struct buf inner = BUF_INIT;
        if (c == '[' || c == '<') {
            uint32_t n = put_values(at, c == '<', &inner);
            if (c == '[')
                mp_put_array(out, n);
            else
                mp_put_bin_head(out, inner.len);
            if (inner.len) buf_append(out, inner.data, inner.len);
        } else if (c == '\'') {
            size_t n = strcspn(*at, "'");
            mp_put_str(out, (struct str){*at, n});
            *at += n + 1;
        } else if (c == 'z') {
            size_t n = strtoul(*at, (char **)at, 10);
            mem_auto char *zeros = mem_zalloc(n);
            buf_append(out, zeros, n);
        } else if (c == 't' || c == 'f') {
            mp_put_bool(out, c == 't');
        } else if (c == 'n') {
            mp_put_nil(out);
        } else if (c != ' ') {
            int64_t number = strtoll(*at - 1, (char **)at, 10);
            if (is_bin)
                buf_putc(out, (char)number);
            else
                mp_put_int(out, number);
        }
    }
    return count;
}

/* The result is valid until the next call. */
static inline struct str frame_of(const char *text)
{
    static struct buf frame;
    buf_clear(&frame);
    put_values(&text, false, &frame);
    return buf_str(&frame);
}

/* Returns the bytes of a text that is one bin. */
static inline struct str bytes_of(const char *text)
{
    struct str frame = frame_of(text);
    return mp_read(frame.p, frame.n).s;
}

struct frame_case {
    const char *text;
    const char *cause; /* A part of the error message, or NULL if the frame is valid. */
};
typedef int frame_reader(struct str frame, struct error *err);

static inline void check_frames(frame_reader *reader, const struct frame_case *cases, size_t count)
{
    for (const struct frame_case *c = cases; c < cases + count; c++) {
        struct error err = {0};
        int rc = reader(frame_of(c->text), &err);
        if (c->cause ? rc != E_INVALID || !strstr(err.text, c->cause) : rc != 0)
            fail_msg("%s: %s", c->text, rc ? err.text : "accepted");
    }
}

/* Checks that the frame is refused if `value`, or any one value inside it, is replaced with nil. */
static inline void check_types(frame_reader *reader, struct str frame, struct mp value)
{
    buf_auto struct buf changed = BUF_INIT;
    const size_t start = (size_t)(value.raw.p - frame.p), end = start + value.raw.n;
    buf_append(&changed, frame.p, start);
    mp_put_nil(&changed);
    buf_append(&changed, frame.p + end, frame.n - end);
    assert_int_equal(reader(buf_str(&changed), NULL), E_INVALID);
    for (uint32_t i = 0; value.type == MP_ARRAY && i < value.count; i++)
        check_types(reader, frame, mp_at(value, i));
}
