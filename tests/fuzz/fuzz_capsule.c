/* The file of a capsule. It gets a right checksum, so that what lies behind that check is reached. One that is accepted
 * can be masked and folded. */
#include "history/sandbox/capsule/mask.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf file = BUF_INIT;
    struct capsule *c = NULL;
    struct mask_report report = {0};
    if (!capsule_read((struct str){(const char *)data, size}, &c, NULL)) capsule_free(c);
    struct digest digest = digest_of(data, size);
    buf_append(&file, data, size);
    buf_append(&file, &digest, sizeof digest);
    if (capsule_read(buf_str(&file), &c, NULL)) return 0;
    struct capsule *masked = capsule_mask(c, (struct mask_options){0}, &report);
    if (masked->revision != c->revision) abort();
    for (struct mp_iter it = capsule_entries(c); mp_iter_next(&it);)
        if (world_fold(c->state, c->state->index + 1, it.value.s, NULL)) abort();
    capsule_free(masked);
    capsule_free(c);
    return 0;
}
