/* Input: a settings file. It is either refused with a message, or yields a document that can be shown. */
#include "setup/settings/settings_manifest.h"
#include "setup/settings/settings_text.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    settings_manifest_auto struct settings_manifest file = {0};
    buf_auto struct buf document = BUF_INIT, diff = BUF_INIT;
    struct error err = {0};
    if (settings_manifest_parse((struct str){(const char *)data, size}, NULL, &file, &err)) {
        assert(err.text[0]);
        return 0;
    }
    assert(!(file.hidden & file.nulls));
    settings_write(&file.values, &document);
    settings_put_diff((struct mp){0}, mp_read_buf(&document), &diff);
    return 0;
}
