/* Input: lines with a letter for the kind, which is a capital for a deletion, and an object in JSON. Whatever a recorded
 * cluster sends, the entry that results from it can be folded. */
#include "base/mem.h"
#include "proto/codec/json.h"
#include "recorder/changes/translate.h"

#include <assert.h>

static void record_line(struct tracked_objects *t, struct world *w, struct str line)
{
    const struct kind *kinds[] = {kind_by_key(STR("things.example.com")),
                                  kind_pod,
                                  kind_replicaset,
                                  kind_daemonset,
                                  kind_endpoints,
                                  kind_node,
                                  kind_job,
                                  kind_event};
    buf_auto struct buf packed = BUF_INIT, bytes = BUF_INIT;
    if (!line.n || json_parse(line.p + 1, line.n - 1, &packed, NULL) ||
        mp_read_buf(&packed).type != MP_MAP)
        return;
    doc_auto struct doc *object = doc_from_buf(&packed);
    const struct observation o = {kinds[(unsigned char)line.p[0] % COUNT_OF(kinds)], object,
                                  .is_deleted = line.p[0] < 'a'};
    struct entry_writer entry = {.format = LEVEL_NEWEST};
    tracked_begin(t, w, 0);
    int rc = translate_observation(t, &o, &entry, NULL);
    assert(!rc || !entry.event_count);
    if (entry.event_count) {
        entry_finish(&entry, 1, w->revision + 1, &bytes);
        rc = world_fold(w, w->index + 1, buf_str(&bytes), NULL);
        assert(!rc);
    }
    entry_free(&entry);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t n)
{
    struct world *w = world_new("cluster");
    struct tracked_objects t;
    tracked_init(&t);
    for (struct str rest = {(const char *)data, n}, line; rest.n && str_split(&rest, '\n', &line);)
        record_line(&t, w, line);
    tracked_clear(&t);
    world_free(w);
    return 0;
}
