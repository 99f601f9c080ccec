/* Input: the output of another program, such as an installed version or the journal. Redaction keeps JSON valid. */
#include "base/redact.h"
#include "proto/codec/json.h"
#include "proto/node/program_version.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str text = {(const char *)data, size};
    buf_auto struct buf log = BUF_INIT, packed = BUF_INIT, json = BUF_INIT, redacted = BUF_INIT;
    struct program_version v;
    struct error err = {0};
    if (!program_version_parse(text, &v, &err))
        assert(program_version_compare(v.package, v.package) == 0);
    redact_put_log(text, &log);
    if (json_parse(text.p, text.n, &packed, &err)) return 0;
    json_write(mp_read_buf(&packed), &json);
    redact_put(buf_str(&json), &redacted);
    assert(json_parse_response(buf_str(&redacted), &packed, &err) == 0);
    return 0;
}
