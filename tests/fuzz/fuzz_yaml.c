/* Input: YAML. What is accepted is a valid document of bounded size. Written as JSON, it is
 * accepted again. The text is also read as a file of manifests. */
#include "client/manifests.h"
#include "proto/codec/json.h"
#include "proto/codec/yaml.h"
#include "proto/codec/yaml_place.h"

#include <assert.h>
#include <stdint.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static int check_manifest(void *, const struct yaml_place *place, struct mp object, struct error *)
{
    assert(mp_valid(object.raw.p, object.raw.n) && mp_str(mp_get(object, "kind")).n);
    assert(yaml_place_line(place, STR("kind")) > place->skipped);
    return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    buf_auto struct buf out = BUF_INIT, json = BUF_INIT, again = BUF_INIT;
    struct error err = {0};
    struct str text = {(const char *)data, size};
    /* Manifests may expand to 64 MiB, which is too slow here, so only one alias is let through. */
    if (memchr(data, '*', size) == memrchr(data, '*', size) &&
        manifests_parse("file", text, check_manifest, NULL, &err))
        assert(err.text[0] != '\0');
    int rc = yaml_parse((const char *)data, size, &out, &err);
    assert(rc ? out.len == 0 && err.text[0] != '\0' : mp_valid(out.data, out.len));
    assert(out.len <= 2 * (size_t)JSON_BODY_MAX);
    if (rc) return 0;
    const struct yaml_place place = {"file", {(const char *)data, size}, .item = size % 2};
    assert(yaml_place_line(&place, place.text) <= size + 2); /* The text also serves as a path. */
    struct mp v = mp_read(out.data, out.len);
    json_write(v, &json);
    if (v.type == MP_MAP && json_parse(json.data, json.len, &again, NULL) == 0)
        assert(yaml_parse(json.data, json.len, &again, NULL) == 0);
    return 0;
}
