/* Input: a line with a document, then another one. A document does not differ from itself, and every difference has a
 * path and a value. */
#include "kube/apply/difference.h"
#include "proto/codec/json.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void see(void *ctx, const struct difference *d)
{
    ++*(unsigned *)ctx;
    assert(d->path.n && (d->before.type != MP_END || d->after.type != MP_END));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf a = BUF_INIT, b = BUF_INIT;
    struct str rest = {(const char *)data, size}, first;
    unsigned count = 0;
    if (!str_split(&rest, '\n', &first) || !rest.p) return 0;
    if (json_parse(first.p, first.n, &a, NULL) || json_parse(rest.p, rest.n, &b, NULL)) return 0;
    struct mp before = mp_read(a.data, a.len), after = mp_read(b.data, b.len);
    const struct type *type = kind_pod->versions[0].type;
    difference_each(type, before, before, see, &count);
    difference_each(NULL, after, after, see, &count);
    assert(count == 0);
    difference_each(type, before, after, see, &count);
    difference_each(NULL, after, before, see, &count);
    return 0;
}
