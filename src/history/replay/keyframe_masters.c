#include "history/replay/keyframe_masters.h"

#include "raft/members/roster.h"
#include "raft/wire/wire.h"

#include <raft.h>

static void set_configuration(struct keyframe_masters *m, const void *bytes, size_t n)
{
    buf_clear(&m->configuration);
    buf_append(&m->configuration, bytes, n);
}

int keyframe_masters_begin(struct keyframe_masters *m, struct store *s, uint64_t revision,
                           struct error *err)
{
    struct keyframe *k;
    *m = (struct keyframe_masters){0};
    int rc = keyframe_open(s, revision, &k, err);
    if (rc) return rc == E_NOTFOUND || rc == E_CORRUPT ? 0 : rc;
    const struct keyframe_meta *meta = keyframe_meta(k);
    *m = (struct keyframe_masters){BUF_INIT, meta->configuration_index, meta->revision, meta->index,
                                   meta->record_count};
    set_configuration(m, meta->configuration.p, meta->configuration.n);
    keyframe_close(k);
    return 0;
}

int keyframe_masters_note(struct keyframe_masters *m, const struct record *r, struct error *err)
{
    struct member_list list;
    size_t n = 0;
    if (r->type == RAFT_CHANGE) {
        m->configuration_index = r->index;
        set_configuration(m, r->payload.p, r->payload.n);
    }
    if (r->type != RECORD_MEMBERS) return 0;
    int rc = member_list_read(r->payload, &list, err);
    if (rc) return rc;
    list.index = r->index;
    void *bytes = roster_configuration_of(&list, &n);
    set_configuration(m, bytes, n);
    raft_free(bytes);
    return 0;
}

int keyframe_masters_describe(const struct keyframe_masters *m, struct store *s,
                              struct keyframe_meta *meta, struct error *err)
{
    meta->configuration = buf_str(&m->configuration);
    meta->configuration_index = m->configuration_index;
    int rc = store_term_at(s, meta->index, &meta->term, err);
    return rc ? rc : store_chain_at(s, meta->index, &meta->chain, err);
}

int keyframe_masters_find(struct keyframe_masters *m, struct store *s, struct keyframe_meta *meta,
                          struct error *err)
{
    struct store_cursor *c;
    struct record r;
    int rc = keyframe_masters_begin(m, s, meta->revision, err);
    if (!rc) rc = store_cursor_open(s, m->index + 1, &c, err);
    if (rc) return rc;
    for (uint64_t next = m->index + 1; !rc && next <= meta->index; next++)
        if (!(rc = store_cursor_next(c, &r, err))) rc = keyframe_masters_note(m, &r, err);
    store_cursor_close(c);
    return rc ? rc : keyframe_masters_describe(m, s, meta, err);
}

void keyframe_masters_free(struct keyframe_masters *m)
{
    buf_free(&m->configuration);
}
