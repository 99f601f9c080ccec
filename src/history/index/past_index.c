#include "history/index/past_index.h"

#include "base/files.h"
#include "base/mem.h"
#include "base/search.h"
#include "base/trace.h"
#include "history/index/index_file.h"
#include "history/index/index_groups.h"
#include "history/index/index_postings.h"
#include "history/index/index_reader.h"
#include "history/index/vitals.h"
#include "node/host/fs_usage.h"
#include "store/repair.h"
#include "store/room.h"

#include <assert.h>
#include <stdlib.h>

struct index_part {
    uint64_t number;
    bool has_file;
    /* The part was indexed before, so the older parts already reflect its attributions. */
    bool was_outdated;
    bool unreadable; /* The log is damaged in this part, so any block may match. */
};

enum { FOUND_KEPT = 256 };
struct found { /* The cached result of a recent lookup. */
    uint64_t hash, part;
    uint64_t revision; /* How far the in-memory part was indexed, or 0 for a part in a file. */
    struct block_set blocks;
    bool valid;
};

struct past_index {
    char *dir;
    struct index_part *parts; /* All parts with events, in order. The last one is in memory. */
    size_t count, cap;
    uint64_t first_revision; /* The log's first revision when the parts were listed. */
    uint64_t generation;     /* The value of store_generation at that time. */
    struct postings head;
    uint64_t head_revision; /* The revision up to which the last part is indexed. */
    bool given_up;          /* Set from a failure to write a file until the next work. */
    struct found found[FOUND_KEPT];
    struct index_groups *groups;
    struct index_reader reader;
    struct vitals_store vitals;
};

struct past_index *past_index_new(const char *dir)
{
    struct past_index *x = mem_new(struct past_index);
    x->dir = mem_strdup(dir);
    x->groups = index_groups_new();
    x->vitals.dir = x->dir;
    return x;
}

struct vitals_store *past_index_vitals(struct past_index *x)
{
    return &x->vitals;
}

void past_index_free(struct past_index *x)
{
    if (!x) return;
    index_groups_free(x->groups);
    index_reader_clear(&x->reader);
    caller_finder_clear(&x->head.callers);
    mem_free(x->head.items);
    mem_free(x->parts);
    mem_free(x->dir);
    mem_free(x);
}

static struct index_place place_of(const struct past_index *x, const struct past_log *log)
{
    return (struct index_place){x->dir, log->cluster};
}

/* --- parts --- */

/* Returns whether the part is complete. It is not if its beginning is missing but may still be backfilled. */
static bool part_is_whole(const struct past_log *log, uint64_t number)
{
    return (log->base_revision || log->first_revision <= block_first(number * PART_BLOCKS)) &&
           log->last_revision > part_last_revision(number);
}

static void part_add(struct past_index *x, const struct past_log *log, uint64_t number)
{
    struct index_place place = place_of(x, log);
    mem_auto char *path = index_part_path(&place, number);
    if (x->count == x->cap) {
        x->cap = x->cap ? x->cap * 2 : 16;
        x->parts = mem_resize(x->parts, x->cap * sizeof *x->parts);
    }
    assert(x->parts);
    x->parts[x->count++] = (struct index_part){
        .number = number, .has_file = index_file_exists(path, index_part_seed(&place, number))};
}

static void begin_head(struct past_index *x, uint64_t number)
{
    if (x->head.count) memset(x->head.places, 0, sizeof x->head.places);
    x->head.count = x->head.sorted = x->head.blocks = 0;
    x->head.block = number * PART_BLOCKS;
    x->head_revision = x->head.revision = number ? part_last_revision(number - 1) : 0;
}

/* Returns the first block with events after this part. A part that has a file is known to have events, which saves a
 * starting master from reading every part of a long log. */
