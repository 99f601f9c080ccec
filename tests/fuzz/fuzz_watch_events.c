/* Input: lines that a recorded cluster might send as watch events or as pages of a list. Whatever they contain, an
 * accepted object has a name and a time, and its heartbeats can be thinned out. */
#include "client/list_pager.h"
#include "client/watch_stream.h"
#include "recorder/source/heartbeats.h"
#include "recorder/source/responses.h"

#include <assert.h>

static void take_object(struct heartbeats *h, struct mp object, bool is_deleted)
{
    assert(mp_str(mp_path(object, "metadata.name")).n && observation_written_ms(object) >= 0);
    if (!mp_valid(object.raw.p, object.raw.n)) return;
    doc_auto struct doc *doc = doc_new(object.raw.p, object.raw.n);
    const struct observation seen = {.kind = kind_lease, .object = doc, .is_deleted = is_deleted};
    bool is_held = heartbeats_hold(h, &seen, 0);
    assert(!(is_held && is_deleted) && h->held <= h->objects.count);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct heartbeats h = {0};
    buf_auto struct buf packed = BUF_INIT;
    for (struct str rest = {(const char *)data, size}, line; str_split(&rest, '\n', &line);) {
        struct watch_line event;
        list_pager_auto struct list_pager pager = {0};
        struct list_page page;
        struct error err;
        if (!watch_stream_parse(line, &packed, &event, &err) && event.type != WATCH_LINE_BOOKMARK)
            take_object(&h, event.object, event.type == WATCH_LINE_DELETED);
        if (list_pager_take(&pager, mp_read_buf(&packed), &page, &err)) continue;
        for (struct mp_iter it = mp_items(page.items); mp_iter_next(&it);)
            take_object(&h, it.value, false);
    }
    heartbeats_free(&h);
    return 0;
}
