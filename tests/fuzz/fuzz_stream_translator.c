/* Input: the options of a session, and then pieces, each a byte for its side and its length, followed by its
 * bytes. Whatever the client and the server send, the server gets whole SPDY frames, the output stays in
 * proportion to the input, and nothing follows the end. */
#include "api/connect/stream_translator.h"

#include <assert.h>

enum { FROM_SERVER = 0x80, GROWTH_MAX = 8, OVERHEAD_MAX = 512 };

static void check_frames(struct str bytes)
{
    struct spdy_reader reader = {0};
    while (bytes.n) assert(spdy_read(&reader, &bytes).type != SPDY_MALFORMED);
    assert(!reader.start_n);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    if (!n) return 0;
    struct stream_options options = {data[0] & 1, data[0] & 2, data[0] & 4, data[0] & 8,
                                     data[0] & 16};
    struct stream_translator *t = stream_translator_new(options);
    struct http_translated out = {0};
    bool goes_on = stream_translate(t, TRANSLATE_BEGIN, STR(""), &out);
    for (size_t at = 1; at < n;) {
        unsigned head = data[at++];
        size_t length = head & ~FROM_SERVER, before = out.to_client.len + out.to_server.len;
        struct str piece = {(const char *)data + at, length < n - at ? length : n - at};
        bool ended = !goes_on;
        at += piece.n;
        goes_on = stream_translate(
            t, head & FROM_SERVER ? TRANSLATE_FROM_SERVER : TRANSLATE_FROM_CLIENT, piece, &out);
        assert(!ended || (!goes_on && out.to_client.len + out.to_server.len == before));
    }
    assert(!stream_translate(t, TRANSLATE_SERVER_ENDED, STR(""), &out));
    assert(out.to_client.len >= 4 && out.to_client.data[out.to_client.len - 4] == '\x88');
    assert(out.to_client.len + out.to_server.len <= GROWTH_MAX * n + OVERHEAD_MAX);
    if (!options.tunnel) check_frames(buf_str(&out.to_server));
    buf_free(&out.to_client);
    buf_free(&out.to_server);
    stream_translator_free(t);
    return 0;
}
