/* Texts and JSON documents that are masked for a capsule: what comes out is UTF-8 and msgpack again. */
#include "history/sandbox/capsule/mask_text.h"
#include "history/sandbox/capsule/mask_value.h"
#include "proto/codec/json.h"

#include <stdlib.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf text = BUF_INIT, doc = BUF_INIT, masked = BUF_INIT;
    const struct str given = {(const char *)data, size};
    struct stand_ins *s = stand_ins_new();
    stand_ins_register_word(s, STAND_IN_PERSON, STR("alice@corp.example"));
    mask_text(s, given, &text);
    if (str_is_utf8(given) && !str_is_utf8(buf_str(&text))) abort();
    bool json = json_parse(given.p, given.n, &doc, NULL) == 0;
    for (int caller = 0; json && caller < 2; caller++) {
        buf_clear(&masked);
        (caller ? mask_caller : mask_document)(s, mp_read_buf(&doc), &masked);
        if (!mp_valid(masked.data, masked.len)) abort();
    }
    stand_ins_free(s);
    return 0;
}