static uint64_t block_behind(const struct past_index *x, struct past_log *log, uint64_t part)
{
    struct index_place place = place_of(x, log);
    mem_auto char *path = index_part_path(&place, part + 1);
    uint64_t next = (part + 1) * PART_BLOCKS;
    return files_exists(path) ? next : past_log_block_after(log, next - 1);
}

/* Adds the parts that follow the last known one to the list. */
static void list_parts(struct past_index *x, struct past_log *log)
{
    struct index_place place = place_of(x, log);
    const uint64_t generation = store_generation(log->store);
    for (size_t i = 0; x->parts && generation != x->generation && i < x->count; i++)
        if (x->parts[i].unreadable) x->first_revision = 0; /* The damage may have been repaired. */
    x->generation = generation;
    if (x->first_revision != log->first_revision) {
        /* Older history was backfilled or dropped. */
        x->count = 0;
        memset(x->found, 0, sizeof x->found);
        index_remove_before(x->groups, &place, part_of(block_of(log->first_revision)));
    }
    x->first_revision = log->first_revision;
    uint64_t block = block_of(log->first_revision);
    size_t known = x->count;
    if (x->parts && x->count) block = block_behind(x, log, x->parts[x->count - 1].number);
    while (block != NO_BLOCK && block <= block_of(log->last_revision)) {
        part_add(x, log, part_of(block));
        block = block_behind(x, log, part_of(block));
    }
    if (x->parts && x->count && (x->count > known || !known))
        begin_head(x, x->parts[x->count - 1].number);
}

static void write_part(struct past_index *x, struct past_log *log, struct index_part *part,
                       struct postings *p)
{
    struct error err = {0};
    struct index_place place = place_of(x, log);
    mem_auto char *path = index_part_path(&place, part->number);
    postings_end_block(p);
    int rc = files_make_dir(x->dir, &err);
    if (!rc)
        rc =
            index_file_write(path, index_part_seed(&place, part->number), p->items, p->count, &err);
    if (rc) trace_warn("past", "cannot write the history index: %s", err.text);
    x->given_up = rc != 0;
    part->has_file = !rc;
    p->sorted = p->blocks = 0; /* Writing the file reordered the postings. */
}

void past_index_give_way(struct past_index *x, struct past_log *log)
{
    struct fs_usage size;
    uint64_t shortage = store_take_shortage(log->store);
    if (!shortage || !fs_measure_tree(x->dir, false, &size) || size.used < shortage) return;
    trace_warn("past", "deleting the history index, because its disk space is needed");
    index_reader_clear(&x->reader);
    index_files_discard(store_dir(log->store));
    /* The margin must not grow with each attempt if the files cannot be deleted. */
    if (!files_exists(x->dir)) store_widen_index_margin(log->store, size.used);
    for (size_t i = 0; i < x->count; i++) x->parts[i].has_file = false;
    memset(x->found, 0, sizeof x->found);
}

/* Returns the position of the first part with at least this number, or x->count if there is none. */
static size_t part_find(const struct past_index *x, uint64_t number)
{
    return search_partition(i, x->count, x->parts[i].number < number);
}

/* Deletes the files of the parts whose changes have got other users, so that they are rebuilt. */
static void remove_outdated(struct past_index *x, const struct past_log *log, struct postings *p)
{
    struct index_place place = place_of(x, log);
    if (p->outdated_first >= p->outdated_end) return;
    for (size_t i = part_find(x, p->outdated_first);
         i < x->count && x->parts[i].number < p->outdated_end; i++) {
        if (!x->parts[i].has_file) continue;
        mem_auto char *path = index_part_path(&place, x->parts[i].number);
        index_groups_remove(x->groups, &place, x->parts[i].number / GROUP_PARTS);
        files_remove(path, NULL);
        x->parts[i].has_file = false;
        x->parts[i].was_outdated = true;
    }
    memset(x->found, 0, sizeof x->found);
    index_reader_clear(&x->reader);
    p->outdated_first = p->outdated_end = 0;
}

