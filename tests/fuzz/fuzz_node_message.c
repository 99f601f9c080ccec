/* Input: a frame as a hostile node or master may send it. Decoding never reads out of bounds, and
 * an accepted message can be encoded and decoded again. */
#include "proto/node/network_providers.h"
#include "proto/node/node_message.h"
#include "proto/node/usage.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct node_message m, again;
    struct error err = {0};
    /* A node reports its network providers as text in a condition. */
    struct str obstacle;
    assert(network_providers_read((struct str){(const char *)data, size}, &obstacle) <=
               PROVIDERS_ALL &&
           obstacle.n <= size);
    if (node_message_read(data, size, &m, &err) < 0) {
        assert(err.text[0]);
        return 0;
    }
    struct buf buf_auto frame = BUF_INIT;
    node_message_write(&m, &frame);
    assert(node_message_read(frame.data, frame.len, &again, &err) == 0);
    assert(again.type == m.type);
    struct usage_report *usage = usage_read(mp_read(m.usage.p, m.usage.n));
    const struct usage_sample *sample;
    if (usage) assert(usage_find(usage, &m.uid, &sample) <= usage->count);
    usage_report_unref(usage);
    struct node_message_need need;
    for (struct mp_iter it = mp_items(mp_read(m.needs.p, m.needs.n));
         node_message_need_next(&it, &need);) {
        assert(need.name.p);
    }
    return 0;
}
