/* Input: the options of containerd's overlay mount, one on each line. The read-only mount has every layer, each below
 * the prefix. */
#include "base/mem.h"
#include "node/cri/snapshots.h"

#include <assert.h>
#include <stdint.h>

enum { OPTIONS_MAX = 8 };

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void check_layers(const struct overlay_layers *layers)
{
    struct str rest = buf_str(&layers->options), layer;
    unsigned count = 0;
    assert(str_ends(buf_str(&layers->parent), "/"));
    while (str_split(&rest, ':', &layer)) assert(str_starts(layer, count++ ? "P/" : "lowerdir=P/"));
    assert(count >= 2);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *options[OPTIONS_MAX];
    Cri__SnapshotMount mount = {.options = options};
    struct str rest = {(const char *)data, size}, line;
    while (size && mount.n_options < OPTIONS_MAX && str_split(&rest, '\n', &line))
        options[mount.n_options++] = mem_strndup(line.p, line.n);
    struct overlay_layers layers = {0};
    if (overlay_layers_read(&mount, "P", &layers, NULL) == 0) check_layers(&layers);
    overlay_layers_free(&layers);
    for (size_t i = 0; i < mount.n_options; i++) mem_free(options[i]);
    return 0;
}
