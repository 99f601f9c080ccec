/* Input: messages of PodScheduled conditions, one on each line. The latest message is never out of date. */
#include "actors/scheduler/pods/reason_history.h"

#include <assert.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct reason_history history = {0};
    struct str rest = {(const char *)data, size}, line;
    for (uint64_t now_ms = 0; rest.n && str_split(&rest, '\n', &line); now_ms++) {
        bool differs = reason_history_compare(&history, line).since_ms != UINT64_MAX;
        bool changed = reason_history_note(&history, line, now_ms);
        assert(changed == differs);
        assert(reason_history_compare(&history, line).since_ms == UINT64_MAX);
    }
    reason_history_free(&history);
    return 0;
}
