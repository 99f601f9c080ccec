/* Input: a file of accepted findings. Each entry that is read has a reason and a line, and matches its own
 * identifier. */
#include "change/plan/accepted.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct accepted accepted = {.memory = arena_new()};
    const struct str text = {size ? (const char *)data : "", size};
    if (!accepted_parse(&accepted, "file", text, 0, NULL) && accepted.first) {
        const struct acceptance *a = accepted.last;
        assert(a->reason.n && acceptance_line(a) && acceptance_matches(a, a->id, false));
        (void)acceptance_matches(a, text, true);
    }
    arena_free(accepted.memory);
    return 0;
}
