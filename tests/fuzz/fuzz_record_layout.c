/* Input: a record as JSON or msgpack. Whatever is read of it is written as a valid record, which
 * reads back without an error; both writers say the same. */
#include "../unit/proto/record/sample_record.h"
#include "proto/codec/json.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf in = BUF_INIT, packed = BUF_INIT, json = BUF_INIT, converted = BUF_INIT;
    struct sample first = {0}, second = {0};
    struct error err = {0};
    if (json_parse((const char *)data, size, &in, &err)) buf_append(&in, data, size);
    if (record_read(&sample_layout, mp_read_buf(&in), &first, &err)) assert(err.text[0]);
    if (!mp_valid(in.data, in.len)) return 0;
    if (first.at_s < 0 || first.at_s > INT32_MAX)
        first.at_s = 0; /* an offset can leave the years */
    if (first.at_ms < 0 || first.at_ms / 1000 > INT32_MAX) first.at_ms = 0;
    record_write(&packed, FIELD_STRUCT(NULL, &sample_layout, &first));
    assert(mp_valid(packed.data, packed.len));
    assert(record_read(&sample_layout, mp_read_buf(&packed), &second, &err) == 0);
    record_write_json(&json, FIELD_STRUCT(NULL, &sample_layout, &second));
    json_write(mp_read_buf(&packed), &converted);
    assert(str_eq(buf_str(&json), buf_str(&converted)));
    return 0;
}
