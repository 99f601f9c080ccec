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
    const struct kind *kinds[] = {kind_pod, kind_crd, kind_by_key(STR("carts.a.example"))};
    struct masker *m = masker_new("shop", (const char *const[]){"pod/x:a", "b", NULL});
    bool json = json_parse(given.p, given.n, &doc, NULL) == 0;
    stand_ins_register_word(m->stand_ins, STAND_IN_PERSON, STR("alice@corp.example"));
    if (str_is_utf8(given)) stand_ins_register_word(m->stand_ins, STAND_IN_PERSON, given);
    masker_note_object(m, kind_service, STR("db"), mp_read_buf(&doc));
    masker_begin(m);
    mask_text(m->stand_ins, given, &text);
    masker_put_setting(m, given, given, &text);
    masker_put_message(m, given, &text);
    masker_put_expression(m, given, &text);
    if (str_is_utf8(given) && !str_is_utf8(buf_str(&text))) abort();
    for (size_t i = 0; json && i < 4; i++) {
        buf_clear(&masked);
        if (i < 3)
            mask_body(m, kinds[i], STR("x"), mp_read_buf(&doc), &masked);
        else
            mask_caller(m, mp_read_buf(&doc), &masked);
        if (!mp_valid(masked.data, masked.len)) abort();
    }
    masker_free(m);
    return 0;
}
