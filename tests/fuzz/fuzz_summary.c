/* Input: a block of a file of summaries. What they merge into can be written and read again. */
#include "base/mem.h"
#include "history/query/states/summary.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    summaries_auto struct summaries t = {
        .scope.is_partial = true, .keeps_steps = true, .keeps_actors = true, .crowded = 2};
    struct summary s = {0};
    if (!size) return 0;
    for (struct mp_cursor c = {(const char *)data, (const char *)data + size};
         summary_decode(&c, &s);)
        summaries_add(&t, &s);
    mem_auto struct summary **sorted = summaries_sorted(&t);
    for (struct summary **each = sorted; *each; each++) {
        buf_auto struct buf bytes = BUF_INIT;
        summary_encode(*each, &bytes);
        bool is_valid = summary_decode(&(struct mp_cursor){bytes.data, bytes.data + bytes.len}, &s);
        assert(is_valid && str_eq(s.key, (*each)->key) &&
               str_eq(buf_str(&s.steps), buf_str(&(*each)->steps)));
    }
    return 0;
}
