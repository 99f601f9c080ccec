/* Input: a condition of `past bisect`, and behind the first newline an object as JSON. What is refused has a reason;
 * what is accepted says the same of one object each time, and tells what it found. */
#include "history/versions/predicate.h"
#include "proto/codec/json.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct str rest = {size ? (const char *)data : "", size}, text;
    buf_auto struct buf object = BUF_INIT, found = BUF_INIT;
    struct arena *memory = arena_new();
    const struct predicate *p;
    struct verdict one = {0}, other = {0};
    struct error err = {0};
    str_split(&rest, '\n', &text);
    if (predicate_parse(memory, text, &p, &err)) {
        assert(err.text[0]);
    } else if (rest.n && !json_parse(rest.p, rest.n, &object, NULL)) {
        predicate_add(p, mp_read_buf(&object), &one);
        predicate_add(p, mp_read_buf(&object), &other);
        bool holds = predicate_holds(p, &one, &found), again = predicate_holds(p, &other, &found);
        assert(holds == again && str_is_utf8(buf_str(&found)));
    }
    arena_free(memory);
    return 0;
}
