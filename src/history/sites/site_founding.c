#include "history/sites/site_founding.h"

#include "base/trace.h"
#include "raft/wire/wire.h"

#include <inttypes.h>
#include <raft.h>

/* A branch starts in a term that the previous branch is unlikely to reach, and that differs from those of its siblings.
 * Raft does not depend on that, but tools that compare the directories of several masters do. */
enum { TERMS_SKIPPED = 1000, TERMS_BY_ID = 4096 };

bool site_founding_is_due(const struct site_file *f, uint64_t last_index)
{
    return f->follows && f->rewind_step == SITE_REWIND_NONE &&
           site_view_find_founder(&f->view, f->key) &&
           last_index >= site_view_branch(&f->view)->fork.index;
}

static struct member_list founding_list(const struct site_view *v)
{
    const struct site_branch *b = site_view_branch(v);
    struct member_list l = {.index = b->fork.index + 1 + (b->skips_to != 0),
                            .last_id = v->founders[v->founder_count - 1].id,
                            .time_ms = b->time_ms,
                            .step = MEMBER_FOUNDED,
                            .subject = v->founders[0].id,
                            .branch = b->id};
    for (unsigned i = 0; i < v->founder_count; i++) {
        l.slots[i] = (struct member_seat){.id = v->founders[i].id, .role = MEMBER_VOTER};
        memcpy(l.slots[i].address, v->founders[i].peer, MEMBER_ADDRESS_MAX);
    }
    return l;
}

static void put_skip_entry(const struct site_branch *b, struct buf *out)
{
    struct entry_writer writer;
    entry_begin(&writer);
    writer.format = feature_level(FEATURE_SITES);
    entry_finish(&writer, b->time_ms, b->skips_to + 1, out);
    entry_free(&writer);
}

/* The term is stored first, because the log may not be ahead of it. It also rises above any in which this directory has
 * voted before. The founder may already have copied some or all of the entries from another founder. */
static int founding_append(struct store *s, const struct site_branch *b, uint64_t list_index,
                           struct str list, struct error *err)
{
    buf_auto struct buf skip = BUF_INIT;
    uint64_t term = b->fork.term + TERMS_SKIPPED + b->id % TERMS_BY_ID, stored, vote;
    put_skip_entry(b, &skip);
    const struct record records[] = {
        {.index = list_index - 1,
         .term = term,
         .type = RAFT_COMMAND,
         .first_revision = b->skips_to + 1,
         .time_ms = b->time_ms,
         .payload = buf_str(&skip)},
        {.index = list_index, .term = term, .type = RECORD_MEMBERS, .payload = list}};
    store_hard_state_get(s, &stored, &vote);
    int rc = stored < term || vote
                 ? store_hard_state_set(s, stored < term ? term : stored + 1, 0, err)
                 : 0;
    uint64_t last = store_bounds(s).last_index;
    size_t missing = last < list_index ? list_index - last : 0;
    if (!rc && missing) rc = store_append(s, records + COUNT_OF(records) - missing, missing, err);
    if (!rc) store_committed_set(s, store_bounds(s).last_index);
    return rc;
}

int site_found(struct store *s, const char *dir, struct site_file *f, struct error *err)
{
    const struct site_branch *b = site_view_branch(&f->view);
    const struct member_list list = founding_list(&f->view);
    uint64_t id = site_view_find_founder(&f->view, f->key)->id;
    buf_auto struct buf bytes = BUF_INIT;
    member_list_write(&list, &bytes);
    int rc = founding_append(s, b, list.index, buf_str(&bytes), err);
    if (!rc) rc = store_members_set(s, buf_str(&bytes), err);
    if (!rc) rc = store_stale_disk_begin(s, list.index, err);
    if (!rc) rc = store_identity_renumber(s, id, err);
    if (rc) return error_wrap(err, rc, "this standby master cannot become a voter");
    f->follows = false;
    f->key = 0;
    f->id = id;
    trace_info("sites", "site %s leads from entry %" PRIu64 " on, and this master is m%" PRIu64,
               b->site, b->fork.index + 1, id);
    return site_file_save(dir, f, err);
}
