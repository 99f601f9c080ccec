/* Input: a base, a target and a delta, whose first two lengths are the first two bytes. A delta that is made reproduces
 * its target, and composing it with any other delta has the same result as applying both. */
#include "proto/log/delta.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size < 2 || size < 2U + data[0] + data[1]) return 0;
    const struct str base = {(const char *)data + 2, data[0]}, target = {base.p + base.n, data[1]};
    const struct str other = {target.p + target.n, size - 2 - base.n - target.n};
    buf_auto struct buf made = BUF_INIT, composed = BUF_INIT, reversed = BUF_INIT;
    char stepwise[UINT8_MAX], direct[UINT8_MAX];
    if (!delta_make(base, target, 2 * UINT8_MAX, &made)) return 0;
    assert(delta_apply(base, buf_str(&made), direct, target.n) &&
           !memcmp(direct, target.p, target.n));
    bool applies = delta_apply(target, other, stepwise, base.n);
    assert(applies == delta_compose(buf_str(&made), other, base.n, &composed));
    assert(delta_compose(other, buf_str(&made), target.n, &reversed) || !applies);
    if (applies)
        assert(delta_apply(base, buf_str(&composed), direct, base.n) &&
               !memcmp(direct, stepwise, base.n));
    return 0;
}