/* Adds the events of these revisions to `p`. The events of a damaged entry are unknown, so its part must match every
 * lookup; queries would otherwise miss them without saying so. */
static bool part_scan(struct past_log *log, struct index_part *part, uint64_t from, uint64_t to,
                      struct postings *p)
{
    uint64_t left_out = log->left_out_count;
    log->documents.omits_deltas = true;
    int rc = past_log_scan(log, from, to, postings_add_event, postings_add_status, p, NULL);
    log->documents.omits_deltas = false;
    part->unreadable |= log->left_out_count != left_out;
    return rc == 0;
}

void past_index_follow(struct past_index *x, struct past_log *log)
{
    if (!log->first_revision) return;
    index_reader_clear(&x->reader);
    x->head.callers.store = log->store;
    struct index_part *last = x->parts && x->count ? &x->parts[x->count - 1] : NULL;
    bool same = last && x->first_revision == log->first_revision;
    /* The in-memory part is complete, so its file can be written without reading the whole part again. */
    if (same && log->last_revision > part_last_revision(last->number)) {
        if (!part_scan(log, last, x->head_revision + 1, part_last_revision(last->number), &x->head))
            last->unreadable = true;
        remove_outdated(x, log, &x->head);
        if (!last->unreadable && !last->has_file && part_is_whole(log, last->number) &&
            !x->given_up && store_index_may_grow(log->store))
            write_part(x, log, last, &x->head);
    }
    if (!same || log->last_revision > part_last_revision(last->number)) list_parts(x, log);
    if (!x->parts || !x->count) return;
    if (part_scan(log, &x->parts[x->count - 1], x->head_revision + 1, log->last_revision, &x->head))
        x->head_revision = log->last_revision;
    remove_outdated(x, log, &x->head);
}

/* Returns a bit mask of the parts in the group of parts[i], or 0 unless all of them are complete and have files. Sets
 * *next to the position of the first part after the group. */
static uint64_t group_parts(const struct past_index *x, const struct past_log *log, size_t i,
                            size_t *next)
{
    uint64_t group = x->parts[i].number / GROUP_PARTS, parts = 0;
    bool whole = part_is_whole(log, group * GROUP_PARTS) &&
                 log->last_revision > part_last_revision((group + 1) * GROUP_PARTS - 1);
    for (; i < x->count && x->parts[i].number / GROUP_PARTS == group; i++) {
        whole &= x->parts[i].has_file;
        parts |= 1ULL << x->parts[i].number % GROUP_PARTS;
    }
    *next = i;
    return whole ? parts : 0;
}

/* Writes one missing group file. Returns false if none was written. */
static bool write_group(struct past_index *x, struct past_log *log)
{
    struct index_place place = place_of(x, log);
    struct error err = {0};
    for (size_t i = 0, next; i < x->count; i = next) {
        uint64_t group = x->parts[i].number / GROUP_PARTS, parts = group_parts(x, log, i, &next);
        if (!parts || index_groups_has(&place, group)) continue;
        if (!index_groups_write(x->groups, &place, group, &parts, &err)) return true;
        trace_warn("past", "cannot write part of the history index yet: %s", err.text);
        for (; i < next; i++) /* A part whose file is damaged will be rebuilt. */
            x->parts[i].has_file = parts >> x->parts[i].number % GROUP_PARTS & 1;
        return false;
    }
    return false;
}

bool past_index_work(struct past_index *x, struct past_log *log)
{
    x->given_up = false;
    if (!store_index_may_grow(log->store)) return false;
    for (size_t i = x->count; i-- > 0;) {
        struct index_part *part = &x->parts[i];
        if (part->has_file || part->unreadable || !part_is_whole(log, part->number)) continue;
        struct postings p = {.block = part->number * PART_BLOCKS, .callers.store = log->store};
        if (!part_scan(log, part, block_first(p.block), part_last_revision(part->number), &p))
            part->unreadable = true;
        if (!part->was_outdated) remove_outdated(x, log, &p);
        if (!part->unreadable) write_part(x, log, part, &p);
        caller_finder_clear(&p.callers);
        mem_free(p.items);
        return part->has_file || part->unreadable;
    }
    return write_group(x, log);
}

