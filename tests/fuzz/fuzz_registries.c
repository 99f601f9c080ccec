/* Input: a node's registries.yaml, or the table of contents of an image archive. A file that is accepted has a route for
 * every registry, and an image ID that is found is well-formed. */
#include "node/runtime/image_archives.h"
#include "node/runtime/registries.h"

#include "proto/codec/json.h"

#include <assert.h>

static void fuzz_route(struct mp file, struct str registry)
{
    buf_auto struct buf toml = BUF_INIT;
    struct registry_route route;
    registries_route(file, registry, &route);
    assert(route.count >= 1 && route.count <= REGISTRY_MIRRORS_MAX + 1);
    registries_put_hosts(&route, "/node", &toml);
    assert(!toml.len || str_starts(buf_str(&toml), REGISTRIES_MARK));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct str text = {size ? (const char *)data : "", size};
    buf_auto struct buf file = BUF_INIT, manifest = BUF_INIT;
    struct layout_image image;
    struct error err = {0};
    if (registries_parse(text, &file, &err)) {
        assert(err.text[0] && !file.len);
    } else {
        fuzz_route(mp_read_buf(&file), STR("docker.io"));
        fuzz_route(mp_read_buf(&file), STR("r:5000"));
    }
    if (!json_parse(text.p, text.n, &manifest, NULL) &&
        image_archive_lists(mp_read_buf(&manifest), "docker.io/library/a:1", &image))
        assert(strlen(image.id) == strlen("sha256:") + 64);
    return 0;
}
