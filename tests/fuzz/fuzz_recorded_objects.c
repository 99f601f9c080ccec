/* Input: a JSON array of objects, which are redacted and searched for earlier versions. An object's member "release" is
 * first encoded as Helm does. All results are well-formed, and the versions are in order of time. */
#include "api/encoding/gzip.h"
#include "proto/codec/base64.h"
#include "proto/codec/json.h"
#include "proto/record/record.h"
#include "recorder/earlier/earlier.h"

#include <assert.h>

static const struct redaction redaction = {.key = {1}};

static struct doc *with_encoded_release(struct mp object)
{
    buf_auto struct buf json = BUF_INIT, compressed = BUF_INIT, text = BUF_INIT, out = BUF_INIT;
    if (!mp_get(object, "release").type) return doc_new(object.raw.p, object.raw.n);
    struct gzip *g = gzip_new();
    json_write(mp_get(object, "release"), &json);
    gzip_put(g, buf_str(&json), true, &compressed);
    gzip_free(g);
    base64_encode(buf_str(&compressed), &text);
    record_write(&out, FIELD_EDIT(NULL, object, FIELD_MAP("data", FIELD_TEXT("release", &text))));
    return doc_from_buf(&out);
}

static int list_objects(void *ctx, const struct kind *kind, const char *selector,
                        earlier_take_fn *take, void *take_ctx, struct error *err)
{
    (void)selector;
    (void)err;
    for (struct mp_iter it = mp_items(mp_read_buf(ctx)); mp_iter_next(&it);) {
        if (!mp_is(mp_get(it.value, "kind"), kind->kind)) continue;
        doc_auto struct doc *object = with_encoded_release(it.value);
        take(take_ctx, doc_root(object));
        object = redact_object(&redaction, kind, object);
        assert(mp_read(doc_bytes(object).p, object->len).raw.n == object->len);
    }
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf objects = BUF_INIT;
    struct earlier_versions v;
    const struct earlier_options options = {.now_ms = INT64_C(1) << 42,
                                            .bytes_max = 8192,
                                            .redaction = &redaction,
                                            .list = list_objects,
                                            .ctx = &objects};
    if (!size || json_parse((const char *)data, size, &objects, NULL) ||
        earlier_reconstruct(&options, &v, NULL))
        return 0;
    for (size_t i = 0; i < v.count; i++) {
        assert(v.items[i].time_ms >= (i ? v.items[i - 1].time_ms : 0) &&
               v.items[i].time_ms < options.now_ms);
        assert(doc_path(v.items[i].object, "metadata").type == MP_MAP);
    }
    earlier_versions_free(&v);
    return 0;
}