/* --- looking up --- */

static void scan_head(const struct past_index *x, uint64_t hash, struct block_set *out)
{
    const struct postings *p = &x->head;
    uint64_t wanted = posting_of(hash, 0);
    for (size_t i = 0, begin = 0; i < p->blocks; begin = p->ends[i++])
        if (p->places[postings_slot(hash)] >> i / 8 & 1)
            postings_find(p->items + begin, p->ends[i] - begin, hash, out);
    for (size_t i = p->sorted; i < p->count; i++)
        if (posting_of(p->items[i], 0) == wanted) block_set_add(out, p->items[i]);
}

static struct found *found_slot(struct past_index *x, uint64_t hash, uint64_t part)
{
    return &x->found[(hash ^ part) % FOUND_KEPT];
}

static void add_blocks(const struct found *restrict f, struct block_set *restrict out)
{
    for (int i = 0; i < PART_BLOCKS; i++) out->slices[i] |= f->blocks.slices[i];
}

static void find_in_head(struct past_index *x, uint64_t part, uint64_t hash, struct block_set *out)
{
    struct found *f = found_slot(x, hash, part);
    if (!f->valid || f->hash != hash || f->part != part || f->revision != x->head_revision) {
        *f =
            (struct found){.hash = hash, .part = part, .revision = x->head_revision, .valid = true};
        scan_head(x, hash, &f->blocks);
    }
    add_blocks(f, out);
}

/* Adds the hash's blocks to `out`, or returns false if the part's file is missing or damaged (it is then rebuilt). */
static bool find_in_file(struct past_index *x, struct past_log *log, struct index_part *part,
                         uint64_t hash, struct block_set *out)
{
    struct error err = {0};
    if (!part->has_file) return false;
    struct found *f = found_slot(x, hash, part->number);
    if (!f->valid || f->hash != hash || f->part != part->number || f->revision) {
        struct index_place place = place_of(x, log);
        mem_auto char *path = index_part_path(&place, part->number);
        *f = (struct found){.hash = hash, .part = part->number};
        f->valid = !index_reader_find(&x->reader, path, index_part_seed(&place, part->number), hash,
                                      &f->blocks, &err);
        if (!f->valid) {
            trace_warn("past", "rebuilding part of the history index: %s", err.text);
            files_remove(path, NULL);
            part->has_file = false;
            return false;
        }
    }
    add_blocks(f, out);
    return true;
}

static struct block_set find_term(struct past_index *x, struct past_log *log,
                                  struct index_part *part, const past_term *t)
{
    struct block_set found = {0};
    const uint64_t hashes[] = {t->hash, t->also};
    for (int i = 0; i < 2; i++) {
        if (!hashes[i]) continue;
        if (part == &x->parts[x->count - 1] && x->head_revision == log->last_revision &&
            !part->unreadable)
            find_in_head(x, part->number, hashes[i], &found);
        else if (!find_in_file(x, log, part, hashes[i], &found))
            memset(&found, 0xff, sizeof found);
    }
    return found;
}

static struct block_set find_terms(struct past_index *x, struct past_log *log,
                                   struct index_part *part, const past_term *terms, unsigned count)
{
    struct block_set all;
    memset(&all, 0xff, sizeof all);
    for (unsigned t = 0; t < count; t++) {
        struct block_set found = find_term(x, log, part, &terms[t]);
        for (int i = 0; i < PART_BLOCKS; i++) all.slices[i] &= found.slices[i];
    }
    return all;
}

