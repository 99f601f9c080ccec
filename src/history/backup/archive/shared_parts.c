#include "history/backup/archive/shared_parts.h"

#include "base/mem.h"
#include "base/search.h"
#include "history/backup/single/backup_reader.h"
#include "proto/record/layout.h"

#include <endian.h>

/* A change of these sizes would make masters upload all history again. */
enum { SHARED_PART_BYTES = 8 << 20, SHARED_FRAME_BYTES = 256 << 10 };
#define SHARED_TRUST_MS ((int64_t)30 * 24 * 3600 * 1000)

static const struct record_layout part_layout = LAYOUT_ARRAY(
    shared_part, MEMBER(shared_part, file, "file"), MEMBER(shared_part, first, "first"),
    MEMBER(shared_part, last, "last"), MEMBER_BYTES(shared_part, content, "content"),
    MEMBER(shared_part, is_open, "open"), MEMBER(shared_part, read_ms, "read"),
    MEMBER_BYTES(shared_part, stamp, "stamp"));

void shared_parts_free(struct shared_parts *parts)
{
    mem_free(parts->items);
    *parts = (struct shared_parts){0};
}

void shared_parts_add(struct shared_parts *parts, const struct shared_part *part)
{
    mem_grow(parts->items, parts->count, parts->cap, 16);
    parts->items[parts->count++] = *part;
}

struct shared_part *shared_parts_find(const struct shared_parts *parts, uint64_t index)
{
    size_t at = search_partition(i, parts->count, parts->items[i].last < index);
    return at < parts->count ? &parts->items[at] : NULL;
}

/* With a key of zeros, the envelope only compresses a file and detects damage. */
static struct archive shared_without_key(const struct archive *a)
{
    return (struct archive){.location = a->location, .canceled = a->canceled};
}

int shared_parts_put(struct archive *a, struct archived_backup *b, const struct shared_parts *parts,
                     struct error *err)
{
    struct archive keyless = shared_without_key(a);
    buf_auto struct buf list = BUF_INIT;
    record_write(&list, FIELD_STRUCTS(NULL, &part_layout, parts->items, parts->count));
    b->manifest.shared_parts = parts->count;
    b->manifest.shared_list = digest_of(list.data, list.len);
    return archive_put(&keyless, b->name.text, SHARED_LIST, buf_str(&list), err);
}

int shared_parts_parse(struct str list, struct shared_parts *out, struct error *err)
{
    const struct mp root = mp_valid(list.p, list.n) ? mp_read(list.p, list.n) : (struct mp){0};
    uint64_t last = 0;
    out->count = 0;
    mp_each(it, root) {
        struct shared_part part = {0};
        if (record_read(&part_layout, it.value, &part, NULL) || part.first <= last ||
            part.last < part.first || strchr(part.file, '/'))
            break;
        shared_parts_add(out, &part);
        last = part.last;
    }
    if (root.type == MP_ARRAY && out->count == root.count) return 0;
    out->count = 0;
    return error_set(err, E_CORRUPT, "the list of its shared parts is damaged");
}

int shared_parts_get(struct archive *a, const struct archived_backup *b, struct shared_parts *out,
                     struct error *err)
{
    struct archive keyless = shared_without_key(a);
    buf_auto struct buf list = BUF_INIT;
    out->count = 0;
    if (b->has_manifest && !b->manifest.shared_parts) return 0;
    int rc = archive_get(&keyless, b->name.text, SHARED_LIST, &list, err);
    if (rc) return rc == E_NOTFOUND ? E_CORRUPT : rc;
    const struct digest digest = digest_of(list.data, list.len);
    if (b->has_manifest && !digest_equal(&digest, &b->manifest.shared_list))
        return error_set(err, E_CORRUPT, "the list of its shared parts was changed");
    return shared_parts_parse(buf_str(&list), out, err);
}

static void shared_note_stamp(void *parts, struct str file, uint64_t stamp)
{
    struct backup_name uploader;
    uint64_t first;
    if (!shared_name_parse(file, &uploader, &first)) return;
    struct shared_part *part = shared_parts_find(parts, first);
    if (part && str_is(file, part->file)) part->listed_stamp = stamp ? stamp : 1;
}

int shared_parts_look(struct archive *a, struct shared_parts *parts, struct error *err)
{
    if (!parts->count) return 0;
    for (size_t i = 0; i < parts->count; i++) parts->items[i].listed_stamp = 0;
    return location_list_stamps(a->location, SHARED_FOLDER, shared_note_stamp, parts, err);
}

int shared_part_encode(struct store *s, uint64_t first, uint64_t *last, struct buf *out,
                       struct error *err)
{
    struct store_cursor *cursor;
    uint64_t next = first;
    int rc = store_cursor_open(s, first, &cursor, err);
    if (rc) return rc;
    buf_clear(out);
    while (!rc && next <= *last && out->len < SHARED_PART_BYTES) {
        size_t begin = out->len;
        uint32_t length = 0;
        buf_append(out, &length, sizeof length);
        rc = backup_put_records(cursor, &next, *last, SHARED_FRAME_BYTES, 0, out, err);
        length = htole32((uint32_t)(out->len - begin - sizeof length));
        memcpy(out->data + begin, &length, sizeof length);
    }
    store_cursor_close(cursor);
    if (!rc) *last = next - 1;
    return rc;
}

struct digest shared_part_digest(const struct archive *a, struct str content)
{
    static const char purpose[] = "logship shared part";
    const struct digest_part parts[] = {
        {purpose, sizeof purpose}, {a->key.bytes, sizeof a->key.bytes}, {content.p, content.n}};
    return digest_of_parts(parts, COUNT_OF(parts));
}

int known_parts_load(struct known_parts *known, struct archive *a, const struct inventory *c,
                     struct error *err)
{
    known->parts.count = 0;
    for (size_t i = c->count; i-- && !known->parts.count;) {
        const struct archived_backup *b = &c->backups[i];
        /* Whatever has damaged a backup may have damaged other files too. */
        if (b->state == BACKUP_DAMAGED || b->verification.is_unreadable)
            known->since_ms = INT64_MAX;
        /* A list that stays unreadable must not prevent all further backups, and an older one is nearly as good. */
        if (b->has_manifest) (void)shared_parts_get(a, b, &known->parts, err);
    }
    return shared_parts_look(a, &known->parts, err);
}

bool known_parts_trust(const struct known_parts *known, const struct shared_part *part)
{
    const struct shared_part *p = known ? shared_parts_find(&known->parts, part->first) : NULL;
    return p && strcmp(p->file, part->file) == 0 && p->listed_stamp &&
           p->listed_stamp == p->stamp && p->read_ms >= known->since_ms &&
           p->read_ms <= known->now_ms && p->read_ms > known->now_ms - SHARED_TRUST_MS;
}

bool known_parts_read(const struct archive *a, const struct shared_part *part, struct buf *out)
{
    struct error ignored;
    uint64_t last = part->last;
    if (archive_check_canceled(a, NULL)) return false;
    if (shared_part_encode(a->known->store, part->first, &last, out, &ignored)) return false;
    const struct digest digest = shared_part_digest(a, buf_str(out));
    return digest_equal(&digest, &part->content);
}