/* Returns whether the group's Bloom filter allows all terms in this part. The newest parts have none, so they pass. */
static bool part_may_hold(struct past_index *x, const struct past_log *log, uint64_t part,
                          const past_term *terms, unsigned count)
{
    struct index_place place = place_of(x, log);
    uint64_t group = part / GROUP_PARTS, parts = UINT64_MAX;
    if (log->last_revision <= part_last_revision((group + 1) * GROUP_PARTS - 1)) return true;
    for (unsigned t = 0; t < count; t++) {
        uint64_t found = index_groups_find(x->groups, &place, terms[t].hash, group);
        if (terms[t].also) found |= index_groups_find(x->groups, &place, terms[t].also, group);
        parts &= found;
    }
    return parts >> part % GROUP_PARTS & 1;
}

struct block_set past_index_find(struct past_log *log, const past_term *terms, unsigned count,
                                 uint64_t part)
{
    struct past_index *x = log->index;
    size_t at = x ? part_find(x, part) : 0;
    if (!x || at == x->count || x->parts[at].number != part)
        return find_terms(x, log, NULL, NULL, 0);
    if (!part_may_hold(x, log, part, terms, count)) return (struct block_set){0};
    return find_terms(x, log, &x->parts[at], terms, count);
}

int past_index_read(struct past_log *log, const past_term *terms, unsigned count, uint64_t from,
                    uint64_t to, entry_wants_fn *wants, entry_event_fn *fn, void *ctx,
                    struct error *err)
{
    int rc = 0;
    while (!rc && from <= to) {
        uint64_t part = part_of(block_of(from)), end = part_last_revision(part);
        const struct block_set found = past_index_find(log, terms, count, part);
        rc = past_slices_read(log, &found, from, to < end ? to : end, wants, fn, ctx, err);
        from = end + 1;
    }
    return rc;
}

uint64_t past_index_after(struct past_log *log, const past_term *terms, unsigned count,
                          uint64_t block)
{
    struct past_index *x = log->index;
    if (block > block_of(log->last_revision)) return NO_BLOCK;
    if (!x) return block ? past_log_block_after(log, block - 1) : block_of(log->first_revision);
    for (size_t part = part_find(x, part_of(block)); part < x->count; part++) {
        uint64_t base = x->parts[part].number * PART_BLOCKS, i = block > base ? block - base : 0;
        if (!part_may_hold(x, log, x->parts[part].number, terms, count)) continue;
        struct block_set found = find_terms(x, log, &x->parts[part], terms, count);
        while (i < PART_BLOCKS && !found.slices[i]) i++;
        if (i < PART_BLOCKS) return base + i <= block_of(log->last_revision) ? base + i : NO_BLOCK;
    }
    return NO_BLOCK;
}

uint64_t past_index_step_before(struct past_log *log, const past_term *terms, unsigned count,
                                uint64_t block, bool *found)
{
    struct past_index *x = log->index;
    *found = true;
    if (block == NO_BLOCK || block < block_of(log->first_revision)) return NO_BLOCK;
    if (!x) return past_log_block_before(log, block + 1);
    size_t part = part_find(x, part_of(block) + 1);
    for (bool looked = false; part-- > 0; looked = true) {
        uint64_t base = x->parts[part].number * PART_BLOCKS;
        uint64_t i = block - base < PART_BLOCKS ? block - base + 1 : PART_BLOCKS;
        if (!part_may_hold(x, log, x->parts[part].number, terms, count)) continue;
        *found = !looked;
        if (looked) return base + i - 1;
        struct block_set set = find_terms(x, log, &x->parts[part], terms, count);
        while (i && !set.slices[i - 1]) i--;
        if (i) return base + i - 1 >= block_of(log->first_revision) ? base + i - 1 : NO_BLOCK;
    }
    *found = true;
    return NO_BLOCK;
}

uint64_t past_index_before(struct past_log *log, const past_term *terms, unsigned count,
                           uint64_t block)
{
    bool found = false;
    while (!found) block = past_index_step_before(log, terms, count, block, &found);
    return block;
}
